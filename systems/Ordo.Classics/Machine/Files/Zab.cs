using Ordo.Machine;

namespace Ordo.Classics.Machine.Files;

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
// Both roles rely on two guarantees of their host. Messages within a session arrive in order and without gaps, and a
// message leaves the server only after the records of its step are durable.

/// <summary>The leader role of Zab. An instance serves one attempt to lead, and thus at most one epoch.</summary>
internal sealed class ZabLeader
{
    /// <summary>A leader or follower ends the session after this much silence.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The timeout during a replay, like ZooKeeper's initLimit. Adopting a long history takes a while, and an
    /// interrupted replay starts over.
    /// </summary>
    public static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Further requests are dropped, and their clients get OUTCOME UNKNOWN.</summary>
    private const int MaxUncommittedTransactions = 16 * 1024;

    /// <summary>No real follower is this many epochs ahead. Believing one could use up all remaining epochs.</summary>
    private const long MaxEpochLead = uint.MaxValue;

    /// <summary>The approximate size of a replayed transaction without its command.</summary>
    private const int TransactionOverheadBytes = 64;

    private readonly NodeContext _context;
    private readonly History _ownHistory;
    private readonly int _replayWindowBytes;
    private readonly SortedDictionary<int, Session> _sessions = [];

    /// <summary>The initial history of the epoch, followed by the proposals of the epoch.</summary>
    private readonly List<Transaction> _history;
    private readonly int _initialCount;
    private readonly Zxid _initialPosition;

    private Phase _phase = Phase.AwaitingQuorum;
    private long _epoch;
    private int _committedCount;
    private long _heartbeatNumber;

    /// <param name="context">The server.</param>
    /// <param name="ownHistory">The state of this server's follower role.</param>
    /// <param name="replayWindowBytes">
    /// How much history is sent to a follower before it must confirm the receipt.
    /// </param>
    public ZabLeader(NodeContext context, History ownHistory, int replayWindowBytes)
    {
        _context = context;
        _ownHistory = ownHistory;
        _replayWindowBytes = replayWindowBytes;
        _history = [.. ownHistory.Transactions];
        _initialCount = _history.Count;
        _initialPosition = ownHistory.Position;
        _committedCount = ownHistory.CommittedCount;
        NextTick = context.Now + HeartbeatInterval;
    }

    private enum Phase
    {
        AwaitingQuorum,
        Discovery,
        Synchronization,
        Broadcast,
    }

    /// <summary>The progress of one follower, in order.</summary>
    private enum Stage
    {
        Connected,
        AwaitingConfirmation,
        EpochProposed,
        EpochAccepted,
        Replaying,
        NewLeaderProposed,
        Synchronized,
    }

    public Instant NextTick { get; private set; }

    /// <summary>Why this server must stop leading, or null.</summary>
    public string? ResignationReason { get; private set; }

    /// <summary>The servers that do not follow this leader at the moment.</summary>
    public IEnumerable<int> AbsentServers => _context.Peers.Where(peer => !_sessions.ContainsKey(peer));

    public void Receive(int server, FollowerMessage message)
    {
        if (message is FollowerInfo info)
        {
            OnFollowerInfo(server, info);
            return;
        }

        if (!_sessions.TryGetValue(server, out var session))
        {
            return;
        }

        session.LastSeenAt = _context.Now;
        switch (message)
        {
            case EpochAcknowledge when session.Stage == Stage.EpochProposed:
                OnEpochAcknowledge(session);
                break;
            case NewLeaderAcknowledge when session.Stage == Stage.NewLeaderProposed:
                OnNewLeaderAcknowledge(session);
                break;
            case TransactionRequest request when session.Stage == Stage.Synchronized && _phase == Phase.Broadcast:
                Propose(request);
                break;
            case TransactionAcknowledge acknowledge when session.Stage == Stage.Synchronized:
                OnTransactionAcknowledge(session, acknowledge.Transaction.Zxid);
                break;
            case HeartbeatAcknowledge acknowledge when acknowledge.Number <= _heartbeatNumber:
                OnHeartbeatAcknowledge(session, acknowledge.Number);
                break;
        }
    }

    public void OnDisconnected(int server)
    {
        if (_sessions.Remove(server, out var session))
        {
            _context.Print($"LEADER: Lost connection to server {server}");
            ResignIfQuorumIsLost(session);
        }
    }

