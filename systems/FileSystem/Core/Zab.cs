using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

// Zab, from Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN 2011.
//
// Every server runs a ZabFollower. The winner of the election also runs a ZabLeader, which exchanges the same messages
// with its own follower as with all others. The protocol has three phases:
//
//   1. Discovery.        A quorum of followers promises to accept nothing from before the leader's new epoch.
//   2. Synchronization.  A quorum adopts the leader's history. The leader is then established.
//   3. Broadcast.        The leader proposes transactions, and commits each one when a quorum has logged it.
//
// A committed transaction is on the disks of a quorum. That quorum overlaps the quorum of every later discovery, so the
// most recent history in a discovery contains the transaction. In the paper, the leader fetches that history. Here, as
// in ZooKeeper, the election picks the server that has it, and a leader that finds a more recent history resigns.
//
// The paper assumes that disks are never lost. This implementation allows disk loss, so a server with an empty disk
// does not count toward the quorum of an existing cluster. A quorum of empty servers bootstraps a new cluster only if
// it finds no server with a history. If a server with a history was unreachable at that time, two histories exist
// afterward. Neither history replaces the other, because a follower never discards transactions that it committed in a
// cluster.
//
// Both roles rely on two guarantees of their host. Messages within a session arrive in order and without gaps, and a
// message leaves the server only after the records of its step are durable.

/// <summary>The leader role of Zab. An instance serves one attempt to lead, and thus at most one epoch.</summary>
internal sealed class ZabLeader
{
    /// <summary>A leader or follower ends their session if it receives no message for this long.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The session timeout while the leader sends its history to a follower, like ZooKeeper's initLimit. It exceeds the
    /// normal timeout, because a long history takes time to adopt and an interrupted transfer starts over.
    /// </summary>
    public static readonly TimeSpan SessionTimeoutDuringReplay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How many heartbeats the leader waits before it bootstraps a new cluster. The wait lasts three seconds and gives
    /// a server with existing data time to respond. Counting heartbeats ensures that the wait cannot end while this
    /// process is paused.
    /// </summary>
    private const int BootstrapDelayHeartbeats = 15;

    /// <summary>
    /// The maximum number of proposals that may await their commit. The leader drops further requests, so their clients
    /// time out and get the error OUTCOME UNKNOWN.
    /// </summary>
    private const int MaxUncommittedTransactions = 16 * 1024;

    /// <summary>The approximate number of bytes that a message adds to the command of a transaction.</summary>
    private const int TransactionOverheadBytes = 64;

    private readonly FilesNodeContext _context;
    private readonly ZabHistory _ownHistory;
    private readonly int _replayWindowBytes;
    private readonly SortedDictionary<int, FollowerSession> _followerSessions = [];

    /// <summary>The transactions that this leader started with, followed by those that it has proposed.</summary>
    private readonly List<Transaction> _historyAndProposals;
    private readonly int _initialHistoryLength;
    private readonly Zxid _initialHistoryPosition;

    private Phase _phase = Phase.AwaitingQuorum;
    private long _epoch;
    private int _committedCount;
    private long _heartbeatNumber;

    /// <param name="context">The server.</param>
    /// <param name="ownHistory">The state of this server's follower role.</param>
    /// <param name="replayWindowBytes">
    /// How many bytes of history the leader sends to a follower before waiting for an acknowledgment.
    /// </param>
    public ZabLeader(FilesNodeContext context, ZabHistory ownHistory, int replayWindowBytes)
    {
        _context = context;
        _ownHistory = ownHistory;
        _replayWindowBytes = replayWindowBytes;
        _historyAndProposals = [.. ownHistory.Transactions];
        _initialHistoryLength = _historyAndProposals.Count;
        _initialHistoryPosition = ownHistory.Position;
        _committedCount = ownHistory.CommittedCount;
        NextTickAt = context.Now + HeartbeatInterval;
    }

    private enum Phase
    {
        AwaitingQuorum,
        Discovery,
        Synchronization,
        Broadcast,
    }

    /// <summary>The stages through which a follower passes, listed from first to last.</summary>
    private enum FollowerStage
    {
        Connected,
        AwaitingLeadershipConfirmation,
        EpochProposed,
        EpochAccepted,
        Replaying,
        NewLeaderProposed,
        Synchronized,
    }

    public Instant NextTickAt { get; private set; }

    /// <summary>Why this server must stop leading, or null.</summary>
    public string? ResignationReason { get; private set; }

