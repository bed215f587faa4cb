using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Proposes the deletion of empty containers, expired TTL nodes and archived register entries.</summary>
/// <remarks>
/// The state machine decides which nodes are due, by the cluster time of the command. The time in the state advances
/// only with commands, so the sweeper also adds the time that has passed since its own last sweep. Every member runs a
/// sweeper, and extra sweeps are harmless.
/// </remarks>
internal static class StateSweeper
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Runs until the member has stopped.</summary>
    public static async Task RunAsync(MemberHost host, TimeSpan interval)
    {
        (long ClusterTimeMs, long Timestamp)? lastSweep = null;
        while (await Task.WhenAny(host.StopReasonTask, Task.Delay(interval, host.Clock)) != host.StopReasonTask)
        {
            var (dueAtMs, nowMs) = await ReadTimesAsync(host);
            var estimatedNowMs = lastSweep is var (sweptAtMs, timestamp)
                ? sweptAtMs + (long)host.Clock.GetElapsedTime(timestamp).TotalMilliseconds
                : long.MaxValue;
            nowMs = Math.Max(nowMs, estimatedNowMs);

            // One command deletes a limited number of nodes, so continue until no node is overdue.
            while (dueAtMs <= nowMs && await TrySubmitAsync(host, new SweepTreeCommand()))
            {
                (dueAtMs, nowMs) = await ReadTimesAsync(host);
                lastSweep = dueAtMs is null ? null : (nowMs, host.Clock.GetTimestamp());
            }

            await PurgeArchivedEntriesAsync(host, maxDuration: interval);
        }
    }

    /// <summary>Purges until nothing is left, or until the tree should be swept again.</summary>
    private static async Task PurgeArchivedEntriesAsync(MemberHost host, TimeSpan maxDuration)
    {
        var start = host.Clock.GetTimestamp();
        while (host.Clock.GetElapsedTime(start) < maxDuration)
        {
            var pending = await host.ReadAsync(state => state.Registers.HasEntriesToPurge, local: true, RequestTimeout);
            if (!pending.Value || !await TrySubmitAsync(host, new PurgeArchivedEntriesCommand()))
            {
                return;
            }
        }
    }

    /// <summary>Reads when the next node is due. That time is null if no node is waiting or the read fails.</summary>
    private static async Task<(long? DueAtMs, long NowMs)> ReadTimesAsync(MemberHost host)
    {
        var outcome = await host.ReadAsync(
            state => (state.Tree.NextSweepAtMs, state.ClusterTimeMs),
            local: true,
            RequestTimeout
        );
        return outcome.Value;
    }

    private static async Task<bool> TrySubmitAsync(MemberHost host, Command command)
    {
        var outcome = await host.SubmitAsync(Principal.System, command, session: null, RequestTimeout);
        return outcome.Failure is null;
    }
}