    /// <summary>Drops the silent followers and sends a heartbeat to the others.</summary>
    public void Tick()
    {
        NextTick = _context.Now + HeartbeatInterval;
        _heartbeatNumber++;
        foreach (var (server, session) in _sessions.ToList())
        {
            var timeout = session.Stage is Stage.Replaying or Stage.NewLeaderProposed ? ReplayTimeout : SessionTimeout;
            if (server != _context.Self && _context.Now - session.LastSeenAt > timeout)
            {
                OnDisconnected(server);
            }
            else
            {
                _context.Send(server, new Heartbeat(_heartbeatNumber));
            }
        }
    }

    // Phase 1: discovery.

    private void OnFollowerInfo(int server, FollowerInfo info)
    {
        if (info.AcceptedEpoch - _ownHistory.AcceptedEpoch > MaxEpochLead)
        {
            return;
        }

        OnDisconnected(server); // A new session ends the previous one.
        var session = new Session(server, info) { LastSeenAt = _context.Now };
        _sessions[server] = session;
        _context.Send(server, new LeaderInfo(info.SessionId));

        if (_phase == Phase.AwaitingQuorum)
        {
            if (info.Sender.Position > _initialPosition)
            {
                ResignationReason = $"server {server} has a more recent history";
                return;
            }

            ProposeEpochToQuorum(session);
        }
        else if (info.AcceptedEpoch > _epoch)
        {
            // That server may never follow this epoch. Accepting its epoch makes the next one high enough for it.
            _ownHistory.AcceptEpoch(info.AcceptedEpoch);
            ResignationReason = $"server {server} has accepted the later epoch {info.AcceptedEpoch}";
        }
        else if (_phase != Phase.Discovery)
        {
            Admit(session);
        }
    }

    /// <summary>Sends NEWEPOCH once a quorum has connected. Every member of that quorum must acknowledge it.</summary>
    /// <remarks>
    /// A server that has never accepted an epoch may have lost its disk, and with it transactions that it acknowledged.
    /// It does not count. The exception is a new cluster, in which no connected server has ever adopted a history. It
    /// is enough to check the leader for that, because no connected server has a more recent history.
    /// </remarks>
    private void ProposeEpochToQuorum(Session newest)
    {
        var isNewCluster = _initialPosition.Epoch == 0;
        var quorum = _sessions.Values.Where(session => isNewCluster || !session.IsEmpty).ToList();
        if (!quorum.Contains(newest))
        {
            _context.Print($"LEADER: Server {newest.Server} is new or has lost its data, so it cannot vote yet");
        }

        if (quorum.Count < _context.Quorum)
        {
            return;
        }

        var lastImportedEpoch = _history.Count > 0 ? _history[^1].Zxid.Epoch : 0;
        _epoch = Math.Max(lastImportedEpoch, quorum.Max(session => session.Info.AcceptedEpoch)) + 1;
        _phase = Phase.Discovery;
        foreach (var session in quorum)
        {
            session.Stage = Stage.EpochProposed;
            _context.Send(session.Server, new NewEpoch(_epoch));
        }
    }

    private void OnEpochAcknowledge(Session session)
    {
        session.Stage = Stage.EpochAccepted;
        if (_sessions.Values.All(other => other.Stage != Stage.EpochProposed))
        {
            _phase = Phase.Synchronization;
            foreach (var follower in _sessions.Values)
            {
                Admit(follower);
            }
        }
    }

    // Phase 2: synchronization. A follower that joins during the broadcast phase goes through it alone.

    /// <summary>Starts the replay, unless the follower may have lost its disk.</summary>
    /// <remarks>
    /// Such a follower may have promised a later epoch to another leader and forgotten it. If it acknowledged proposals
    /// here, two leaders could commit at once. It therefore waits until a quorum of other servers has acknowledged a
    /// heartbeat that was sent after it connected. That quorum overlaps the quorum of any discovery in which the
    /// follower took part, which proves that no later epoch depends on its promise.
    /// </remarks>
    private void Admit(Session session)
    {
        if (session.IsEmpty && session.Stage != Stage.EpochAccepted)
        {
            session.Stage = Stage.AwaitingConfirmation;
            session.AwaitedHeartbeat = _heartbeatNumber + 1;
        }
        else
        {
            BeginReplay(session);
        }
    }

    private void OnHeartbeatAcknowledge(Session session, long number)
    {
        session.AcknowledgedHeartbeat = number;
        if (session.Stage == Stage.Replaying && number >= session.AwaitedHeartbeat)
        {
            ContinueReplay(session);
        }

        foreach (var waiting in _sessions.Values.Where(other => other.Stage == Stage.AwaitingConfirmation))
        {
            if (IsSynchronizedQuorum(follower => follower.AcknowledgedHeartbeat >= waiting.AwaitedHeartbeat))
            {
                BeginReplay(waiting);
            }
        }
    }

