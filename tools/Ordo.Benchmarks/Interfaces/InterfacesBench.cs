using System.CommandLine;
using Ordo.Benchmarks.Comparison;
using Ordo.Benchmarks.Interfaces.Drivers;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Interfaces;

/// <summary>Times each feature through each interface that offers it, in alternating rounds.</summary>
/// <param name="Seconds">The length of a slice.</param>
internal sealed record InterfacesBench(
    Load[] Loads,
    string[] Interfaces,
    string? OtherClients,
    int Seed,
    int Rounds,
    double Seconds
)
{
    public const string CommandName = "interfaces";

    /// <summary>The slices of the first warm-up. Three JVMs need about 20 seconds to compile their code.</summary>
    private const int WarmUpSlices = 5;
    private const int ZooKeeperWarmUpSlices = 100;

    public static CliCommand CreateCommand()
    {
        var features = CompareCommand.CreateChoiceOption(
            "--features",
            "The features.",
            [.. Feature.All.Select(feature => feature.Name)]
        );
        var interfaces = CompareCommand.CreateChoiceOption(
            "--interfaces",
            "The interfaces and other systems.",
            Participants.Names
        );
        var security = CompareCommand.CreateChoiceOption(
            "--security",
            "Without or with TLS and users.",
            ["open", "secured"]
        );
        var others = new Option<DirectoryInfo>("--other-clients")
        {
            Description = "The folder 'clients' of another checkout, whose Python and TypeScript clients are added.",
        }.AcceptExistingOnly();
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds of each load. Default 3.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "The length of a slice. Default 0.15.", 0.01, 30);
        var seed = CliOptions.IntegerOption("--seed", "The seed of the inputs. Default: random.", 0, int.MaxValue);
        var quick = new Option<bool>("--quick") { Description = "Run one round of 0.05 seconds, at the usual size." };
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            CommandName,
            "Times each feature through each interface that offers it. Separate the values of a list with spaces.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --quick",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --features ids keys --rounds 5 --seconds 1"
        )
        {
            features,
            interfaces,
            security,
            others,
            rounds,
            seconds,
            seed,
            quick,
            json,
        };
        command.SetAction(parsed =>
        {
            var isQuick = parsed.GetValue(quick);
            var loads = Feature
                .All.Where(feature => parsed.GetRequiredValue(features).Contains(feature.Name))
                .SelectMany(feature => feature.Loads)
                .Where(load => !isQuick || load.Scale == 1);
            var bench = new InterfacesBench(
                [.. loads],
                [.. parsed.GetRequiredValue(interfaces).Distinct()],
                parsed.GetValue(others)?.FullName,
                (int)(parsed.GetValue(seed) ?? Random.Shared.Next()),
                (int)(parsed.GetValue(rounds) ?? (isQuick ? 1 : 3)),
                parsed.GetValue(seconds)?.TotalSeconds ?? (isQuick ? 0.05 : 0.15)
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop =>
                bench.RunAsync(parsed.GetRequiredValue(security).Distinct(), parsed.GetValue(json), stop)
            );
        });
        return command;
    }

    private async Task RunAsync(IEnumerable<string> securitySettings, bool json, CancellationToken stop)
    {
        var report = new InterfacesReport(Seed, Rounds, Seconds);
        report.Versions.Add($"ordo {await ReportHeader.GetOrdoVersionAsync(Repository.OrdoExecutablePath)}");
        var names = SelectNames(report.Skipped);
        foreach (var security in securitySettings)
        {
            await using var owner = new Participants(new Inputs(Seed), isSecured: security == "secured");
            var participants = await owner.StartAsync(names, OtherClients, stop);
            report.Versions.AddRange(owner.Versions);
            HashSet<(string Participant, Feature Feature)> warm = [];

            // The state only grows, so backups and restores come first, and those of the usual size before the others.
            foreach (
                var load in Loads.OrderBy(load => load.Feature.Unit == SizeUnit.Cluster ? load.Scale : int.MaxValue)
            )
            {
                await Console.Error.WriteLineAsync(
                    $"{security}: {load.Feature.Name}, {load.Callers} callers, size {load.Size}"
                );
                var offering = participants.FindAll(participant => participant.Driver.Offers(load.Feature));
                foreach (var participant in offering.Where(participant => warm.Add((participant.Name, load.Feature))))
                {
                    await MeasureAsync(participant, load, Seconds * GetWarmUpSlices(participant, load.Feature), stop);
                }

                report.Add(security, load, await MeasureRoundsAsync(offering, load, stop));
            }
        }

        report.Write(json);
    }

    /// <summary>The first requests of a client, and those of ZooKeeper, need the longest warm-up.</summary>
    private static int GetWarmUpSlices(Participant participant, Feature feature) =>
        (participant.Name, feature.Name) switch
        {
            (Participants.ZooKeeper, "locks") => ZooKeeperWarmUpSlices,
            (Participants.ZooKeeper, _) or (not "cli", "ids" or "keys") => WarmUpSlices,
            _ => 1,
        };

    private List<string> SelectNames(List<string> skipped)
    {
        List<string> names = [];
        foreach (var name in Interfaces)
        {
            if (Participants.FindMissing(name) is { } missing)
            {
                skipped.Add($"Skipped {name}, which needs {missing}.");
                continue;
            }

            names.Add(name);
            if (OtherClients is not null && Participants.ScriptNames.Contains(name))
            {
                names.Add(name + Participants.OtherSuffix);
            }
        }

        return names;
    }

    /// <summary>Returns the rates of each participant. Every other round has the reverse order.</summary>
    private async Task<Dictionary<string, double[]>> MeasureRoundsAsync(
        List<Participant> participants,
        Load load,
        CancellationToken stop
    )
    {
        var rates = participants.ToDictionary(participant => participant.Name, _ => new double[Rounds]);
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var participant in round % 2 == 0 ? participants : Enumerable.Reverse(participants))
            {
                rates[participant.Name][round] = await MeasureAsync(participant, load, Seconds, stop);
            }
        }

        return rates;
    }

    /// <summary>Runs one slice, checks its results, and returns the calls per second.</summary>
    private async Task<double> MeasureAsync(Participant participant, Load load, double seconds, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var name = await participant.Fixtures.PrepareAsync(load);
        var inputLength = load.Feature.Unit == SizeUnit.Bytes ? load.Size : 0;
        var slice = new Slice(load.Feature.Name, name, load.Callers, load.Size, inputLength, seconds);
        var (elapsed, results) = await participant.Driver.RunAsync(slice).WaitAsync(stop);
        if (results.Length == 0 || !load.Feature.IsCorrect(results, load.Size))
        {
            throw new CommandException(
                $"The interface {participant.Name} returned wrong results for {slice} with the seed {Seed}. "
                    + $"The lowest of its {results.Length} results are {string.Join(", ", results.Order().Take(10))}."
            );
        }

        await participant.Fixtures.FinishAsync(load, name);
        return results.Length / elapsed;
    }
}
