using Microsoft.Extensions.Logging;

namespace Ordo.Client.Connections;

/// <summary>Moves a busy client to the leader, because a follower has to forward every write.</summary>
/// <remarks>The search runs in the background, and the old connection stays open.</remarks>
/// <param name="targets">The addresses to which the client may move.</param>
internal sealed partial class LeaderFollower(
    ClientSettings settings,
    IReadOnlyList<Uri> targets,
    OpenConnections connections,
    MemberStatusReader statusReader,
    ILogger logger
)
{
    /// <summary>
    /// A client looks for the leader only after this many replies to writes, so it never polls when idle.
    /// </summary>
    public const int FramesPerLeaderCheck = 100;

    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaderCheckIntervalAfterFailure = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task _leaderCheck = Task.CompletedTask;
    private TimeSpan _nextLeaderCheckAt;
    private long _framesSinceLeaderCheck;

    /// <summary>Returns a task that ends with the search that is running now, if there is one.</summary>
    public Task WhenIdleAsync()
    {
        lock (_lock)
        {
            return _leaderCheck;
        }
    }

    /// <summary>Counts a reply to one or more writes. Starts to look for the leader if that is due.</summary>
    public void OnWritesCompleted()
    {
        lock (_lock)
        {
            _framesSinceLeaderCheck++;
            var isDue =
                _framesSinceLeaderCheck >= FramesPerLeaderCheck && settings.ElapsedSinceCreation >= _nextLeaderCheckAt;
            if (isDue && targets.Count > 0 && _leaderCheck.IsCompleted && connections.Current is { } current)
            {
                _framesSinceLeaderCheck = 0;
                _leaderCheck = DetachedExecutionContext.RunAsync(() => FollowLeaderAsync(current));
            }
        }
    }

    private async Task FollowLeaderAsync(MemberConnection current)
    {
        // No member leads during an election, or if the cluster uses the etcd backend.
        var status = await statusReader.TryGetClusterAsync(current, settings.StallTimeout).ConfigureAwait(false);
        var shouldMove = status is { Leader: not 0 } && status.Leader != status.Responder;
        foreach (var address in targets.Where(address => shouldMove && address != current.Address))
        {
            var other = await statusReader.TryGetStatusAsync(address).ConfigureAwait(false);
            if (
                other is not null
                && other.Status.Leader == other.Status.Responder
                && connections.TryMove(current, other.Connection)
            )
            {
                LogMovedToLeader(MemberAddress.Format(address));
                shouldMove = false;
            }
        }

        lock (_lock)
        {
            var interval = shouldMove ? LeaderCheckIntervalAfterFailure : LeaderCheckInterval;
            _nextLeaderCheckAt = settings.ElapsedSinceCreation + interval;
        }
    }

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "Moved to the leader at {Address}.")]
    private partial void LogMovedToLeader(string address);
}