    /// <summary>The follower keeps what it has committed, if that matches. It gets the rest of the history.</summary>
    private void BeginReplay(Session session)
    {
        var info = session.Info;
        var isPrefix = _ownHistory.ChecksumOf(info.CommittedCount) == info.Checksum;
        session.Stage = Stage.Replaying;
        session.ReplayedCount = isPrefix ? info.CommittedCount : 0;
        var missingCount = _history.Count - session.ReplayedCount;
        if (missingCount > 0)
        {
            var extent = session.ReplayedCount == 0 ? "ENTIRE HISTORY" : $"THE LAST {missingCount} TRANSACTIONS";
            _context.Print($"LEADER: SENDING {extent} TO FOLLOWER {session.Server}");
        }

        _context.Send(session.Server, new HistoryReplay(session.ReplayedCount));
        ContinueReplay(session);
    }

    /// <summary>Sends the next window of the history, and NEWLEADER after the last one.</summary>
    private void ContinueReplay(Session session)
    {
        var sentBytes = 0;
        while (session.ReplayedCount < _history.Count && sentBytes < _replayWindowBytes)
        {
            var transaction = _history[session.ReplayedCount] with { Origin = Transaction.Replayed };
            var isCommitted = session.ReplayedCount < _committedCount;
            _context.Send(
                session.Server,
                isCommitted ? new TransactionCommit(transaction) : new TransactionProposal(transaction)
            );
            sentBytes += transaction.Command.Length + TransactionOverheadBytes;
            session.ReplayedCount++;
        }

        if (session.ReplayedCount < _history.Count)
        {
            session.AwaitedHeartbeat = ++_heartbeatNumber;
            _context.Send(session.Server, new Heartbeat(_heartbeatNumber));
        }
        else
        {
            session.Stage = Stage.NewLeaderProposed;
            _context.Send(session.Server, new NewLeader(_epoch, _committedCount));
        }
    }

    private void OnNewLeaderAcknowledge(Session session)
    {
        session.Stage = Stage.Synchronized;
        session.LoggedCount = session.ReplayedCount;
        CommitWhatQuorumHasLogged();
        if (_phase == Phase.Broadcast)
        {
            _context.Send(session.Server, new NewLeaderCommit(_epoch));
        }
        else if (IsSynchronizedQuorum(_ => true))
        {
            _phase = Phase.Broadcast;
            Broadcast(new NewLeaderCommit(_epoch), Stage.Synchronized);
        }
    }

    // Phase 3: broadcast.

    private void Propose(TransactionRequest request)
    {
        if (_history.Count - _committedCount >= MaxUncommittedTransactions)
        {
            return;
        }

        var zxid = new Zxid(_epoch, _history.Count - _initialCount);
        var transaction = new Transaction(zxid, request.Command, request.Origin, request.RequestId);
        _history.Add(transaction);
        Broadcast(new TransactionProposal(transaction), Stage.NewLeaderProposed);
    }

    /// <summary>Followers log proposals in order, so an acknowledgment covers all earlier proposals too.</summary>
    private void OnTransactionAcknowledge(Session session, Zxid zxid)
    {
        if (zxid.Epoch == _epoch && zxid.Counter < _history.Count - _initialCount)
        {
            session.LoggedCount = _initialCount + (int)zxid.Counter + 1;
            CommitWhatQuorumHasLogged();
        }
    }

    private void CommitWhatQuorumHasLogged()
    {
        while (IsSynchronizedQuorum(session => session.LoggedCount > _committedCount))
        {
            Broadcast(new TransactionCommit(_history[_committedCount]), Stage.NewLeaderProposed);
            _committedCount++;
        }
    }

    /// <summary>
    /// Sends a message to the followers that have reached a stage. The others get it in their replay.
    /// </summary>
    private void Broadcast(LeaderMessage message, Stage minimumStage)
    {
        foreach (var session in _sessions.Values.Where(session => session.Stage >= minimumStage))
        {
            _context.Send(session.Server, message);
        }
    }

    private bool IsSynchronizedQuorum(Func<Session, bool> condition) =>
        _sessions.Values.Count(session => session.Stage == Stage.Synchronized && condition(session)) >= _context.Quorum;

    private void ResignIfQuorumIsLost(Session ended)
    {
        var isLost = _phase switch
        {
            Phase.AwaitingQuorum => false,
            Phase.Discovery => ended.Stage >= Stage.EpochProposed,
            _ => _sessions.Values.Count(session => session.Stage >= Stage.Replaying) < _context.Quorum,
        };
        if (isLost)
        {
            ResignationReason = "the quorum is lost";
        }
    }