    /// <summary>The servers that do not follow this leader at the moment.</summary>
    public IEnumerable<int> DisconnectedPeers =>
        _context.PeerNumbers.Where(peer => !_followerSessions.ContainsKey(peer));

    /// <summary>
    /// Whether the cluster is new, which means that no connected server has ever adopted a leader's history. Checking
    /// the leader's own history is enough, because the leader resigns if a follower has a more recent history.
    /// </summary>
    private bool IsNewCluster => _initialHistoryPosition.Epoch == 0;

    public void Receive(int server, FollowerMessage message)
    {
        if (message is FollowerInfo info)
        {
            OnFollowerInfo(server, info);
            return;
        }

        if (!_followerSessions.TryGetValue(server, out var session))
        {
            return;
        }

        session.LastSeenAt = _context.Now;
        switch (message)
        {
            case EpochAck when session.Stage == FollowerStage.EpochProposed:
                OnEpochAck(session);
                break;
            case NewLeaderAck when session.Stage == FollowerStage.NewLeaderProposed:
                OnNewLeaderAck(session);
                break;
            case TransactionRequest request
                when session.Stage == FollowerStage.Synchronized && _phase == Phase.Broadcast:
                Propose(request);
                break;
            case TransactionAck ack when session.Stage == FollowerStage.Synchronized:
                OnTransactionAck(session, ack.Zxid);
                break;
            case HeartbeatAck ack when ack.Number <= _heartbeatNumber:
                OnHeartbeatAck(session, ack.Number);
                break;
        }
    }

    public void OnDisconnected(int server)
    {
        if (_followerSessions.Remove(server, out var session))
        {
            _context.Print($"LEADER: Lost connection to server {server}");
            ResignIfQuorumIsLost(session);
        }
    }

    /// <summary>Drops the silent followers and sends a heartbeat to the others.</summary>
    public void Tick()
    {
        NextTickAt = _context.Now + HeartbeatInterval;
        _heartbeatNumber++;
        foreach (var (server, session) in _followerSessions.ToList())
        {
            var timeout = session.Stage is FollowerStage.Replaying or FollowerStage.NewLeaderProposed
                ? SessionTimeoutDuringReplay
                : SessionTimeout;
            if (server != _context.OwnServerNumber && _context.Now - session.LastSeenAt > timeout)
            {
                OnDisconnected(server);
            }
            else
            {
                _context.Send(server, new Heartbeat(_heartbeatNumber));
            }
        }

        if (_phase == Phase.AwaitingQuorum)
        {
            ProposeEpochIfQuorumConnected(); // The wait before bootstrapping a new cluster may have ended.
        }
    }

    // Phase 1: discovery.

    private void OnFollowerInfo(int server, FollowerInfo info)
    {
        if (info.LeaderToken != _context.LeaderToken)
        {
            return; // The token is forged, or this server issued it before restarting.
        }

        OnDisconnected(server); // A new connection ends the previous session.
        if (!_context.EpochJumpLimiter.TryRaiseToAllow(info.AcceptedEpoch, _ownHistory.HighestEpoch, _context.Now))
        {
            _context.Print(
                $"LEADER: Ignoring server {server} for now, because that server's epoch (Zab's term number) is "
                    + "implausibly far "
                    + "ahead of this server's epoch. This server gradually allows a larger difference, so a later "
                    + "attempt to connect can succeed"
            );
            return;
        }

        var session = new FollowerSession(server, info, _heartbeatNumber) { LastSeenAt = _context.Now };
        _followerSessions[server] = session;
        _context.Send(server, new LeaderInfo(info.SessionId));

        if (_phase == Phase.AwaitingQuorum)
        {
            OnFollowerJoinedBeforeQuorum(session);
        }
        else if (info.AcceptedEpoch > _epoch)
        {
            // The connecting server has accepted a later epoch, so it is not allowed to follow this leader. The leader
            // stores that later epoch and resigns, so that its next attempt uses an epoch that is high enough.
            _ownHistory.AcceptEpoch(info.AcceptedEpoch);
            ResignationReason =
                $"server {server} has accepted the epoch {info.AcceptedEpoch}, which is newer than this "
                + "leader's epoch";
        }
        else if (_phase != Phase.Discovery)
        {
            AdmitFollower(session);
        }
    }

