using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>The disk activity of a member during the benchmark, and its memory usage afterward.</summary>
/// <param name="FileSystemType">The file system of the data directory, or null if it is unknown.</param>
internal sealed record BenchMemberStatistics(
    int MemberId,
    double DiskFlushCount,
    double FlushedBytes,
    string? FileSystemType,
    double ResidentBytes
);

internal sealed record NextIdBenchmarkResult(
    BenchmarkSeries Series,
    IReadOnlyList<BenchMemberStatistics> MemberStatistics
);

/// <summary>
/// Measures the throughput and latency of requests for IDs. The cluster responds to a request only after a quorum has
/// flushed it to disk.
/// </summary>
internal static class NextIdBenchmark
{
    /// <summary>Measures a temporary cluster, and deletes it afterward.</summary>
    public static async Task<NextIdBenchmarkResult> RunAsync(
        BenchOptions options,
        int memberCount,
        int idsPerRequest,
        CancellationToken stop
    )
    {
        using var progress = new ProgressLine();
        progress.Show("starting the members");
        using var directory = TemporaryDirectory.Create(options.DataDirectory, requireDisk: true);
        await using var cluster = await TemporaryCluster.StartAsync(
            Path.Combine(directory.Path, "ordo"),
            memberCount,
            stop
        );
        try
        {
            var benchMembers = BenchMember.FromCluster(cluster);
            await using var load = new OrdoWorkload(benchMembers, idsPerRequest);
            return await MeasureAsync(options, benchMembers, load, idsPerRequest, progress, stop);
        }
        finally
        {
            progress.Show("stopping the members");
        }
    }

    /// <summary>Measures an existing cluster, and deletes the benchmark's sequences even after a failure.</summary>
    public static async Task<NextIdBenchmarkResult> RunAsync(
        BenchOptions options,
        ConnectionSettings connection,
        int idsPerRequest,
        CancellationToken stop
    )
    {
        (await ClientFactory.ConnectAsync(connection)).Dispose(); // Fails quickly if no server listens.
        using var progress = new ProgressLine();
        var members = connection
            .Servers.Select(server => new BenchMember(server, null)
            {
                Connection = connection with { Servers = [server] },
            })
            .ToList();
        await using var load = new OrdoWorkload(members, idsPerRequest);
        try
        {
            return await MeasureAsync(options, members, load, idsPerRequest, progress, stop);
        }
        finally
        {
            progress.Show("deleting the benchmark's sequences");
            await load.DeleteSequencesAsync();
        }
    }

    private static async Task<NextIdBenchmarkResult> MeasureAsync(
        BenchOptions options,
        IReadOnlyList<BenchMember> members,
        OrdoWorkload load,
        int idsPerRequest,
        ProgressLine progress,
        CancellationToken stop
    )
    {
        await load.FindLeaderIndexAsync(stop);
        var before = members.Select(GetStatistics).ToList();
        var series = new BenchmarkSeries("ordo", load, idsPerRequest);
        await BenchmarkSeries.RunInterleavedAsync(options, [series], progress, stop);
        var statistics = members
            .Select(GetStatistics)
            .Zip(before, (current, initial) =>
                current with
                {
                    DiskFlushCount = current.DiskFlushCount - initial.DiskFlushCount,
                    FlushedBytes = current.FlushedBytes - initial.FlushedBytes,
                }
            );
        return new NextIdBenchmarkResult(series, [.. statistics]);

        BenchMemberStatistics GetStatistics(BenchMember member, int index)
        {
            var metrics = OrdoWorkload.FetchMetrics(member);
            var fileSystem = OrdoWorkload.FindFileSystemType(metrics);
            TemporaryDirectory.EnsureDiskBacked(
                $"The data of {member.ApiAddress}",
                fileSystem,
                "Measure members whose data is on a real disk"
            );
            return new BenchMemberStatistics(
                load.MemberIds[index],
                metrics.GetValueOrDefault("ordo_flushes_total"),
                metrics.GetValueOrDefault("ordo_flushed_bytes_total"),
                fileSystem,
                metrics.GetValueOrDefault("process_resident_memory_bytes")
            );
        }
    }
}
