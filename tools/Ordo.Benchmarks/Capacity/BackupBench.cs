using System.Diagnostics;
using System.Text.Json.Nodes;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Measures the incremental backups of a large register, and the restore of the last one.</summary>
internal sealed record BackupBench(int Members, long Count, long Backups)
{
    public const string CommandName = "backups";

    private const string SequenceName = "invoices";

    /// <summary>Five minutes at 100 numbers per second.</summary>
    private const int NumbersPerBackup = 30_000;

    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(2);

    public static CliCommand CreateCommand()
    {
        var members = BenchCommand.CreateMemberCountOption();
        var count = CliOptions.IntegerOption("--count", "The initial numbers. Default 20,000,000.", 1, 10_000_000_000);
        var backups = CliOptions.IntegerOption("--backups", "The incremental backups. Default 48.", 1, 10_000);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Backs up a large register after every 30,000 new numbers. Measures the transfers and a restore.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --members 1"
        )
        {
            members,
            count,
            backups,
            data,
        };
        command.SetAction(parsed =>
        {
            var bench = new BackupBench(
                (int)(parsed.GetValue(members) ?? 3),
                parsed.GetValue(count) ?? 20_000_000,
                parsed.GetValue(backups) ?? 48
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        ReportHeader.Write([await ReportHeader.GetOrdoVersionAsync(Repository.OrdoExecutablePath)]);
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        var path = Path.Combine(directory.Path, "ordo");
        await using var cluster = await CapacityCluster.StartAsync(path, Members, etcd: null, stop);
        var sequence = cluster.Client.GetSequence(SequenceName);
        var definition = new SequenceOptions { Format = "INV-{yyyy}-{id}", Period = NumberPeriod.Year };
        await sequence.CreateAsync(definition, stop);
        var load = new KeyedLoad(sequence, isRegister: true, stop);
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = string.Join(',', cluster.Members.Select(member => member.ApiAddress.Url)),
            ["ORDO_TOKEN"] = cluster.Members[0].Connection.Token!,
        };

        await IssueAndBackUpAsync(Count);
        List<(double Percent, double Seconds)> results = [];
        while (results.Count < Backups)
        {
            results.Add(await IssueAndBackUpAsync(NumbersPerBackup));
        }

        Summarize("Transferred share of the state in %", results.ConvertAll(result => result.Percent));
        Summarize("Duration in s", results.ConvertAll(result => result.Seconds));

        var port = MemberPorts.AllocateBasePort(1);
        var restore = await RunOrdoAsync($"restore backups --data restored --members 1 --base-port {port}");
        await using var up = TestChildProcess.StartOrdo(directory.Path, "up", "--data", "restored", "--json");
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        var options = new OrdoClientOptions
        {
            Endpoints = [$"http://127.0.0.1:{port + 10}"],
            Token = environment["ORDO_TOKEN"],
        };
        await using var restored = new OrdoClient(options);
        var last = (await restored.GetSequence(SequenceName).GetAsync(cancellationToken: stop))?.LastNumber;
        await up.TerminateAndWaitAsync();
        if (last != $"INV-2026-{load.Count}")
        {
            throw new CommandException($"The restored register ends at '{last}', but {load.Count} numbers were used.");
        }

        Console.Out.WriteLine($"Restored all numbers up to {last} in {restore.Seconds:F1} s.");

        async Task<(double Percent, double Seconds)> IssueAndBackUpAsync(long remaining)
        {
            await load.RunWhileAsync(() => Interlocked.Decrement(ref remaining) >= 0);
            await Task.Delay(SettlingTime, stop);
            var (backup, seconds) = await RunOrdoAsync("backup backups/ --keep 12 --keep-daily 7");
            var (transferred, total) = ((long)backup["transferredBytes"]!, (long)backup["bytes"]!);
            var percent = 100.0 * transferred / total;
            Console.Out.WriteLine(
                $"{load.Count:N0} numbers: {transferred / 1e6:F1} of {total / 1e6:F1} MB ({percent:F2}%) "
                    + $"from member {backup["member"]} in {seconds:F1} s"
            );
            return (percent, seconds);
        }

        async Task<(JsonNode Output, double Seconds)> RunOrdoAsync(string command)
        {
            var clock = Stopwatch.StartNew();
            string[] arguments = [.. command.Split(' '), "--json"];
            var program = Repository.OrdoExecutablePath;
            await using var process = TestChildProcess.Start(directory.Path, program, arguments, environment);
            await process.ExitCodeTask.WaitAsync(stop); // Unlike the next call, this one has no time limit.
            var lines = (await process.WaitForResultAsync()).AssertSuccess();
            return (JsonNode.Parse(string.Concat(lines))!, clock.Elapsed.TotalSeconds);
        }
    }

    private static void Summarize(string title, List<double> values) =>
        Console.Out.WriteLine(
            $"{title}: median {BenchmarkComparison.Median(values):F2}, mean {values.Average():F2}, "
                + $"largest {values.Max():F2}."
        );
}
