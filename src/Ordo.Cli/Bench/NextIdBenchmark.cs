using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>
/// Measures the throughput and latency of requests for IDs. The cluster responds to a request only after a quorum has
/// flushed it to disk.
/// </summary>
internal sealed class NextIdBenchmark(BenchOptions options, int idsPerRequest, bool sendsKeys, bool requestsDocuments)
{
    /// <summary>Measures a temporary cluster, and deletes it afterward.</summary>
    public async Task<BenchmarkSeries> RunAsync(int memberCount, CancellationToken stop)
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
            await using var load = new OrdoWorkload(benchMembers, idsPerRequest, sendsKeys, requestsDocuments);
            await CheckMembersAsync(benchMembers, load, stop);
            return await MeasureAsync(load, progress, stop);
        }
        finally
        {
            progress.Show("stopping the members");
        }
    }

    /// <summary>Measures an existing cluster, and deletes the benchmark's sequences even after a failure.</summary>
    public async Task<BenchmarkSeries> RunAsync(ConnectionSettings connection, CancellationToken stop)
    {
        (await ClientFactory.ConnectAsync(connection)).Dispose(); // Fails quickly if no server listens.
        using var progress = new ProgressLine();
        var members = connection
            .Servers.Select(server => new BenchMember(server, null)
            {
                Connection = connection with { Servers = [server] },
            })
            .ToList();
        await using var load = new OrdoWorkload(members, idsPerRequest, sendsKeys, requestsDocuments);
        await CheckMembersAsync(members, load, stop);
        var storage = sendsKeys || requestsDocuments ? ", and uses the disk budget until it ends" : "";
        StandardError.WriteLine(
            $"warning: The benchmark writes to an existing cluster. It slows down other clients{storage}."
        );
        try
        {
            return await MeasureAsync(load, progress, stop);
        }
        finally
        {
            progress.Show("deleting the benchmark's sequences");
            await load.DeleteSequencesAsync();
        }
    }

    private static async Task CheckMembersAsync(
        IReadOnlyList<BenchMember> members,
        OrdoWorkload load,
        CancellationToken stop
    )
    {
        await load.FindLeaderIndexAsync(stop);
        foreach (var member in members)
        {
            TemporaryDirectory.EnsureDiskBacked(
                $"The data of {member.ApiAddress}",
                OrdoWorkload.FindFileSystemType(OrdoWorkload.FetchMetrics(member)),
                "Measure members whose data is on a real disk"
            );
        }
    }

    private async Task<BenchmarkSeries> MeasureAsync(OrdoWorkload load, ProgressLine progress, CancellationToken stop)
    {
        var series = new BenchmarkSeries("ordo", load, idsPerRequest);
        await BenchmarkSeries.RunInterleavedAsync(options, [series], progress, stop);
        return series;
    }
}