    private void OnFollowerJoinedBeforeQuorum(FollowerSession session)
    {
        if (session.FollowerInfo.SenderRank.HistoryPosition > _initialHistoryPosition)
        {
            ResignationReason = $"server {session.ServerNumber} has a more recent history";
        }
        else if (HasConflictingHistory(session))
        {
            RejectFollower(session);
        }
        else if (!CanFollowerCountInQuorum(session))
        {
            PrintEmptyFollowerWarning(session);
        }
        else
        {
            ProposeEpochIfQuorumConnected();
            if (_phase == Phase.AwaitingQuorum && IsNewCluster && _followerSessions.Count == _context.QuorumSize)
            {
                _context.Print(
                    "LEADER: Waiting before starting a new cluster, because the following servers have not "
                        + "connected yet and may hold existing data: "
                        + string.Join(", ", DisconnectedPeers)
                );
            }
        }
    }

    private void PrintEmptyFollowerWarning(FollowerSession session)
    {
        _context.Print(
            $"LEADER: Server {session.ServerNumber} is new or has lost its data, so it cannot vote until it has "
                + "caught up. Catching up requires a quorum of servers that still have their data"
        );
        var emptyCount = _followerSessions.Values.Count(other => !CanFollowerCountInQuorum(other));
        var serverCount = _context.PeerNumbers.Count + 1;
        if (serverCount - emptyCount < _context.QuorumSize)
        {
            _context.Print(
                "LEADER: ERROR: Too few servers have data to form a quorum, so changes fail until a manual recovery. "
                    + "Follow 'Lost data directories' in systems/FileSystem/README.md."
            );
        }
    }

    /// <summary>
    /// Returns whether a follower counts toward the quorum. A follower with no stored epoch may have lost its disk,
    /// including transactions that it acknowledged, so such a follower counts only in a new cluster.
    /// </summary>
    private bool CanFollowerCountInQuorum(FollowerSession session) => IsNewCluster || !session.HasNeverAcceptedEpoch;

    /// <summary>
    /// Returns whether this leader may bootstrap a new cluster. Either all servers must be connected, or a quorum must
    /// have been connected for <see cref="BootstrapDelayHeartbeats"/> heartbeats.
    /// </summary>
    /// <remarks>
    /// With every heartbeat, this server announces itself to the servers that are not connected. If any of them has a
    /// history, that server answers <c>higher_id</c>, and this server resigns.
    /// </remarks>
    private bool CanBootstrap()
    {
        var waitedCount = _followerSessions.Values.Count(session =>
            _heartbeatNumber - session.OpenedAtHeartbeatNumber >= BootstrapDelayHeartbeats
        );
        return !DisconnectedPeers.Any() || waitedCount >= _context.QuorumSize;
    }

    /// <summary>Sends NEWEPOCH once a quorum has connected. Every member of that quorum must acknowledge it.</summary>
    private void ProposeEpochIfQuorumConnected()
    {
        var quorum = _followerSessions.Values.Where(CanFollowerCountInQuorum).ToList();
        if (quorum.Count < _context.QuorumSize || (IsNewCluster && !CanBootstrap()))
        {
            return;
        }

        _epoch = Math.Max(_ownHistory.HighestEpoch, quorum.Max(session => session.FollowerInfo.AcceptedEpoch)) + 1;
        _phase = Phase.Discovery;
        foreach (var session in quorum)
        {
            session.Stage = FollowerStage.EpochProposed;
            _context.Send(session.ServerNumber, new NewEpoch(_epoch));
        }
    }

    private void OnEpochAck(FollowerSession session)
    {
        session.Stage = FollowerStage.EpochAccepted;
        if (_followerSessions.Values.All(other => other.Stage != FollowerStage.EpochProposed))
        {
            _phase = Phase.Synchronization;
            foreach (var follower in _followerSessions.Values.ToList())
            {
                AdmitFollower(follower);
            }
        }
    }

    /// <summary>Returns whether the follower has committed transactions that the leader's history lacks.</summary>
    /// <remarks>
    /// Normally the leader has every transaction that a follower with an older history has committed. After the
    /// discovery phase, the leader has every transaction that any server has committed. A conflict therefore proves
    /// that a quorum has lost data. A follower that has only imported a history file never conflicts, because it has
    /// not yet been part of a cluster.
    /// </remarks>
    private bool HasConflictingHistory(FollowerSession session) =>
        session.FollowerInfo.SenderRank.HistoryPosition.Epoch > 0 && !ContainsFollowerCommittedPrefix(session);

