using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Compares the memory that Ordo and ZooKeeper need for a large tree.</summary>
internal sealed class TreeMemoryBench(int nodeCount, TimeSpan idleTime, int snapshotCount)
{
    private const int NodesPerParent = 1000;

    public static CliCommand CreateCommand()
    {
        var nodes = CliOptions.IntegerOption("--nodes", "The nodes of 100 bytes. Default 1000000.", 1, 10_000_000);
        var idle = CliOptions.SecondsOption("--idle", "The wait before memory is measured. Default 10.", 0, 600);
        var snapshots = CliOptions.IntegerOption("--snapshots", "The snapshots per member, or 0. Default 2.", 0, 99);
        var command = new CliCommand(
            "tree-memory",
            "Compares the memory of Ordo and ZooKeeper with a large tree, and measures the longest pause of requests "
                + "while Ordo writes snapshots of it.",
            $"{BenchmarkCommands.CommandLinePrefix} tree-memory --nodes 1000000 --heap 768"
        )
        {
            nodes,
            idle,
            snapshots,
        };
        return EnsembleComparison.AddOptionsAndAction(command, defaultHeapMebibytes: 768, (parsed, ensembles, stop) =>
        {
            var bench = new TreeMemoryBench(
                (int)(parsed.GetValue(nodes) ?? 1_000_000),
                parsed.GetValue(idle) ?? TimeSpan.FromSeconds(10),
                (int)(parsed.GetValue(snapshots) ?? 2)
            );
            return bench.RunAsync(ensembles, stop);
        });
    }

    private async Task RunAsync(IReadOnlyList<Ensemble> ensembles, CancellationToken stop)
    {
        var residentBytes = new List<double>();
        foreach (var ensemble in ensembles)
        {
            await CreateNodesAsync(ensemble, stop);
            await Task.Delay(idleTime, stop);
            residentBytes.Add(ReportResidentMemory(ensemble, "after the load"));
            if (ensemble is OrdoEnsemble ordo && snapshotCount > 0)
            {
                await SnapshotPauseBench.RunAsync(ordo, snapshotCount, stop);
                ReportResidentMemory(ensemble, "after the snapshots");
            }

            // This comes last, because the forced garbage collection would distort the other measurements.
            if (await ensemble.MeasureLiveHeapAsync(ensemble.ProcessIds[0], stop) is { } liveBytes)
            {
                Console.Out.WriteLine($"The live heap of member 1 of {ensemble.Name} is {liveBytes >> 20} MiB.");
            }
        }

        if (residentBytes is [var ordoBytes, var apacheBytes])
        {
            Console.Out.WriteLine(
                $"Median resident memory after the load, ordo / zookeeper: {ordoBytes / apacheBytes:F2}"
            );
        }
    }

    private async Task CreateNodesAsync(Ensemble ensemble, CancellationToken stop)
    {
        await using var sessions = await SessionGroup.OpenAsync(ensemble.Ports, Ensemble.MemberCount, stop);
        var stopwatch = Stopwatch.StartNew();
        var numbers = Enumerable.Range(0, nodeCount);
        await sessions.WriteAsync(numbers.Select(GetParent).Distinct().Select(path => ZkRequest.Create(path)), stop);
        await sessions.WriteAsync(
            numbers.Select(number => ZkRequest.Create($"{GetParent(number)}/node-{number:D7}", SessionGroup.NodeData)),
            stop
        );
        Console.Out.WriteLine(
            $"Created {nodeCount} nodes on {ensemble.Name} in {stopwatch.Elapsed.TotalSeconds:F1} s."
        );

        static string GetParent(int number) => $"/group-{number / NodesPerParent:D4}";
    }

    /// <summary>Prints the resident memory of each member, and returns the median in bytes.</summary>
    private static double ReportResidentMemory(Ensemble ensemble, string occasion)
    {
        var table = new TextTable($"{ensemble.Name} {occasion}", "resident MiB", "peak MiB");
        var sizes = new List<double>();
        foreach (var (index, processId) in ensemble.ProcessIds.Index())
        {
            using var process = Process.GetProcessById(processId);
            sizes.Add(process.WorkingSet64);
            table.AddRow($"member {index + 1}", $"{process.WorkingSet64 >> 20}", $"{process.PeakWorkingSet64 >> 20}");
        }

        table.WriteToConsole();
        return BenchmarkComparison.Median(sizes);
    }
}
