using Ordo.Cli.Api;
using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>What a member did during the whole benchmark, and where it stands after it.</summary>
/// <param name="FileSystem">The type of the file system of its data; null is not known.</param>
internal sealed record MemberUse(int Id, double Flushes, double FlushedBytes, string? FileSystem, double ResidentBytes);

internal sealed record NextBenchResult(BestRuns Runs, IReadOnlyList<MemberUse> Members);

/// <summary>Measures ids per second and how long each takes, acknowledged after a flush on a majority.</summary>
internal static class NextBench
{
    /// <summary>Measures a cluster of its own, which is gone afterwards.</summary>
    public static async Task<NextBenchResult> RunAsync(
        BenchOptions options,
        int members,
        int count,
        CancellationToken stop
    )
    {
        using var progress = new ProgressLine();
        progress.Show("starting the members");
        using var directory = TemporaryDirectory.Create(options.Data, mustBeDisk: true);
        await using var cluster = await TemporaryCluster.StartAsync(
            Path.Combine(directory.Path, "ordo"),
            members,
            stop
        );
        try
        {
            var started = BenchMember.Of(cluster);
            await using var load = new OrdoLoad(started, count);
            return await MeasureAsync(options, started, load, count, progress, stop);
        }
        finally
        {
            progress.Show("ending what was started");
        }
    }

    /// <summary>Measures a cluster that runs, and leaves nothing in it, however this ends.</summary>
    public static async Task<NextBenchResult> RunAsync(
        BenchOptions options,
        IReadOnlyList<ApiServer> servers,
        int count,
        CancellationToken stop
    )
    {
        ClusterClient.EnsureListening(servers);
        using var progress = new ProgressLine();
        var members = servers.Select(server => new BenchMember(server, null)).ToList();
        await using var load = new OrdoLoad(members, count);
        try
        {
            return await MeasureAsync(options, members, load, count, progress, stop);
        }
        finally
        {
            progress.Show("removing what was created");
            await load.RemoveSequencesAsync();
        }
    }

    private static async Task<NextBenchResult> MeasureAsync(
        BenchOptions options,
        IReadOnlyList<BenchMember> members,
        OrdoLoad load,
        int count,
        ProgressLine progress,
        CancellationToken stop
    )
    {
        await load.LeaderAsync(stop);
        var before = members.Select(Use).ToList();
        var runs = new BestRuns("ordo", load, count);
        await BestRuns.MeasureAsync(options, [runs], progress, stop);
        var uses = members
            .Select(Use)
            .Zip(before, (now, then) =>
                now with
                {
                    Flushes = now.Flushes - then.Flushes,
                    FlushedBytes = now.FlushedBytes - then.FlushedBytes,
                }
            );
        return new NextBenchResult(runs, [.. uses]);

        MemberUse Use(BenchMember member, int at)
        {
            var figures = OrdoLoad.MetricsOf(member);
            var fileSystem = OrdoLoad.FileSystemOf(figures);
            TemporaryDirectory.EnsureDisk(
                $"The data of {member.Server}",
                fileSystem,
                "measure members that have it on a real disk"
            );
            return new MemberUse(
                load.Ids[at],
                figures.GetValueOrDefault("ordo_flushes_total"),
                figures.GetValueOrDefault("ordo_flushed_bytes_total"),
                fileSystem,
                figures.GetValueOrDefault("process_resident_memory_bytes")
            );
        }
    }
}
