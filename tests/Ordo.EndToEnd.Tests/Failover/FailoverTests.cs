using System.Diagnostics;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>Tests that IDs remain gap-free while leaders are killed.</summary>
[Kind(TestKind.Exclusive)]
public sealed class FailoverTests
{
    private const string SequenceName = "invoices";
    private const int CallersPerMember = 4;
    private const int ClientLibraryCallerCount = 48;

    [Fact]
    [Part(TestPart.Variants)]
    public async Task IDs_stay_consecutive_across_leader_kills_and_a_full_cluster_crash()
    {
        var (killCount, idCount) = (20, 100_000);
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes", "--restart");
        var startedAt = Stopwatch.GetTimestamp();
        var callers = Enumerable
            .Range(0, cluster.MemberClients.Count * CallersPerMember)
            .Select(number => HttpLoadCallerFactory.Create(number, cluster.MemberClients, SequenceName))
            .ToList();
        var (history, kills) = await RunLoadWhileKillingLeadersAsync(cluster, callers, killCount, idCount);
        var elapsed = Stopwatch.GetElapsedTime(startedAt);

        SaveMemberLogsWithKillTimes("failover-http.log", cluster, history, kills);
        history.AssertIdsAreUniqueAndGapFree();
        history.AssertIdsFollowRealTimeOrder();
        var next = await CrashRestartAllAndGetNextIdAsync(cluster);
        Assert.Equal(history.CallCount + 1, next);

        var failoverTimes = kills
            .Select(kill => history.GetFailoverTime(kill.KilledAtTimestamp, kill.ExitedAtTimestamp))
            .Order()
            .ToList();
        var (median, worst) = (
            failoverTimes[failoverTimes.Count / 2].TotalMilliseconds,
            failoverTimes[^1].TotalMilliseconds
        );
        MeasurementLog.Write(
            "failover-http.txt",
            [
                $"failover: {history.CallCount} IDs, {killCount} leader kills, "
                    + $"{3 * CallersPerMember} callers on 3 members, {elapsed.TotalSeconds:0} s",
                $"failover: IDs 1 to {history.CallCount} were each issued once, in real-time order. "
                    + $"The next ID after all members were killed was {next}.",
                $"failover: downtime: median {median:0} ms, worst {worst:0} ms (targets: 500 ms, 1000 ms)",
                $"failover: calls: median {history.MedianLatency.TotalMilliseconds:0.0} ms, longest {history.MaxLatency.TotalMilliseconds:0} ms, "
                    + $"{history.RetriedCallCount} retried",
            ]
        );
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Client_library_calls_do_not_fail_when_leaders_are_killed()
    {
        var killCount = TestRun.ChooseCount(usual: 1, exhaustive: 20);
        var idCount = TestRun.ChooseCount(usual: 10_000, exhaustive: 1_000_000);
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes", "--restart");
        await using var first = CreateClient(cluster, 0);
        await using var second = CreateClient(cluster, 1);
        await using var third = CreateClient(cluster, 2);
        IOrdoClient[] clients = [first, second, third];
        var callers = Enumerable
            .Range(0, ClientLibraryCallerCount)
            .Select(number => CreateClientLibraryLoadCaller(clients[number % 3], number))
            .ToList();
        var (history, kills) = await RunLoadWhileKillingLeadersAsync(cluster, callers, killCount, idCount);

        history.AssertIdsAreUniqueAndGapFree();
        history.AssertIdsFollowRealTimeOrder();
        SaveMemberLogsWithKillTimes("failover-client.log", cluster, history, kills);
        var failoverTimes = kills
            .Select(kill => history.GetFailoverTime(kill.KilledAtTimestamp, kill.ExitedAtTimestamp))
            .Order()
            .ToList();
        MeasurementLog.Write(
            "failover-client.txt",
            [
                $"client library: {history.CallCount} IDs, {killCount} leader kills, "
                    + $"{ClientLibraryCallerCount} callers on 3 clients. "
                    + "Each ID was issued once, in real-time order, and no call failed.",
                $"client library: downtime: median {failoverTimes[failoverTimes.Count / 2].TotalMilliseconds:0} ms, worst {failoverTimes[^1].TotalMilliseconds:0} ms; "
                    + $"calls: median {history.MedianLatency.TotalMilliseconds:0.0} ms, longest {history.MaxLatency.TotalMilliseconds:0} ms",
            ]
        );
    }

    private static OrdoClient CreateClient(OrdoUpCluster cluster, int memberIndex) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [$"127.0.0.1:{cluster.MemberClients[memberIndex].ApiPort}"],
                Timeout = Eventually.DefaultTimeout,
            }
        );

    /// <summary>
    /// Creates a caller that uses no idempotency keys, so only the client session deduplicates its requests. The caller
    /// cancels some calls. A canceled call may still consume an ID, which the caller gets through the cancellation
    /// exception.
    /// </summary>
    private static LoadCaller CreateClientLibraryLoadCaller(IOrdoClient client, int number)
    {
        var sequence = client.GetSequence(SequenceName);
        return new LoadCaller(async n =>
        {
            if ((n + number) % 64 != 0)
            {
                return (await sequence.NextAsync(), 0);
            }

            using var cancel = new CancellationTokenSource();
            var call = sequence.NextAsync(cancel.Token);
            await Task.Yield();
            await cancel.CancelAsync();
            try
            {
                return (await call, 0);
            }
            catch (OrdoCanceledException<long> exception)
            {
                return (await exception.Outcome, 1);
            }
            catch (OperationCanceledException)
            {
                return (await sequence.NextAsync(), 1); // The canceled call consumed no ID.
            }
        });
    }

    /// <summary>
    /// Runs the callers while killing the leader <paramref name="killCount"/> times. Continues until the callers have
    /// received at least <paramref name="idCount"/> IDs.
    /// </summary>
    private static async Task<(CallHistory History, IReadOnlyList<LeaderKill> Kills)> RunLoadWhileKillingLeadersAsync(
        OrdoUpCluster cluster,
        List<LoadCaller> callers,
        int killCount,
        int idCount
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var callerTasks = callers.Select(caller => Task.Run(() => caller.RunAsync(stop.Token))).ToList();
        var kills = new List<LeaderKill>();
        try
        {
            while (kills.Count < killCount)
            {
                await WaitForMoreIdsAsync();
                kills.Add(await KillAndRestartLeaderAsync(cluster));
            }

            await WaitForMoreIdsAsync();
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(callerTasks);
        return (new CallHistory([.. callers.SelectMany(caller => caller.CompletedCalls)]), kills);

        async Task WaitForMoreIdsAsync()
        {
            var target = callers.Sum(caller => caller.CompletedCallCount) + (idCount / (killCount + 1));
            await Eventually.TrueAsync($"more than {target} IDs are issued", () =>
                callerTasks.Exists(task => task.IsFaulted) || callers.Sum(caller => caller.CompletedCallCount) > target
            );
            await Task.WhenAll(callerTasks.Where(task => task.IsFaulted));
        }
    }

    /// <summary>Kills the leader, and returns when it has been started again and has caught up.</summary>
    private static async Task<LeaderKill> KillAndRestartLeaderAsync(OrdoUpCluster cluster)
    {
        var leader = await cluster.WaitForLeaderIdAsync();
        var process = cluster.GetMemberProcessId(leader);
        var (killedAt, wallClockTime) = (Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow);
        UnixProcess.Kill(process);
        await Eventually.TrueAsync($"member {leader} has exited", () => UnixProcess.HasExited(process));
        var kill = new LeaderKill(leader, killedAt, Stopwatch.GetTimestamp(), wallClockTime);
        await Eventually.TrueAsync($"member {leader} runs again", () => cluster.GetMemberProcessId(leader) != process);
        await Eventually.TrueAsync($"member {leader} has caught up", cluster.GetMemberClient(leader).IsReadyAsync);
        return kill;
    }

    private static async Task<long> CrashRestartAllAndGetNextIdAsync(OrdoUpCluster cluster)
    {
        var processes = cluster.MemberClients.Select(member => cluster.GetMemberProcessId(member.MemberId)).ToList();
        // While `up` is suspended, it neither restarts nor reaps its members.
        UnixProcess.Suspend(cluster.OrdoUpProcess.ProcessId);
        processes.ForEach(UnixProcess.Kill);
        UnixProcess.Kill(cluster.OrdoUpProcess.ProcessId);
        await Eventually.TrueAsync("all ports are free", () => MemberPorts.AreFree(cluster.MemberClients));
        await cluster.RestartAsync();
        return (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId;
    }

    /// <summary>Saves the members' logs merged with the kill times, to help diagnose slow failovers.</summary>
    private static void SaveMemberLogsWithKillTimes(
        string name,
        OrdoUpCluster cluster,
        CallHistory history,
        IReadOnlyList<LeaderKill> kills
    )
    {
        var killLines = kills.Select(kill =>
            $"{kill.KilledAtWallClockTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} member {kill.KilledMemberId} is killed: "
            + $"{history.GetFailoverTime(kill.KilledAtTimestamp, kill.ExitedAtTimestamp).TotalMilliseconds:0} ms to the next ID"
        );
        var lines = cluster.OrdoUpProcess.ErrorLines.Concat(killLines).Order(StringComparer.Ordinal);
        File.WriteAllLines(Path.Combine(Repository.Root, "artifacts", name), lines);
    }

    /// <summary>One kill of a leader.</summary>
    /// <param name="KilledMemberId">The ID of the killed member.</param>
    /// <param name="KilledAtTimestamp">The stopwatch timestamp of the kill.</param>
    /// <param name="ExitedAtTimestamp">
    /// The timestamp at which the exit was observed. The process cannot have served calls that started later.
    /// </param>
    /// <param name="KilledAtWallClockTime">The wall-clock time of the kill, for comparison with the logs.</param>
    private sealed record LeaderKill(
        int KilledMemberId,
        long KilledAtTimestamp,
        long ExitedAtTimestamp,
        DateTimeOffset KilledAtWallClockTime
    );
}