    /// <summary>Whether the leader's history starts with the transactions that the follower has committed.</summary>
    private bool ContainsFollowerCommittedPrefix(FollowerSession session) =>
        _ownHistory.GetPrefixChecksum(session.FollowerInfo.CommittedCount) == session.FollowerInfo.CommittedChecksum;

    private void RejectFollower(FollowerSession session)
    {
        _context.Print(
            $"LEADER: ERROR: Server {session.ServerNumber} has committed a different history of transactions than "
                + $"this leader. {ZabHistory.ConflictRecoveryHint}"
        );
        _context.Send(session.ServerNumber, new HistoryConflict());
        _followerSessions.Remove(session.ServerNumber);
    }

    // Phase 2: synchronization. A follower that joins during the broadcast phase is synchronized individually.

    /// <summary>
    /// Starts sending the leader's history to a follower (the replay), unless the follower has a conflicting history or
    /// may have lost its disk.
    /// </summary>
    /// <remarks>
    /// A follower with an empty disk may have accepted another leader's later epoch before it lost its data. If that
    /// follower acknowledged this leader's proposals, both leaders could commit at once. This leader therefore delays
    /// the replay until a quorum of other servers has acknowledged a new heartbeat. That quorum overlaps every quorum
    /// that the follower belonged to, so the acknowledgments prove that no later epoch relies on the follower.
    /// </remarks>
    private void AdmitFollower(FollowerSession session)
    {
        if (HasConflictingHistory(session))
        {
            RejectFollower(session);
        }
        else if (session.HasNeverAcceptedEpoch && session.Stage != FollowerStage.EpochAccepted)
        {
            session.Stage = FollowerStage.AwaitingLeadershipConfirmation;
            session.AwaitedHeartbeatNumber = _heartbeatNumber + 1;
        }
        else
        {
            BeginReplay(session);
        }
    }

    private void OnHeartbeatAck(FollowerSession session, long number)
    {
        session.AcknowledgedHeartbeatNumber = number;
        if (session.Stage == FollowerStage.Replaying && number >= session.AwaitedHeartbeatNumber)
        {
            ContinueReplay(session);
        }

        foreach (
            var waiting in _followerSessions.Values.Where(other =>
                other.Stage == FollowerStage.AwaitingLeadershipConfirmation
            )
        )
        {
            if (
                HasSynchronizedQuorum(follower =>
                    follower.AcknowledgedHeartbeatNumber >= waiting.AwaitedHeartbeatNumber
                )
            )
            {
                BeginReplay(waiting);
            }
        }
    }

    /// <summary>
    /// Starts sending the follower the transactions that it has not committed. If the follower imported a history file
    /// that differs from the leader's history, the leader sends its whole history instead.
    /// </summary>
    private void BeginReplay(FollowerSession session)
    {
        session.Stage = FollowerStage.Replaying;
        session.ReplayedTransactionCount = ContainsFollowerCommittedPrefix(session)
            ? session.FollowerInfo.CommittedCount
            : 0;
        var missingCount = _historyAndProposals.Count - session.ReplayedTransactionCount;
        if (missingCount > 0)
        {
            var extent =
                session.ReplayedTransactionCount == 0 ? "ENTIRE HISTORY" : $"THE LAST {missingCount} TRANSACTIONS";
            _context.Print($"LEADER: SENDING {extent} TO FOLLOWER {session.ServerNumber}");
        }

        _context.Send(session.ServerNumber, new HistoryReplay(session.ReplayedTransactionCount));
        ContinueReplay(session);
    }

    /// <summary>Sends the next part of the history to a follower. After the last part, sends NEWLEADER.</summary>
    private void ContinueReplay(FollowerSession session)
    {
        var sentBytes = 0;
        while (session.ReplayedTransactionCount < _historyAndProposals.Count && sentBytes < _replayWindowBytes)
        {
            var transaction = _historyAndProposals[session.ReplayedTransactionCount];
            var isCommitted = session.ReplayedTransactionCount < _committedCount;
            _context.Send(
                session.ServerNumber,
                isCommitted ? new TransactionCommit(transaction) : new TransactionProposal(transaction)
            );
            sentBytes += transaction.Command.Length + TransactionOverheadBytes;
            session.ReplayedTransactionCount++;
        }

        if (session.ReplayedTransactionCount < _historyAndProposals.Count)
        {
            session.AwaitedHeartbeatNumber = ++_heartbeatNumber;
            _context.Send(session.ServerNumber, new Heartbeat(_heartbeatNumber));
        }
        else
        {
            session.Stage = FollowerStage.NewLeaderProposed;
            _context.Send(session.ServerNumber, new NewLeader(_epoch, _committedCount));
        }
    }

