using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>The follower role of Zab. An instance serves one session with one leader.</summary>
/// <remarks>
/// This class takes the follower through discovery and synchronization. It then passes proposals and commits to
/// <see cref="FollowerBroadcast"/>.
/// </remarks>
internal sealed class ZabFollower(FilesNodeContext context, ZabHistory history, int leaderNumber, long sessionId)
{
    /// <summary>
    /// How long a follower waits before it retries after a history conflict. The delay is long, because only the
    /// operator can resolve the conflict.
    /// </summary>
    private static readonly TimeSpan ConflictRetryDelay = TimeSpan.FromSeconds(5);

    private readonly FollowerBroadcast _broadcast = new(context, history, leaderNumber);

    private Phase _phase = Phase.Connecting;
    private Instant _leaderLastSeenAt = context.Now;
    private int _adoptedTransactionCount;

    private enum Phase
    {
        Connecting,
        Rejected,
        Discovery,
        Replay,
        Synchronized,
        Broadcast,
    }

    public int LeaderNumber => leaderNumber;

    /// <summary>Whether a quorum has adopted the leader's history, and this follower may forward writes.</summary>
    public bool CanForwardRequests => _phase == Phase.Broadcast;

    /// <summary>Whether this server has committed every change that was acknowledged before this session.</summary>
    public bool IsCaughtUp => _phase == Phase.Broadcast && history.CommittedCount >= _adoptedTransactionCount;

    /// <summary>Why this server must stop following the leader, or null.</summary>
    public string? FailureReason { get; private set; }

    public Instant NextTickAt =>
        LeaderNumber == context.OwnServerNumber ? Instant.DistantFuture : _leaderLastSeenAt + LeaderSilenceTimeout;

    private TimeSpan LeaderSilenceTimeout =>
        _phase switch
        {
            Phase.Replay => ZabLeader.SessionTimeoutDuringReplay,
            Phase.Rejected => ConflictRetryDelay,
            _ => ZabLeader.SessionTimeout,
        };

    public void SendFollowerInfo()
    {
        var rank = new ElectionRank(context.OwnServerNumber, history.Position);
        var checksum = history.GetPrefixChecksum(history.CommittedCount)!.Value;
        SendToLeader(new FollowerInfo(rank, sessionId, history.AcceptedEpoch, history.CommittedCount, checksum));
    }

    public void Forward(FileCommand command, long requestId) => _broadcast.Forward(command, requestId);

    public void Receive(LeaderMessage message)
    {
        if (_phase == Phase.Connecting && message != new LeaderInfo(sessionId))
        {
            return; // The message was sent in an earlier session.
        }

        _leaderLastSeenAt = context.Now;
        switch (_phase, message)
        {
            case (Phase.Connecting, _):
                _phase = Phase.Discovery;
                break;
            case (_, Heartbeat heartbeat):
                SendToLeader(new HeartbeatAck(heartbeat.Number));
                break;

            // Phase 1: discovery.
            case (Phase.Discovery, HistoryConflict):
                context.Print(
                    $"FOLLOWER: ERROR: Leader {LeaderNumber} has a different history. {ZabHistory.ConflictRecoveryHint}"
                );
                _phase = Phase.Rejected;
                break;
            case (Phase.Discovery, NewEpoch proposal) when proposal.Epoch > history.AcceptedEpoch:
                history.AcceptEpoch(proposal.Epoch);
                SendToLeader(new EpochAck());
                break;

            // Phase 2: synchronization. Readers see the old files until this follower has received and adopted the
            // leader's whole history.
            case (Phase.Discovery, HistoryReplay replay) when CanTruncateTo(replay.KeptPrefixLength):
                history.BeginReplay(replay.KeptPrefixLength);
                _phase = Phase.Replay;
                break;
            case (Phase.Replay, TransactionCommit commit):
                history.AppendToReplay(commit.Transaction);
                break;
            case (Phase.Replay, TransactionProposal proposal):
                history.AppendToReplay(proposal.Transaction);
                break;
            case (Phase.Replay, NewLeader proposal) when proposal.Epoch >= history.AcceptedEpoch:
                OnNewLeader(proposal);
                break;
            case (Phase.Synchronized, NewLeaderCommit):
                context.Print(LeaderNumber == context.OwnServerNumber ? "I AM THE LEADER" : "I AM NOT THE LEADER");
                context.Print($"FOLLOWER: New leader is {LeaderNumber}");
                _phase = Phase.Broadcast;
                break;

            // Phase 3: broadcast. A gap ends the session, because the missing message would never arrive.
            case (>= Phase.Synchronized, TransactionProposal proposal):
                if (!_broadcast.TryLog(proposal.Transaction))
                {
                    FailureReason = $"it proposed {proposal.Transaction.Zxid} out of order";
                }

                break;
            case (>= Phase.Synchronized, TransactionCommit commit):
                if (!_broadcast.TryCommit(commit.Transaction))
                {
                    FailureReason = $"it committed {commit.Transaction.Zxid} out of order";
                }

                break;

            default:
                FailureReason = $"it sent an unexpected {message.GetType().Name} message";
                break;
        }
    }

    public void Tick()
    {
        if (NextTickAt <= context.Now)
        {
            FailureReason = _phase == Phase.Rejected ? "it has a different history" : "it does not respond";
        }
    }

    /// <summary>
    /// Returns whether the leader may replace everything after the first <paramref name="count"/> transactions. An
    /// imported history may be replaced, but transactions that a cluster committed must be kept.
    /// </summary>
    private bool CanTruncateTo(int count) =>
        count == history.CommittedCount || (count == 0 && history.CurrentEpoch == 0);

    private void OnNewLeader(NewLeader proposal)
    {
        history.AdoptReplay(proposal.Epoch);
        history.Commit(proposal.CommittedCount);
        _adoptedTransactionCount = history.Transactions.Count;
        _phase = Phase.Synchronized;
        SendToLeader(new NewLeaderAck());
    }

    private void SendToLeader(FollowerMessage message) => context.Send(LeaderNumber, message);
}