    /// <summary>What the leader knows about one connected follower.</summary>
    private sealed class Session(int server, FollowerInfo info)
    {
        public int Server => server;
        public FollowerInfo Info => info;

        /// <summary>Whether the follower has never accepted an epoch, as far as its disk shows.</summary>
        public bool IsEmpty => info.AcceptedEpoch == 0;

        public Stage Stage { get; set; }
        public Instant LastSeenAt { get; set; }

        /// <summary>How much of the history the follower has once the replay so far has arrived.</summary>
        public int ReplayedCount { get; set; }

        /// <summary>How much of the history is known to be durable on the follower.</summary>
        public int LoggedCount { get; set; }

        /// <summary>The heartbeat that must be acknowledged before the replay starts or continues.</summary>
        public long AwaitedHeartbeat { get; set; }
        public long AcknowledgedHeartbeat { get; set; }
    }
}

/// <summary>The follower role of Zab. An instance serves one session with one leader.</summary>
internal sealed class ZabFollower(NodeContext context, History history, int leader, long sessionId)
{
    private Phase _phase = Phase.Connecting;
    private Instant _lastSeenAt = context.Now;

    private enum Phase
    {
        Connecting,
        Discovery,
        Replay,
        Synchronized,
        Broadcast,
    }

    public int Leader => leader;

    /// <summary>Whether the leader is established and accepts requests from this follower.</summary>
    public bool IsReady => _phase == Phase.Broadcast;

    /// <summary>Why this server must stop following the leader, or null.</summary>
    public string? FailureReason { get; private set; }

    public Instant NextTick => leader == context.Self ? Instant.Forever : _lastSeenAt + Timeout;

    private TimeSpan Timeout => _phase == Phase.Replay ? ZabLeader.ReplayTimeout : ZabLeader.SessionTimeout;

    public void Start()
    {
        var rank = new Rank(context.Self, history.Position);
        var checksum = history.ChecksumOf(history.CommittedCount)!.Value;
        Send(new FollowerInfo(rank, sessionId, history.AcceptedEpoch, history.CommittedCount, checksum));
    }

    public void Request(FileCommand command, long requestId) =>
        Send(new TransactionRequest(command, context.Self, requestId));

    public void Receive(LeaderMessage message)
    {
        if (_phase == Phase.Connecting && message != new LeaderInfo(sessionId))
        {
            return; // It was sent in an earlier session.
        }

        _lastSeenAt = context.Now;
        switch (_phase, message)
        {
            case (Phase.Connecting, _):
                _phase = Phase.Discovery;
                break;
            case (_, Heartbeat heartbeat):
                Send(new HeartbeatAcknowledge(heartbeat.Number));
                break;

            // Phase 1: discovery.
            case (Phase.Discovery, NewEpoch proposal) when proposal.Epoch > history.AcceptedEpoch:
                history.AcceptEpoch(proposal.Epoch);
                Send(new EpochAcknowledge());
                break;

            // Phase 2: synchronization. Readers see the old files until the whole replay is adopted.
            case (Phase.Discovery, HistoryReplay replay) when replay.KeptCount <= history.CommittedCount:
                history.BeginReplay(replay.KeptCount);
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
                context.Print(leader == context.Self ? "I AM THE LEADER" : "I AM NOT THE LEADER");
                context.Print($"FOLLOWER: New leader is {leader}");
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
        if (NextTick <= context.Now)
        {
            FailureReason = "it does not respond";
        }
    }

    private void OnNewLeader(NewLeader proposal)
    {
        history.AdoptReplay(proposal.Epoch);
        history.Commit(Math.Min(proposal.CommittedCount, history.Transactions.Count));
        _phase = Phase.Synchronized;
        Send(new NewLeaderAcknowledge());
    }

    private void OnProposal(Transaction transaction)
    {
        history.Append(transaction);
        context.Print($"FOLLOWER: Acknowledging transaction {transaction.Command}");
        Send(new TransactionAcknowledge(transaction));
    }

    /// <summary>
    /// Commits the next transaction. A commit for an earlier one is ignored, because this follower may have received
    /// commits from the previous leader that the new leader missed.
    /// </summary>
    private void OnCommit(Transaction transaction)
    {
        var next = history.CommittedCount;
        if (next < history.Transactions.Count && history.Transactions[next].Zxid == transaction.Zxid)
        {
            history.Commit(next + 1);
            context.Print($"SERVER: COMMITTING CHANGES {transaction.Zxid}: {transaction.Command}");
        }
    }

    private void Send(FollowerMessage message) => context.Send(leader, message);
}