    private void OnNewLeaderAck(FollowerSession session)
    {
        session.Stage = FollowerStage.Synchronized;
        session.DurableTransactionCount = session.ReplayedTransactionCount;
        AdvanceCommit();
        if (_phase == Phase.Broadcast)
        {
            _context.Send(session.ServerNumber, new NewLeaderCommit(_epoch));
        }
        else if (HasSynchronizedQuorum(_ => true))
        {
            _phase = Phase.Broadcast;
            Broadcast(new NewLeaderCommit(_epoch), FollowerStage.Synchronized);
        }
    }

    // Phase 3: broadcast.

    private void Propose(TransactionRequest request)
    {
        if (_historyAndProposals.Count - _committedCount >= MaxUncommittedTransactions)
        {
            return;
        }

        var zxid = new Zxid(_epoch, _historyAndProposals.Count - _initialHistoryLength);
        var transaction = new Transaction(zxid, request.Command, request.RequestId);
        _historyAndProposals.Add(transaction);
        Broadcast(new TransactionProposal(transaction), FollowerStage.NewLeaderProposed);
    }

    /// <summary>Followers log proposals in order, so an acknowledgment covers all earlier proposals too.</summary>
    private void OnTransactionAck(FollowerSession session, Zxid zxid)
    {
        if (zxid.Epoch == _epoch && zxid.Counter < _historyAndProposals.Count - _initialHistoryLength)
        {
            session.DurableTransactionCount = _initialHistoryLength + (int)zxid.Counter + 1;
            AdvanceCommit();
        }
    }

    private void AdvanceCommit()
    {
        while (HasSynchronizedQuorum(session => session.DurableTransactionCount > _committedCount))
        {
            Broadcast(new TransactionCommit(_historyAndProposals[_committedCount]), FollowerStage.NewLeaderProposed);
            _committedCount++;
        }
    }

    /// <summary>
    /// Sends a message to every follower that has reached at least <paramref name="minimumStage"/>. The other followers
    /// catch up later, during their synchronization.
    /// </summary>
    private void Broadcast(LeaderMessage message, FollowerStage minimumStage)
    {
        foreach (var session in _followerSessions.Values.Where(session => session.Stage >= minimumStage))
        {
            _context.Send(session.ServerNumber, message);
        }
    }

    private bool HasSynchronizedQuorum(Func<FollowerSession, bool> condition) =>
        _followerSessions.Values.Count(session => session.Stage == FollowerStage.Synchronized && condition(session))
        >= _context.QuorumSize;

    private void ResignIfQuorumIsLost(FollowerSession closedSession)
    {
        var isLost = _phase switch
        {
            Phase.AwaitingQuorum => false,
            Phase.Discovery => closedSession.Stage >= FollowerStage.EpochProposed,
            _ => _followerSessions.Values.Count(session => session.Stage >= FollowerStage.Replaying)
                < _context.QuorumSize,
        };
        if (isLost)
        {
            ResignationReason = "the quorum is lost";
        }
    }

    /// <summary>What the leader knows about one connected follower.</summary>
    private sealed class FollowerSession(int server, FollowerInfo info, long openedAtHeartbeat)
    {
        public int ServerNumber => server;
        public FollowerInfo FollowerInfo => info;
        public long OpenedAtHeartbeatNumber => openedAtHeartbeat;

        /// <summary>Whether the follower has never accepted an epoch, as far as its disk shows.</summary>
        public bool HasNeverAcceptedEpoch => info.AcceptedEpoch == 0;

        public FollowerStage Stage { get; set; }
        public Instant LastSeenAt { get; set; }

        /// <summary>
        /// The index of the next transaction to send while the leader copies its history to the follower.
        /// </summary>
        public int ReplayedTransactionCount { get; set; }

        /// <summary>How many transactions the follower is known to have on disk.</summary>
        public int DurableTransactionCount { get; set; }

        /// <summary>
        /// The leader sends this follower no more history until the heartbeat with this sequence number is
        /// acknowledged.
        /// </summary>
        public long AwaitedHeartbeatNumber { get; set; }
        public long AcknowledgedHeartbeatNumber { get; set; }
    }
}

