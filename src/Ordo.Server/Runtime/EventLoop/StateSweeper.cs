using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Proposes the deletion of empty containers, ended lock reservations, and expired TTL nodes, keys and messages.
/// </summary>
/// <remarks>
/// The state machine decides what is due, by the cluster time of the command. The time in the state advances only when
/// a command is applied, so in an idle cluster nothing would ever seem due. The sweeper therefore estimates the current
/// cluster time. It takes the time of its own last sweep, and adds the time that has passed since. Every member runs a
/// sweeper, and extra sweeps are harmless.
/// </remarks>
internal static class StateSweeper
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How often ended lock reservations are checked for. When a reservation ends, the next waiter can therefore get
    /// the lock up to this much later.
    /// </summary>
    private static readonly TimeSpan LockSweepInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan HistorySweepInterval = TimeSpan.FromSeconds(20);

    /// <summary>Runs until the member has stopped.</summary>
    public static Task RunAsync(MemberHost host, TimeSpan interval) =>
        Task.WhenAll(
            SweepAsync(host, interval, new SweepTreeCommand(), state => state.Tree.NextSweepAtMs),
            SweepAsync(host, LockSweepInterval, new SweepLocksCommand(), state => state.Locks.NextSweepAtMs),
            // Expired keys and messages need no command of their own, because the state machine removes some before
            // every command. An idle cluster only needs any harmless command, so the lock sweep is reused.
            SweepAsync(host, HistorySweepInterval, new SweepLocksCommand(), state => state.NextKeyExpiryAtMs),
            SweepAsync(host, HistorySweepInterval, new SweepLocksCommand(), state => state.Topics.NextExpiryAtMs)
        );

    /// <param name="getDueAtMs">Returns the cluster time at which the command has work to do, or null.</param>
    private static async Task SweepAsync(
        MemberHost host,
        TimeSpan interval,
        Command sweep,
        Func<IStateView, long?> getDueAtMs
    )
    {
        (long ClusterTimeMs, long Timestamp)? lastSweep = null;
        while (await DelayUnlessStoppedAsync(host, interval))
        {
            var (dueAtMs, nowMs) = await ReadTimesAsync();
            var estimatedNowMs = lastSweep is var (sweptAtMs, timestamp)
                ? sweptAtMs + (long)host.Clock.GetElapsedTime(timestamp).TotalMilliseconds
                : long.MaxValue;
            nowMs = Math.Max(nowMs, estimatedNowMs);

            // One command deletes a limited number of records, so continue until none is overdue.
            while (dueAtMs <= nowMs && await TrySubmitAsync(host, sweep))
            {
                (dueAtMs, nowMs) = await ReadTimesAsync();
                lastSweep = dueAtMs is null ? null : (nowMs, host.Clock.GetTimestamp());
            }
        }

        Task<(long? DueAtMs, long NowMs)> ReadTimesAsync() =>
            ReadOrDefaultAsync(host, state => (getDueAtMs(state), state.ClusterTimeMs));
    }

    private static async Task<bool> DelayUnlessStoppedAsync(MemberHost host, TimeSpan delay) =>
        await Task.WhenAny(host.StopReasonTask, Task.Delay(delay, host.Clock)) != host.StopReasonTask;

    private static async Task<T> ReadOrDefaultAsync<T>(MemberHost host, Func<IStateView, T> read)
        where T : struct => (await host.ReadAsync(read, local: true, RequestTimeout)).Value;

    private static async Task<bool> TrySubmitAsync(MemberHost host, Command command)
    {
        var outcome = await host.SubmitAsync(Principal.System, command, session: null, RequestTimeout);
        return outcome.Failure is null;
    }
}
