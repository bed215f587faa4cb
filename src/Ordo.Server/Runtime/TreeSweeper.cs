using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Proposes the deletion of empty containers and expired TTL nodes.</summary>
/// <remarks>
/// The state machine decides which nodes are due, by the cluster time of the command. The time in the state advances
/// only with commands, so the sweeper also adds the time that has passed since its own last sweep. Every member runs a
/// sweeper, and extra sweeps are harmless.
/// </remarks>
internal static class TreeSweeper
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
            while (dueAtMs <= nowMs && await TrySweepAsync(host))
            {
                (dueAtMs, nowMs) = await ReadTimesAsync(host);
                lastSweep = dueAtMs is null ? null : (nowMs, host.Clock.GetTimestamp());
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

    private static async Task<bool> TrySweepAsync(MemberHost host)
    {
        var outcome = await host.SubmitAsync(Principal.System, new SweepTreeCommand(), session: null, RequestTimeout);
        return outcome.Failure is null;
    }
}