/// <summary>The follower role of Zab. An instance serves one session with one leader.</summary>
internal sealed class ZabFollower(
    FilesNodeContext context,
    ZabHistory history,
    CoordinatorMessage winner,
    long sessionId
)
{
    /// <summary>
    /// How long a follower waits before it retries after a history conflict. The delay is long, because only the
    /// operator can resolve the conflict.
    /// </summary>
    private static readonly TimeSpan ConflictRetryDelay = TimeSpan.FromSeconds(5);

    private Phase _phase = Phase.Connecting;
    private Instant _leaderLastSeenAt = context.Now;

    private enum Phase
    {
        Connecting,
        Rejected,
        Discovery,
        Replay,
        Synchronized,
        Broadcast,
    }

    public int LeaderNumber => winner.SenderRank.ServerNumber;

    /// <summary>Whether a quorum has adopted the leader's history, and this follower may forward writes.</summary>
    public bool CanForwardRequests => _phase == Phase.Broadcast;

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
        SendToLeader(
            new FollowerInfo(
                rank,
                sessionId,
                history.AcceptedEpoch,
                history.CommittedCount,
                checksum,
                winner.LeaderToken
            )
        );
    }

    public void ForwardWriteToLeader(FileCommand command, long requestId) =>
        SendToLeader(new TransactionRequest(command, requestId));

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
            case (_, NewEpoch proposal) when !IsEpochPlausible(proposal.Epoch):
            case (_, NewLeader newLeader) when !IsEpochPlausible(newLeader.Epoch):
                FailureReason = "its epoch is too far ahead of this server's epoch";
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
            case (Phase.Replay, NewLeader proposal) when CanAdoptHistory(proposal):
                OnNewLeader(proposal);
                break;
            case (Phase.Synchronized, NewLeaderCommit):
                context.Print(LeaderNumber == context.OwnServerNumber ? "I AM THE LEADER" : "I AM NOT THE LEADER");
                context.Print($"FOLLOWER: New leader is {LeaderNumber}");
                _phase = Phase.Broadcast;
                break;

            // Phase 3: broadcast.
            case (>= Phase.Synchronized, TransactionProposal proposal)
                when proposal.Transaction.Zxid == history.Position:
                OnProposal(proposal.Transaction);
                break;
            case (>= Phase.Synchronized, TransactionCommit commit):
                OnCommit(commit.Transaction);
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

    private bool IsEpochPlausible(long epoch) =>
        LeaderNumber == context.OwnServerNumber
        || context.EpochJumpLimiter.TryRaiseToAllow(epoch, history.HighestEpoch, context.Now);

    /// <summary>
    /// Returns whether the leader may replace everything after the first <paramref name="count"/> transactions. An
    /// imported history may be replaced, but transactions that a cluster committed must be kept.
    /// </summary>
    private bool CanTruncateTo(int count) =>
        count == history.CommittedCount || (count == 0 && history.CurrentEpoch == 0);

    private bool CanAdoptHistory(NewLeader proposal) =>
        proposal.Epoch >= history.AcceptedEpoch && history.IsReplayValid(proposal.Epoch, proposal.CommittedCount);

    private void OnNewLeader(NewLeader proposal)
    {
        history.AdoptReplay(proposal.Epoch);
        history.Commit(proposal.CommittedCount);
        _phase = Phase.Synchronized;
        SendToLeader(new NewLeaderAck());
    }

    private void OnProposal(Transaction transaction)
    {
        history.Append(transaction);
        context.Print($"FOLLOWER: Acknowledging transaction {transaction.Command}");
        SendToLeader(new TransactionAck(transaction.Zxid));
    }

    /// <summary>
    /// Handles a commit, which should name the first uncommitted transaction. A repeated commit is ignored, because the
    /// previous leader may already have sent it. A commit that skips a transaction ends the session, because the
    /// missing commit would never arrive.
    /// </summary>
    private void OnCommit(Transaction transaction)
    {
        var next = history.CommittedCount;
        if (next < history.Transactions.Count && history.Transactions[next].Zxid == transaction.Zxid)
        {
            history.Commit(next + 1);
            context.Print($"SERVER: COMMITTING CHANGES {transaction.Zxid}: {transaction.Command}");
        }
        else if (next == 0 || transaction.Zxid > history.Transactions[next - 1].Zxid)
        {
            FailureReason = $"it committed {transaction.Zxid} out of order";
        }
    }

    private void SendToLeader(FollowerMessage message) => context.Send(LeaderNumber, message);
}
