using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;
using Ordo.Server.Options;

namespace Ordo.Cli.Demo;

internal sealed record DemoPlan(int KillCount, TimeSpan KillInterval);

/// <param name="IdViolation">The first missing or duplicate ID, or null.</param>
internal sealed record DemoResult(int IdCount, IReadOnlyList<FailoverResult> Failovers, string? IdViolation);

/// <summary>Repeatedly kills the leader of a cluster while callers request IDs through the client library.</summary>
internal sealed class DemoRun(
    DemoPlan plan,
    IDemoView view,
    TemporaryCluster cluster,
    CancellationTokenSource stopSource
)
{
    private const int MemberCount = 3;
    private const int CallerCount = 12;
    private const int MaxIds = 5_000_000;
    private const string SequenceName = "demo";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan RenderInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan KilledMemberRestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The timeout for electing a leader, and for each request for an ID. It is longer than the client's default, so
    /// that the demo measures a slow failover on an overloaded machine instead of failing.
    /// </summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(60);

    private readonly DemoStatistics _statistics = new(new IdAndLatencyRecorder(MaxIds, CallerCount), CallerCount);
    private readonly List<FailoverResult> _failovers = [];
    private volatile ClusterInfo? _clusterInfo;
    private volatile ClusterFileMember? _killedMember;

    /// <summary>
    /// Runs the demo with its data in a directory. If the caller cancels the demo, this method returns the results so
    /// far.
    /// </summary>
    public static async Task<DemoResult> RunAsync(
        DemoPlan plan,
        string directory,
        IDemoView view,
        CancellationToken stop
    )
    {
        await using var cluster = await TemporaryCluster.StartAsync(directory, MemberCount, stop);
        using var stopSource = new CancellationTokenSource();
        return await new DemoRun(plan, view, cluster, stopSource).RunAsync(stop);
    }

    private async Task<DemoResult> RunAsync(CancellationToken stop)
    {
        var endpoints = cluster.Members.Select(member => $"{member.UrlHost}:{member.ApiPort}").ToList();
        await using var observer = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = endpoints,
                Timeout = TimeSpan.FromSeconds(1),
                StallTimeout = TimeSpan.FromSeconds(0.5),
            }
        );
        var clients = Enumerable
            .Range(0, MemberCount)
            .Select(_ => new OrdoClient(new OrdoClientOptions { Endpoints = endpoints, Timeout = FailoverTimeout }))
            .ToList();
        using var scenario = CancellationTokenSource.CreateLinkedTokenSource(stop, stopSource.Token);
        var monitorTask = MonitorClusterAsync(observer);
        var callersTask = new DemoCallers(_statistics, stopSource).RunAsync(
            Enumerable.Range(0, CallerCount).Select(caller => CreateNextIdRequester(clients[caller % MemberCount]))
        );
        try
        {
            await RunScenarioAsync(scenario.Token);
        }
        catch (OperationCanceledException) when (scenario.IsCancellationRequested)
        {
            // Keep the partial results. If a caller or the monitor failed, that exception is thrown below.
        }
        finally
        {
            await stopSource.CancelAsync();
            await Task.WhenAll(monitorTask, callersTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(monitorTask, callersTask);
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        if (_statistics.IsRecorderFull)
        {
            WriteEventToView($"the demo stopped, because it can record at most {MaxIds} IDs");
        }

        return new DemoResult(_statistics.IdCount, _failovers, _statistics.FindMissingOrDuplicateId());
    }

    private static Func<Task<long>> CreateNextIdRequester(OrdoClient client)
    {
        var sequence = client.GetSequence(SequenceName);
        return () => sequence.NextAsync().AsTask();
    }

    private async Task RunScenarioAsync(CancellationToken stop)
    {
        WriteEventToView($"{MemberCount} members are running, and {CallerCount} callers request IDs");
        for (var kill = 0; kill < plan.KillCount; kill++)
        {
            await Task.Delay(plan.KillInterval, stop);
            await MeasureFailoverAsync(stop);
        }

        await Task.Delay(plan.KillInterval, stop);
    }

    private async Task MeasureFailoverAsync(CancellationToken stop)
    {
        // Wait until every caller has received an ID before killing the leader. On a slow machine, the time that
        // callers need to connect would otherwise count as failover time.
        await WaitUntilAllCallersAreServedAsync(since: Stopwatch.GetTimestamp(), stop);
        var victim = await WaitForLeaderAsync(excludedId: null, stop);
        _statistics.ResetWaitTimes();
        _killedMember = victim;
        await cluster.KillMemberAsync(victim);
        var killedAt = Stopwatch.GetTimestamp();
        WriteEventToView($"member {victim.Id}, the leader, was killed (SIGKILL)");
        var leader = await WaitForLeaderAsync(excludedId: victim.Id, stop);
        await WaitUntilAllCallersAreServedAsync(since: killedAt, stop);

        var (failoverTime, longestWait) = (_statistics.GetLongestDowntime(), _statistics.GetLongestCallerWait());
        WriteEventToView(
            $"failover took {failoverTime.TotalMilliseconds:F0} ms; max latency {longestWait.TotalMilliseconds:F0} "
                + $"ms; member {leader.Id} is the leader"
        );
        await Task.Delay(KilledMemberRestartDelay, stop);
        cluster.StartMember(victim);
        _killedMember = null;
        var startedAt = Stopwatch.GetTimestamp();
        await cluster.WaitUntilMemberReadyAsync(victim, stop);
        var recoveryTime = Stopwatch.GetElapsedTime(startedAt);
        WriteEventToView(
            $"member {victim.Id} was started again and is ready after {recoveryTime.TotalMilliseconds:F0} ms"
        );
        _failovers.Add(new FailoverResult(victim.Id, failoverTime, longestWait, leader.Id, recoveryTime));
    }

    /// <summary>Waits until every caller has received an ID. A caller that times out cancels the wait.</summary>
    private async Task WaitUntilAllCallersAreServedAsync(long since, CancellationToken stop)
    {
        while (!_statistics.AllCallersWereServedSince(since))
        {
            await Task.Delay(PollInterval, stop);
        }
    }

    /// <summary>Waits for a leader other than the excluded member.</summary>
    private async Task<ClusterFileMember> WaitForLeaderAsync(int? excludedId, CancellationToken stop)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startedAt) < FailoverTimeout)
        {
            if (_clusterInfo?.Leader is { } id && id != excludedId)
            {
                return cluster.Members.Single(member => member.Id == id);
            }

            await Task.Delay(PollInterval, stop);
        }

        throw new CommandException($"No leader was elected within {FailoverTimeout.TotalSeconds:0} s.");
    }

    /// <summary>Polls and renders the cluster status until the demo ends. A failure here stops the demo.</summary>
    private async Task MonitorClusterAsync(OrdoClient observer)
    {
        var (ids, sampledAt, rate) = (0, Stopwatch.GetTimestamp(), 0.0);
        try
        {
            while (!stopSource.IsCancellationRequested)
            {
                await RefreshClusterInfoAsync(observer);
                if (Stopwatch.GetElapsedTime(sampledAt).TotalSeconds is var seconds and >= 0.5)
                {
                    (rate, ids, sampledAt) = (
                        (_statistics.IdCount - ids) / seconds,
                        _statistics.IdCount,
                        Stopwatch.GetTimestamp()
                    );
                }

                view.Render(_statistics, rate, [.. cluster.Members.Select(ToDemoMember)]);
                await Task.Delay(_killedMember is null ? RenderInterval : PollInterval, CancellationToken.None);
            }
        }
        finally
        {
            await stopSource.CancelAsync();
        }
    }

    private async Task RefreshClusterInfoAsync(OrdoClient observer)
    {
        try
        {
            _clusterInfo = await observer.GetClusterAsync(stopSource.Token);
        }
        catch (Exception failure) when (failure is OrdoException or OperationCanceledException)
        {
            // No member responded. Keep the previous status until the next poll.
        }
    }

    private DemoMember ToDemoMember(ClusterFileMember member)
    {
        var role = _clusterInfo?.Members.FirstOrDefault(info => info.Id == member.Id)?.Role;
        return new DemoMember(member.Id, role is null ? "-" : ApiJson.GetName(role), cluster.GetProcessId(member));
    }

    private void WriteEventToView(string message) => view.WriteEvent(_statistics.Elapsed, message);
}
