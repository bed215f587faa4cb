using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>What a member did during the whole benchmark, and where it stands after it.</summary>
/// <param name="FileSystemType">The type of the file system of its data; null is not known.</param>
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

/// <summary>Measures ids per second and how long each takes, acknowledged after a flush on a majority.</summary>
internal static class NextIdBenchmark
{
    /// <summary>Measures a cluster of its own, which is gone afterwards.</summary>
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
            progress.Show("ending what was started");
        }
    }

    /// <summary>Measures a cluster that runs, and leaves nothing in it, however this ends.</summary>
    public static async Task<NextIdBenchmarkResult> RunAsync(
        BenchOptions options,
        IReadOnlyList<ApiServerAddress> servers,
        int idsPerRequest,
        CancellationToken stop
    )
    {
        (await ClientFactory.ConnectAsync(servers)).Dispose(); // Fails quickly if no server listens.
        using var progress = new ProgressLine();
        var members = servers.Select(server => new BenchMember(server, null)).ToList();
        await using var load = new OrdoWorkload(members, idsPerRequest);
        try
        {
            return await MeasureAsync(options, members, load, idsPerRequest, progress, stop);
        }
        finally
        {
            progress.Show("removing what was created");
            await load.RemoveSequencesAsync();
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
                "measure members that have it on a real disk"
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
