using System.Text.Json;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Compares Ordo with other systems.</summary>
/// <remarks>
/// Each run has new servers, and no other system is running. Neither earlier data nor another system's background work
/// can therefore affect it. The systems take turns, so that noise affects them equally.
/// </remarks>
internal sealed class CompareBench(IReadOnlyList<ComparedSystem> systems, string? dataDirectory, bool json)
{
    private readonly Dictionary<string, string> _versions = [];

    public async Task CompareAsync(
        IReadOnlyList<Workload> workloads,
        int rounds,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        if (workloads.All(workload => GetContestants(workload).Length == 0))
        {
            throw new CommandException("None of these systems supports these workloads. Add ordo to --systems.");
        }

        var rows = new List<ComparisonRow>();
        foreach (var workload in workloads)
        {
            var contestants = GetContestants(workload);
            var results = await RunRoundsAsync(contestants, rounds, duration, stop);
            foreach (var contestant in contestants)
            {
                var first = workload.Baseline is null ? contestants[0] : contestant with { Workload = workload };
                rows.Add(
                    ComparisonRow.Create(
                        contestant.Workload,
                        contestant.System.Name,
                        results[contestant],
                        results[first]
                    )
                );
            }
        }

        Report(rows, ComparisonRow.WriteTable);
    }

    public async Task MeasureGrowthAsync(TimeSpan timeLimit, string? chartDirectory, CancellationToken stop)
    {
        var runs = new List<GrowthRun>();
        foreach (var system in systems)
        {
            var run = await RunAsync(
                system,
                Workload.Keyed,
                clients => GrowthRun.MeasureAsync(system.Name, CreateSender(Workload.Keyed, clients), timeLimit, stop),
                stop
            );
            runs.Add(run);
            Console.Error.WriteLine($"{system.Name}: {run.Keys:N0} keys in {run.Seconds:N0} s. {run.End}");
        }

        Report(runs, GrowthRun.WriteTable);
        GrowthRun.WriteChart(runs, chartDirectory);
    }

    private static SendRequest CreateSender(Workload workload, List<Execute> clients) =>
        caller => clients[caller % clients.Count](workload.CreateKey(caller));

    private static async Task<RunResult> MeasureAsync(
        ComparedSystem system,
        Workload workload,
        List<Execute> clients,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        var warmUp = new[] { system.WarmUp, 10 * duration }.Min(); // A very short run only shows that a system works.
        var spread = workload.Sequences > 1 ? new IdsBySequence(workload.Sequences, clients.Single()) : null;
        var send = spread is null ? CreateSender(workload, clients) : _ => spread.RequestAsync();
        using var tracing = workload.IsSampled is { } isSampled ? new RequestTracing(isSampled) : null;
        if (tracing is not null)
        {
            send = RequestTracing.Wrap(send);
        }

        if (workload.FixedRate is { } rate)
        {
            return await new FixedRateRun(send, rate).MeasureAsync(warmUp, duration, stop);
        }

        var run = new ClosedLoopRun(send, workload.Callers, ServerProcesses.GetUsage);
        var result = await run.MeasureAsync(warmUp, duration, stop);
        ClosedLoopRun.ThrowIfViolated(spread?.FindViolation());
        if (workload.HasIdempotencyKeys)
        {
            await CheckRepeatedKeyAsync(clients[0]);
        }

        return RunResult.From(result);
    }

    /// <summary>Checks that a repeated key uses no ID. A system may reject it, or return its first ID again.</summary>
    private static async Task CheckRepeatedKeyAsync(Execute client)
    {
        var first = await client("repeated");
        Task repetition = client("repeated").AsTask();
        await repetition.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (await client("next") != first + 1)
        {
            throw new CommandException("A repeated key used a second ID.");
        }
    }

    /// <summary>Returns what takes turns in each round. Only Ordo runs a workload that has a baseline.</summary>
    private Contestant[] GetContestants(Workload workload)
    {
        if (workload.Baseline is not { } baseline)
        {
            var compared = systems.Where(system => system.Supports(workload.Operation));
            return [.. compared.Select(system => new Contestant(system, workload))];
        }

        return
        [
            .. systems
                .OfType<OrdoSystem>()
                .SelectMany<OrdoSystem, Contestant>(ordo => [new(ordo, workload), new(ordo, baseline)]),
        ];
    }

    private async Task<Dictionary<Contestant, RunResult[]>> RunRoundsAsync(
        Contestant[] contestants,
        int rounds,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        var results = contestants.ToDictionary(contestant => contestant, _ => new RunResult[rounds]);
        for (var round = 0; round < rounds; round++)
        {
            foreach (var contestant in int.IsEvenInteger(round) ? contestants : contestants.Reverse())
            {
                var (system, workload) = contestant;
                var result = await RunAsync(
                    system,
                    workload,
                    clients => MeasureAsync(system, workload, clients, duration, stop),
                    stop
                );
                results[contestant][round] = result;
                Console.Error.WriteLine(
                    $"{workload.Label}, round {round + 1} of {rounds}, {system.Name}: "
                        + $"{result.PerSecond:N0} per second, p99 {result.P99Ms:F1} ms"
                );
            }
        }

        return results;
    }

    private async Task<T> RunAsync<T>(
        ComparedSystem system,
        Workload workload,
        Func<List<Execute>, Task<T>> measure,
        CancellationToken stop
    )
    {
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        try
        {
            _versions[system.Name] = await system.StartAsync(directory.Path, stop);
            var clients = new List<Execute>();
            while (clients.Count < workload.Clients)
            {
                clients.Add(await system.ConnectAsync(workload, stop));
            }

            // Finish the disk writes of the setup, and free what the previous run has left behind.
            await TestChildProcess.RunCheckedAsync("sync");
            GC.Collect();
            return await measure(clients);
        }
        catch (Exception failure)
        {
            stop.ThrowIfCancellationRequested(); // Ctrl+C also stops the servers, which makes requests fail.
            throw new CommandException($"The workload '{workload.Label}' failed on {system.Name}. {failure.Message}");
        }
        finally
        {
            await system.DisposeAsync();
        }
    }

    private void Report<T>(List<T> results, Action<List<T>> writeTable)
    {
        if (json)
        {
            Console.Out.WriteLine(
                JsonSerializer.Serialize(new { versions = _versions, results }, JsonSerializerOptions.Web)
            );
            return;
        }

        ReportHeader.Write(_versions.Select(system => $"{system.Key} {system.Value}"));
        writeTable(results);
        Console.Out.WriteLine("No ID was lost or duplicated in a completed interval.");
    }

    private sealed record Contestant(ComparedSystem System, Workload Workload);
}
