using System.CommandLine;
using System.Diagnostics;
using Ordo.Benchmarks.Comparison;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Lets an ordinary user build up a large history in a cluster with default settings.</summary>
/// <param name="KeyRetention">The key retention of plain IDs, or null to request document numbers.</param>
internal sealed record HistoryBench(int Members, bool UsesEtcd, long Count, long ContainerBytes, TimeSpan? KeyRetention)
{
    public const string CommandName = "history";

    private const string SequenceName = "invoices";

    private static readonly TimeSpan MaxExportTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(10);

    public static CliCommand CreateCommand()
    {
        var members = BenchCommand.CreateMemberCountOption();
        var backend = new Option<string>("--backend") { Description = "The log backend. Default raft." };
        backend.AcceptOnlyFromAmong("raft", "etcd");
        var count = CliOptions.IntegerOption("--count", "The numbers. Default 20,000,000.", 100_000, 10_000_000_000);
        var container = CliOptions.IntegerOption("--container-mib", "A member's memory. Default 2048.", 256, 65_536);
        var retention = CliOptions.SecondsOption(
            "--key-retention",
            "Request plain IDs whose keys expire after this time, and measure only rate, memory and disk size.",
            1,
            86_400
        );
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Requests document numbers with keys. Measures the rate, memory, disk size, restarts, reads of old "
                + "entries, an export, and the replacement of a member.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --members 1 --count 100000000"
        )
        {
            members,
            backend,
            count,
            container,
            retention,
            data,
        };
        command.SetAction(parsed =>
        {
            var bench = new HistoryBench(
                (int)(parsed.GetValue(members) ?? 3),
                UsesEtcd: parsed.GetValue(backend) == "etcd",
                parsed.GetValue(count) ?? 20_000_000,
                (parsed.GetValue(container) ?? 2048) * CapacityCluster.Mebibyte,
                parsed.GetValue(retention)
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        ReportHeader.Write([await ReportHeader.GetOrdoVersionAsync(BenchmarkCommands.OrdoExecutable)]);
        CapacityCluster.LimitHeapOfNewMembers(ContainerBytes);
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var etcd = UsesEtcd
            ? EtcdSystem.StartServers(directory.Path, "--auto-compaction-retention=5m")
            : null;
        var path = Path.Combine(directory.Path, "ordo");
        var etcdEndpoints = etcd?.CommaSeparatedClientEndpoints;
        await using var cluster = await CapacityCluster.StartAsync(path, Members, etcdEndpoints, stop);
        await using var user = await cluster.CreateUserAsync(stop);
        var isRegister = KeyRetention is null;
        var options = isRegister
            ? new SequenceOptions { Format = "INV-{yyyy}-{id}", Period = NumberPeriod.Year }
            : new SequenceOptions { KeyRetention = KeyRetention };
        await cluster.Client.GetSequence(SequenceName).CreateAsync(options, stop);
        var sequence = user.GetSequence(SequenceName);
        var load = new KeyedLoad(sequence, isRegister, stop);

        await FillAsync(cluster, load, partCount: isRegister ? 10 : 50);
        cluster.ReportMemory();
        if (isRegister)
        {
            await ReportSettledDiskSizeAsync(cluster, load.Count, stop);

            // The restarts also empty the members' own caches.
            await load.RunDuringAsync(() => cluster.ReportRestartsAsync(stop));
            await cluster.EvictFromPageCacheAsync();
            await ReportOldestAsync("Cold", sequence, load, stop);
            await ReportOldestAsync("Warm", sequence, load, stop);
            await load.RunDuringAsync(() => ReportExportAsync(user, stop));
            if (Members >= 3)
            {
                await load.RunDuringAsync(() => cluster.ReportReplacementAsync(stop));
            }

            await load.VerifyAsync();
        }

        cluster.ReportPeakMemory(ContainerBytes);
    }

    private async Task FillAsync(CapacityCluster cluster, KeyedLoad load, int partCount)
    {
        var clock = Stopwatch.StartNew();
        var rates = new List<double>();
        foreach (var part in Enumerable.Range(1, partCount))
        {
            var (start, countBefore) = (clock.Elapsed, load.Count);
            await load.RunWhileAsync(() => load.Count < Count * part / partCount);
            rates.Add((load.Count - countBefore) / (clock.Elapsed - start).TotalSeconds);
            var diskBytes = await cluster.GetDiskBytesAsync("history", "snapshot");
            Console.Out.WriteLine(
                $"{load.Count:N0} after {clock.Elapsed.TotalSeconds:F0} s: {rates[^1]:N0} per second, "
                    + $"peak RSS {cluster.GetPeakResidentBytes() / CapacityCluster.Mebibyte} MiB, "
                    + $"{diskBytes / CapacityCluster.Mebibyte} MiB on disk without the log"
            );
        }

        Console.Out.WriteLine($"The last rate is {rates[^1] / rates[0]:F2} of the first.");
    }

    /// <remarks>Until the next snapshot, the current one also keeps the files that a compaction has replaced.</remarks>
    private static async Task ReportSettledDiskSizeAsync(CapacityCluster cluster, long count, CancellationToken stop)
    {
        long previous;
        var database = await cluster.GetDiskBytesAsync("history");
        do
        {
            previous = database;
            await Task.Delay(SettlingTime, stop);
            database = await cluster.GetDiskBytesAsync("history");
        } while (database != previous);

        var withSnapshot = await cluster.GetDiskBytesAsync("history", "snapshot");
        var withLog = await cluster.GetDiskBytesAsync(".");
        Console.Out.WriteLine(
            $"Bytes per number after compaction: {database / count} in the database, "
                + $"{withSnapshot / count} with the snapshot, {withLog / count} with the log too."
        );
    }

    private static async Task ReportOldestAsync(
        string cache,
        ISequence sequence,
        KeyedLoad load,
        CancellationToken stop
    )
    {
        await sequence.GetAsync(cancellationToken: stop); // The first read may have to connect.
        var clock = Stopwatch.StartNew();
        await load.RetryOldestKeyAsync();
        var retryMs = clock.Elapsed.TotalMilliseconds;
        clock.Restart();
        var page = await sequence.ListEntryPagesAsync(cancellationToken: stop).FirstAsync(stop);
        Console.Out.WriteLine(
            $"{cache} cache: retry of the oldest key {retryMs:F1} ms, "
                + $"page of the {page.Entries.Count:N0} oldest entries {clock.Elapsed.TotalMilliseconds:F1} ms."
        );
    }

    private async Task ReportExportAsync(OrdoClient user, CancellationToken stop)
    {
        var termBefore = (await user.GetClusterAsync(stop)).Term;
        var clock = Stopwatch.StartNew();
        var exported = await user.GetSequence(SequenceName)
            .ListEntriesAsync(cancellationToken: stop)
            .TakeWhile(entry => entry.Id <= Count && clock.Elapsed < MaxExportTime)
            .LongCountAsync(stop);
        Console.Out.WriteLine($"Exported {exported:N0} entries in {clock.Elapsed.TotalSeconds:F1} s under load.");
        if (!UsesEtcd)
        {
            var elections = (await user.GetClusterAsync(stop)).Term - termBefore;
            Console.Out.WriteLine($"Elections during the export: {elections}.");
        }
    }
}
