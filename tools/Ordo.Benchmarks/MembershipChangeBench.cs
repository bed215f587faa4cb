using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Cli.Clients;
using Ordo.Cli.Cluster;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Benchmarks;

/// <summary>
/// Measures throughput and latency while members are replaced and restarted, and how fast an empty member catches up.
/// </summary>
internal sealed class MembershipChangeBench : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    // The warm-up gives the JIT compiler time to optimize frequently used code.
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SteadyStateDuration = TimeSpan.FromSeconds(5);

    private readonly TemporaryCluster _cluster;
    private readonly ApiServerAddress[] _apiAddresses;
    private readonly OrdoClient[] _loadClients;
    private readonly ConcurrentQueue<(long StartedAt, double LatencyMs, bool Failed)> _callRecords = new();
    private readonly TextTable _resultsTable = new("phase", "seconds", "IDs/s", "slowest ms", "failed", "MB/s");
    private volatile bool _shouldStopCallers;

    private MembershipChangeBench(TemporaryCluster cluster)
    {
        _cluster = cluster;
        _apiAddresses = [.. cluster.Members.Select(member => new ApiServerAddress(member.Address, member.ApiPort))];
        _loadClients =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(_ =>
                {
                    var options = new OrdoClientOptions();
                    Array.ForEach(_apiAddresses, server => options.Endpoints.Add(server.Url));
                    return new OrdoClient(options);
                }),
        ];
    }

    /// <param name="mebibytes">The amount of topic data that a replaced member must receive.</param>
    public static async Task RunAsync(string directory, int callers, int mebibytes, CancellationToken stop)
    {
        await using var cluster = await TemporaryCluster.StartAsync(directory, 3, stop);
        await using var bench = new MembershipChangeBench(cluster);
        await bench.FillTopicAsync(mebibytes, stop);
        var callerTasks = Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(caller =>
                    Task.Run(
                        () => bench.RequestIdsUntilStoppedAsync(bench._loadClients[caller % bench._loadClients.Length]),
                        stop
                    )
                )
        );
        try
        {
            await Task.Delay(WarmUpDuration, stop);
            await bench.MeasurePhaseAsync("steady state", () => Task.Delay(SteadyStateDuration, stop));
            foreach (var member in cluster.Members)
            {
                await bench.MeasurePhaseAsync($"member {member.Id} is killed", () =>
                    bench.KillMemberAndWaitToSettleAsync(member, stop)
                );
                await bench.MeasurePhaseAsync("two members are running", () => Task.Delay(SteadyStateDuration, stop));
                await bench.MeasurePhaseAsync("the member rejoins with an empty disk", () =>
                    bench.WipeAndRejoinMemberAsync(member, stop)
                );
                await bench.MeasurePhaseAsync(
                    "the member catches up and becomes a voter",
                    () => bench.WaitUntilVoterAsync(member, stop),
                    mebibytes
                );
            }

            foreach (var member in cluster.Members)
            {
                await bench.MeasurePhaseAsync($"member {member.Id} is restarted", () =>
                    bench.RestartMemberAsync(member, stop)
                );
            }
        }
        finally
        {
            bench._shouldStopCallers = true;
            await callerTasks.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bench._resultsTable.WriteToConsole();
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_loadClients.Select(client => client.DisposeAsync().AsTask()));

    private async Task FillTopicAsync(int mebibytes, CancellationToken stop)
    {
        var data = new byte[512 * 1024];
        Random.Shared.NextBytes(data);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, 2 * mebibytes),
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = stop },
            async (_, cancellation) =>
                await _loadClients[0].GetTopic("filling").PublishAsync(data, cancellationToken: cancellation)
        );
    }

    private async Task RequestIdsUntilStoppedAsync(OrdoClient client)
    {
        while (!_shouldStopCallers)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var failed = false;
            try
            {
                await client.GetSequence("ids").NextAsync();
            }
            catch (OrdoException)
            {
                failed = true;
            }

            _callRecords.Enqueue((startedAt, Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds, failed));
        }
    }

    private async Task MeasurePhaseAsync(string phaseName, Func<Task> action, int mebibytes = 0)
    {
        var initialCallCount = _callRecords.Count;
        var startedAt = Stopwatch.GetTimestamp();
        await action();
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        var calls = _callRecords.Skip(initialCallCount).ToList();
        _resultsTable.AddRow(
            phaseName,
            $"{seconds:F1}",
            $"{calls.Count / seconds:F0}",
            $"{calls.Max(call => call.LatencyMs):F0}",
            $"{calls.Count(call => call.Failed)}",
            mebibytes == 0 ? "" : $"{mebibytes * 1.048576 / seconds:F0}"
        );
        StandardError.WriteLine($"{phaseName}: {seconds:F1} s");
    }

    private async Task KillMemberAndWaitToSettleAsync(ClusterFileMember member, CancellationToken stop)
    {
        await _cluster.KillMemberAsync(member);
        // Allow time for the callers to fail over and for JIT compilation of newly used code.
        await Task.Delay(SteadyStateDuration, stop);
    }

    private async Task WipeAndRejoinMemberAsync(ClusterFileMember member, CancellationToken stop)
    {
        Directory.Delete(_cluster.GetDataDirectory(member), recursive: true);
        using var client = await ClientFactory.ConnectAsync(new ConnectionSettings(_apiAddresses));
        await client.Admin.ReplaceMemberAsync(member.Id, stop);
        _cluster.StartMember(member);
        while (await FetchMemberRoleAsync(member) is MemberRole.Awaited)
        {
            await Task.Delay(PollInterval, stop);
        }
    }

    private async Task WaitUntilVoterAsync(ClusterFileMember member, CancellationToken stop)
    {
        while (await FetchMemberRoleAsync(member) is not (MemberRole.Follower or MemberRole.Leader))
        {
            await Task.Delay(PollInterval, stop);
        }
    }

    private async Task RestartMemberAsync(ClusterFileMember member, CancellationToken stop)
    {
        await _cluster.StopMemberAsync(member);
        _cluster.StartMember(member);
        await _cluster.WaitUntilMemberReadyAsync(member, stop);
    }

    private async Task<MemberRole> FetchMemberRoleAsync(ClusterFileMember member)
    {
        var cluster = await ClusterProbe.FetchStatusAsync(
            new ConnectionSettings(_apiAddresses),
            TimeSpan.FromSeconds(5)
        );
        return cluster.Members.First(row => row.Id == member.Id).Role;
    }
}
