using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

// Moves the client to another member while its connection is still open. A busy client moves to the leader, because a
// follower has to forward every write. Any client moves away from a silent member that the cluster has left.
//
// Both searches run in the background. The client moves only to its configured endpoints, and therefore never bypasses
// a proxy.
internal sealed partial class MemberConnectionManager
{
    /// <summary>
    /// A client looks for the leader only after this many replies to writes, so it never polls when idle.
    /// </summary>
    public const int FramesPerLeaderCheck = 100;

    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaderCheckIntervalAfterFailure = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The connections to the members that the client has asked for their status, or has moved away from. They stay
    /// open, because calls such as subscriptions may still use them, and because the next question then needs no
    /// handshake. There is at most one for each address, and none for that of the current connection.
    /// </summary>
    private readonly Dictionary<Uri, MemberConnection> _otherConnections = [];

    /// <summary>The latest question about a silent member to each endpoint.</summary>
    private readonly Dictionary<Uri, Task> _inquiries = [];

    private Task _leaderCheck = Task.CompletedTask;
    private TimeSpan _nextLeaderCheckAt;
    private long _framesSinceLeaderCheck;

    private bool CanMove => SupportsFailover && _configuredEndpoints.Count > 1;

    /// <summary>
    /// Records that a member has completed one or more writes, which resets its backoff. Starts to look for the leader
    /// if that is due.
    /// </summary>
    public void ReportWriteSuccess(MemberConnection connection)
    {
        lock (_lock)
        {
            if (!connection.HasWritten)
            {
                connection.HasWritten = true;
                _memberSelector.RecordSuccess(connection.Address);
            }

            _framesSinceLeaderCheck++;
            var isDue =
                _framesSinceLeaderCheck >= FramesPerLeaderCheck && _settings.ElapsedSinceCreation >= _nextLeaderCheckAt;
            if (isDue && CanMove && _leaderCheck.IsCompleted && _currentConnection is { } current)
            {
                _framesSinceLeaderCheck = 0;
                _leaderCheck = DetachedExecutionContext.RunAsync(() => FollowLeaderAsync(current));
            }
        }
    }

    /// <summary>Asks each other endpoint about a silent member, unless its previous answer is still pending.</summary>
    public void AskAboutSilentMember(MemberConnection silent)
    {
        lock (_lock)
        {
            foreach (var address in _configuredEndpoints.Where(address => CanMove && address != silent.Address))
            {
                if (_inquiries.GetValueOrDefault(address) is null or { IsCompleted: true })
                {
                    _inquiries[address] = DetachedExecutionContext.RunAsync(() => InquireAsync(silent, address));
                }
            }
        }
    }

    private async Task InquireAsync(MemberConnection silent, Uri address)
    {
        var other = await TryGetStatusAsync(address).ConfigureAwait(false);
        if (other is null || !SilentMemberRule.HasClusterLeft(silent.MemberId, other.Status))
        {
            return;
        }

        if (TryMove(silent, other.Connection))
        {
            LogLeftSilentMember(FormatAddress(address), silent.MemberId);
        }

        // Calls can also be waiting on a connection from which the client has already moved.
        silent.Channel.Interrupt();
    }

    private async Task FollowLeaderAsync(MemberConnection current)
    {
        // No member leads during an election, or if the cluster uses the etcd backend.
        var status = await TryGetClusterAsync(current, _settings.StallTimeout).ConfigureAwait(false);
        var shouldMove = status is { Leader: not 0 } && status.Leader != status.Responder;
        foreach (var address in _configuredEndpoints.Where(address => shouldMove && address != current.Address))
        {
            var other = await TryGetStatusAsync(address).ConfigureAwait(false);
            if (
                other is not null
                && other.Status.Leader == other.Status.Responder
                && TryMove(current, other.Connection)
            )
            {
                LogMovedToLeader(FormatAddress(address));
                shouldMove = false;
            }
        }

        lock (_lock)
        {
            var interval = shouldMove ? LeaderCheckIntervalAfterFailure : LeaderCheckInterval;
            _nextLeaderCheckAt = _settings.ElapsedSinceCreation + interval;
        }
    }

    /// <summary>Returns an open connection with a fresh status, or null if no member of this cluster answers.</summary>
    private async Task<OpenedConnection?> TryGetStatusAsync(Uri address)
    {
        if (FindConnection(address) is { } existing)
        {
            if (await TryGetClusterAsync(existing, _settings.StallTimeout).ConfigureAwait(false) is { } status)
            {
                return status.Id == _clusterId ? new OpenedConnection(existing, status) : null;
            }

            // The connection may have broken unnoticed while it was idle.
            CloseOtherConnection(address);
        }

        OpenedConnection opened;
        try
        {
            opened = await OpenAsync(address, _settings.StallTimeout, _clientClosingToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is MemberCallException or OperationCanceledException)
        {
            return null;
        }

        lock (_lock)
        {
            var isUsable = opened.Status.Id == _clusterId && !_clientClosingToken.IsCancellationRequested;
            if (isUsable && FindConnection(address) is null)
            {
                _otherConnections.Add(address, opened.Connection);
                OrdoClientTelemetry.RecordConnectionOpened(FormatAddress(address));
                return opened;
            }
        }

        opened.Dispose();
        return null;
    }

    /// <summary>Exchanges two connections, unless one of them has been closed or replaced in the meantime.</summary>
    private bool TryMove(MemberConnection from, MemberConnection to)
    {
        lock (_lock)
        {
            if (_currentConnection != from || _otherConnections.GetValueOrDefault(to.Address) != to)
            {
                return false;
            }

            _otherConnections.Remove(to.Address);
            _otherConnections[from.Address] = from;
            _currentConnection = to;
            return true;
        }
    }

    private MemberConnection? FindConnection(Uri address)
    {
        lock (_lock)
        {
            return _currentConnection?.Address == address
                ? _currentConnection
                : _otherConnections.GetValueOrDefault(address);
        }
    }

    private void CloseOtherConnection(Uri address)
    {
        MemberConnection? other;
        lock (_lock)
        {
            _otherConnections.Remove(address, out other);
        }

        other?.Channel.Dispose();
    }

    private Task<Cluster?> TryGetClusterAsync(MemberConnection connection, TimeSpan timeout) =>
        connection.Channel.TryCallAsync(ReadInvoker.GetClusterRpc, new(), timeout, _clientClosingToken);
}
