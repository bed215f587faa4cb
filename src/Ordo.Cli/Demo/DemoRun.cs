using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Demo;

internal sealed record DemoPlan(int KillCount, TimeSpan KillInterval);

/// <param name="IdViolation">The first missing or duplicate ID, or null.</param>
internal sealed record DemoResult(int IdCount, IReadOnlyList<FailoverResult> Failovers, string? IdViolation);

/// <summary>Repeatedly kills the leader of a cluster while callers request IDs through the client library.</summary>
internal sealed class DemoRun(
    DemoPlan plan,
    TextWriter events,
    TemporaryCluster cluster,
    CancellationTokenSource stopSource
)
{
    private const int MemberCount = 3;
    private const int CallerCount = 12;
    private const int MaxIds = 5_000_000;
    private const string SequenceName = "demo";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan KilledMemberRestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The timeout for electing a leader, and for each request for an ID. It is longer than the client's default, so
    /// that the demo measures a slow failover on an overloaded machine instead of failing.
    /// </summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(60);

    private readonly DemoStatistics _statistics = new(new IdAndLatencyRecorder(MaxIds, CallerCount), CallerCount);
    private readonly List<FailoverResult> _failovers = [];

    /// <summary>
    /// Runs the demo with its data in a directory. If the caller cancels the demo, this method returns the results so
    /// far.
    /// </summary>
    public static async Task<DemoResult> RunAsync(
        DemoPlan plan,
        string directory,
        TextWriter events,
        CancellationToken stop
    )
    {
        await using var cluster = await TemporaryCluster.StartAsync(directory, MemberCount, stop);
        using var stopSource = new CancellationTokenSource();
        return await new DemoRun(plan, events, cluster, stopSource).RunAsync(stop);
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
        var callersTask = new DemoCallers(_statistics, stopSource).RunAsync(
            Enumerable.Range(0, CallerCount).Select(caller => CreateNextIdRequester(clients[caller % MemberCount]))
        );
        try
        {
            await RunScenarioAsync(observer, scenario.Token);
        }
        catch (OperationCanceledException) when (scenario.IsCancellationRequested)
        {
            // Keep the partial results. If a caller failed, that exception is thrown below.
        }
        finally
        {
            await stopSource.CancelAsync();
            await callersTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await callersTask;
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        if (_statistics.IsRecorderFull)
        {
            WriteEvent($"the demo stopped, because it can record at most {MaxIds} IDs");
        }

        return new DemoResult(_statistics.IdCount, _failovers, _statistics.FindMissingOrDuplicateId());
    }

    private static Func<Task<long>> CreateNextIdRequester(OrdoClient client)
    {
        var sequence = client.GetSequence(SequenceName);
        return () => sequence.NextAsync().AsTask();
    }

    private async Task RunScenarioAsync(OrdoClient observer, CancellationToken stop)
    {
        WriteEvent($"{MemberCount} members are running, and {CallerCount} callers request IDs");
        for (var kill = 0; kill < plan.KillCount; kill++)
        {
            await Task.Delay(plan.KillInterval, stop);
            await MeasureFailoverAsync(observer, stop);
        }

        await Task.Delay(plan.KillInterval, stop);
    }

    private async Task MeasureFailoverAsync(OrdoClient observer, CancellationToken stop)
    {
        // Wait until every caller has received an ID before killing the leader. On a slow machine, the time that
        // callers need to connect would otherwise count as failover time.
        await WaitUntilAllCallersAreServedAsync(since: Stopwatch.GetTimestamp(), stop);
        var victim = await WaitForLeaderAsync(observer, excludedId: null, stop);
        _statistics.ResetWaitTimes();
        await cluster.KillMemberAsync(victim);
        var killedAt = Stopwatch.GetTimestamp();
        WriteEvent($"member {victim.Id}, the leader, was killed (SIGKILL)");
        var leader = await WaitForLeaderAsync(observer, excludedId: victim.Id, stop);
        await WaitUntilAllCallersAreServedAsync(since: killedAt, stop);

        var (failoverTime, longestWait) = (_statistics.GetLongestDowntime(), _statistics.GetLongestCallerWait());
        WriteEvent(
            $"failover took {failoverTime.TotalMilliseconds:F0} ms; max latency {longestWait.TotalMilliseconds:F0} "
                + $"ms; member {leader.Id} is the leader"
        );
        await Task.Delay(KilledMemberRestartDelay, stop);
        cluster.StartMember(victim);
        var startedAt = Stopwatch.GetTimestamp();
        await cluster.WaitUntilMemberReadyAsync(victim, stop);
        var recoveryTime = Stopwatch.GetElapsedTime(startedAt);
        WriteEvent($"member {victim.Id} was started again and is ready after {recoveryTime.TotalMilliseconds:F0} ms");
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
    private async Task<ClusterFileMember> WaitForLeaderAsync(
        OrdoClient observer,
        int? excludedId,
        CancellationToken stop
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startedAt) < FailoverTimeout)
        {
            if (await FindLeaderAsync(observer, stop) is { } id && id != excludedId)
            {
                return cluster.Members.Single(member => member.Id == id);
            }

            await Task.Delay(PollInterval, stop);
        }

        throw new CommandException($"No leader was elected within {FailoverTimeout.TotalSeconds:0} s.");
    }

    /// <summary>Returns null if there is no leader, or if no member responds.</summary>
    private static async Task<int?> FindLeaderAsync(OrdoClient observer, CancellationToken stop)
    {
        try
        {
            return (await observer.GetClusterAsync(stop)).Leader;
        }
        catch (OrdoException)
        {
            return null;
        }
    }

    private void WriteEvent(string message) =>
        events.WriteLine($"{_statistics.Elapsed.TotalSeconds, 6:F1} s  {message}");
}
