using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

// Moves a busy client to the leader, because a follower has to forward every write.
//
// The search runs in the background, and after a failure the client first uses any member. The client moves only to its
// configured endpoints, and therefore never bypasses a proxy to reach the leader.
internal sealed partial class MemberConnectionManager
{
    /// <summary>A client looks for the leader only after this many reply frames, so it never polls when idle.</summary>
    public const int FramesPerLeaderCheck = 100;

    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaderCheckIntervalAfterFailure = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The connections that the client has moved away from. They stay open, because calls such as subscriptions may
    /// still use them. The client reuses or replaces one when it returns to that member.
    /// </summary>
    private readonly Dictionary<Uri, MemberConnection> _previousConnections = [];

    private Task _leaderCheck = Task.CompletedTask;
    private TimeSpan _nextLeaderCheckAt;
    private long _framesSinceLeaderCheck;

    /// <summary>Counts a frame of replies to writes, and starts to look for the leader if that is due.</summary>
    public void ReportWriteReplies()
    {
        if (!_transport.SupportsFailover || _configuredEndpoints.Count < 2)
        {
            return;
        }

        lock (_lock)
        {
            _framesSinceLeaderCheck++;
            var isDue =
                _framesSinceLeaderCheck >= FramesPerLeaderCheck && _settings.ElapsedSinceCreation >= _nextLeaderCheckAt;
            if (isDue && _leaderCheck.IsCompleted && _currentConnection is { } current)
            {
                _framesSinceLeaderCheck = 0;
                _leaderCheck = DetachedExecutionContext.RunAsync(() => FollowLeaderAsync(current));
            }
        }
    }

    private async Task FollowLeaderAsync(MemberConnection current)
    {
        // No member leads during an election, or if the cluster uses the etcd backend.
        var status = await TryGetClusterAsync(current, _settings.StallTimeout).ConfigureAwait(false);
        var shouldMove = status is { Leader: not 0 } && !IsFromLeader(status);
        foreach (var address in _configuredEndpoints.Where(address => address != current.Address))
        {
            shouldMove = shouldMove && !await TryMoveIfLeaderAsync(current, address).ConfigureAwait(false);
        }

        lock (_lock)
        {
            var interval = shouldMove ? LeaderCheckIntervalAfterFailure : LeaderCheckInterval;
            _nextLeaderCheckAt = _settings.ElapsedSinceCreation + interval;
        }
    }

    private async Task<bool> TryMoveIfLeaderAsync(MemberConnection current, Uri address)
    {
        if (
            FindPreviousConnection(address) is { } previous
            && await TryGetClusterAsync(previous, _settings.StallTimeout).ConfigureAwait(false) is { } status
        )
        {
            return IsFromLeader(status) && TryMove(current, previous);
        }

        var candidate = await TryOpenAsync(address, _settings.StallTimeout).ConfigureAwait(false);
        var hasMoved =
            candidate is not null && IsFromLeader(candidate.Status) && TryMove(current, candidate.Connection);
        if (hasMoved)
        {
            OrdoClientTelemetry.RecordConnectionOpened(FormatAddress(address));
        }
        else
        {
            candidate?.Dispose();
        }

        return hasMoved;
    }

    /// <summary>
    /// Replaces the current connection, unless it has failed or the client has closed in the meantime.
    /// </summary>
    private bool TryMove(MemberConnection from, MemberConnection to)
    {
        lock (_lock)
        {
            if (_currentConnection != from)
            {
                return false;
            }

            _previousConnections.Remove(to.Address);
            _previousConnections[from.Address] = from;
            _currentConnection = to;
        }

        LogMovedToLeader(FormatAddress(to.Address));
        return true;
    }

    private MemberConnection? FindPreviousConnection(Uri address)
    {
        lock (_lock)
        {
            return _previousConnections.GetValueOrDefault(address);
        }
    }

    /// <summary>
    /// Closes the previous connection to a member, which may have broken unnoticed while it was idle.
    /// </summary>
    private void ClosePreviousConnection(Uri address)
    {
        MemberConnection? previous;
        lock (_lock)
        {
            _previousConnections.Remove(address, out previous);
        }

        previous?.Channel.Dispose();
    }

    private bool IsFromLeader(Cluster status) => status.Leader == status.Responder && status.Id == _clusterId;

    private Task<Cluster?> TryGetClusterAsync(MemberConnection connection, TimeSpan timeout) =>
        connection.Channel.TryCallAsync(UnaryCallInvoker.GetClusterRpc, new(), timeout, _clientClosingToken);
}
