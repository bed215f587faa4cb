using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Brings the cluster time in the state up to date, for a read that measures ages.</summary>
/// <remarks>
/// That time advances only with commands, so an idle cluster needs a harmless one. After an outage, the time can stay
/// behind the wall clock forever, so the commands are also limited. If one fails, the ages are too low, which is safe.
/// </remarks>
internal sealed class ClusterTimeRefresher(Func<Command, Task> submit, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task _refresh = Task.CompletedTask;
    private long? _startedAt;

    /// <param name="clusterTimeMs">The time in the state.</param>
    public Task RefreshAsync(long clusterTimeMs)
    {
        lock (_lock)
        {
            var isStale = clock.GetUtcNow().ToUnixTimeMilliseconds() - clusterTimeMs > Interval.TotalMilliseconds;
            var isAllowed = _startedAt is not { } startedAt || clock.GetElapsedTime(startedAt) >= Interval;
            if (isStale && isAllowed)
            {
                _startedAt = clock.GetTimestamp();
                _refresh = submit(new SweepLocksCommand());
            }

            return _refresh;
        }
    }
}
