using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Core.Operations;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;

namespace Ordo.Chord.Core;

/// <summary>One Chord node as a pure state machine, without a clock, a thread or a socket.</summary>
/// <remarks>
/// The inputs are messages, timer ticks and client operations. The host makes one call at a time and empties the
/// <see cref="Outbox"/> after each. This class only dispatches; the algorithm is in <see cref="ChordProtocol"/>.
/// </remarks>
internal sealed class ChordNode
{
    /// <summary>How many stabilization rounds pass between two searches for lost parts of the ring.</summary>
    private const int RoundsPerMerge = 8;

    private readonly NodeContext _node;
    private readonly Questions _questions;
    private readonly RoutingTable _table;
    private readonly KeyRange _range;
    private readonly KeyStore _store;
    private readonly Membership _membership;
    private readonly ChordProtocol _protocol;
    private readonly Replication _replication;
    private readonly OwnedKeys _owned;
    private readonly OperationDesk _desk;
    private readonly Departure _departure;
    private Instant _nextStabilize = Instant.Forever;
    private Instant _nextFinger = Instant.Forever;
    private Instant _nextSync = Instant.Forever;
    private Instant _joinAgain = Instant.Forever;
    private NodeRef? _through;
    private Instant _lastCall = Instant.Forever;
    private Instant _deafUntil = Instant.Never;
    private int _seenRange;
    private int _seenNeighbours;
    private int _rounds;

    public ChordNode(ChordOptions options, NodeRef self, SeededRandom random)
    {
        _node = new NodeContext(options, self, random);
        _questions = new Questions(_node);
        _table = new RoutingTable(options, self);
        _range = new KeyRange(_node);
        _store = new KeyStore(options.TombstoneRetention);
        _membership = new Membership(_node, _table, _range);
        _protocol = new ChordProtocol(_node, _questions, _table, _membership, _range, _store);
        _protocol.OnJoinFailed = JoinFailed;
        _replication = new Replication(_node, _questions, _table, _membership, _protocol, _range, _store);
        _owned = new OwnedKeys(_node, _questions, _membership, _replication, _range, _store);
        _desk = new OperationDesk(_node, _table, _membership, _protocol, _range, _owned);
        _departure = new Departure(_node, _questions, _table, _membership, _protocol, _range, _store);
        _owned.OnMoved = _desk.Route;
        _owned.OnOutcome = _desk.Tell;
        _questions.OnSilence = _membership.OnUnresponsive;
        _questions.OnOutside = _membership.OnNotOnRing;
    }

    public NodeRef Self => _node.Self;

    public ChordOptions Options => _node.Options;

    /// <summary>The messages to send and the operations that have ended.</summary>
    public Outbox Outbox => _node.Outbox;

    public Standing Standing => _membership.Standing;

    public RoutingTable Table => _table;

    public KeyRange Range => _range;

    public KeyStore Store => _store;

    /// <summary>Why the last attempt to join failed, or null if none has.</summary>
    public string? JoinProblem { get; private set; }

    /// <summary>Why this node left without handing its keys over, or null if it did not.</summary>
    public string? LeaveProblem => _departure.Problem;

    /// <summary>When <see cref="Tick"/> must be called next.</summary>
    public Instant NextTick
    {
        get
        {
            var periodic = Instant.Min(_nextStabilize, Instant.Min(_nextFinger, _nextSync));
            var membership = Instant.Min(_joinAgain, _departure.NextDue);
            var timeouts = Instant.Min(_questions.NextDue, _desk.NextDue);
            return Instant.Min(periodic, Instant.Min(membership, timeouts));
        }
    }

    /// <summary>Starts a new ring that consists of this node.</summary>
    public void Create(Instant now)
    {
        _node.Now = now;
        _membership.Create();
        Begin();
        Settle();
    }

    /// <summary>Takes a position in a precomputed ring. Experiments use this to avoid thousands of joins.</summary>
    /// <param name="predecessor">The predecessor, or null if this node is alone.</param>
    public void Place(
        Instant now,
        NodeRef? predecessor,
        IReadOnlyList<NodeRef> successors,
        IReadOnlyList<NodeRef> fingers
    )
    {
        _node.Now = now;
        _membership.Place(predecessor, successors, fingers);
        Begin();
        Settle();
    }

    /// <summary>Joins the ring that another node belongs to, and retries until that succeeds.</summary>
    public void Join(Instant now, NodeRef through)
    {
        _node.Now = now;
        _through = through;
        _protocol.Join(through);
        Settle();
    }

    /// <summary>Applies the registry's table. The first call makes this node a member of the ring.</summary>
    /// <param name="predecessor">The predecessor, or null if this node is alone.</param>
    /// <param name="all">All other nodes, in any order.</param>
    /// <param name="classic">The addresses that speak only the classic protocol.</param>
    /// <param name="silent">Further registered nodes that have never responded.</param>
    public void Install(
        Instant now,
        NodeRef? predecessor,
        IReadOnlyList<NodeRef> all,
        IReadOnlySet<string> classic,
        IReadOnlyCollection<NodeRef> silent
    )
    {
        _node.Now = now;
        _membership.Classic.Clear();
        _membership.Classic.UnionWith(classic);
        var isFirst = _membership.Standing == Standing.Outside;
        if (isFirst)
        {
            // Counting this as a message keeps the node from taking over the ring before the others can respond.
            _membership.Standing = Standing.Member;
            _membership.OnMessageReceived();
            Begin();
        }

        var hadNoSuccessor = _table.Successors.Count == 0;
        _membership.Install(predecessor, all, silent);
        if (hadNoSuccessor)
        {
            _protocol.Notify();
        }

        Settle();
    }

    /// <summary>Stores entries that a classic node handed over.</summary>
    public void Take(Instant now, IReadOnlyList<Entry> entries)
    {
        _node.Now = now;
        foreach (var entry in entries)
        {
            _store.Merge(entry, now);
        }

        Settle();
    }

    /// <summary>Deletes an entry that was handed over to a classic node.</summary>
    public void Drop(Entry entry) => _store.Drop(entry);

    /// <summary>Starts a client's operation.</summary>
    /// <returns>The number that its outcome will have in the outbox.</returns>
    public ulong Submit(Instant now, OperationKind kind, string key, string? text = null)
    {
        _node.Now = now;
        var number = _desk.Submit(kind, key, text);
        Settle();
        return number;
    }

    /// <summary>Finds the owner of an ID with an iterative lookup, and reports the path.</summary>
    public void FindSuccessor(Instant now, RingId id, Action<LookupResult> then)
    {
        _node.Now = now;
        _protocol.FindSuccessor(id, then);
        Settle();
    }

    /// <summary>
    /// Starts to leave the ring. Once the node is <see cref="Standing.Gone"/>, <see cref="LeaveProblem"/> reports
    /// whether its keys were handed over.
    /// </summary>
    public void Leave(Instant now)
    {
        _node.Now = now;
        _departure.Leave();
        Settle();
    }

    /// <summary>Reports that the connection to an address broke or was refused.</summary>
    public void Lose(Instant now, string address)
    {
        _node.Now = now;
        _questions.Lose(address);
        if (_membership.OnConnectionLost(address))
        {
            _protocol.Stabilize();
        }

        Settle();
    }

    public void Tick(Instant now)
    {
        Wake(now);
        _questions.Tick();
        _desk.Tick();
        _desk.TryParked();
        _owned.Tick();
        if (_joinAgain <= now)
        {
            _joinAgain = Instant.Forever;
            if (_membership.Standing == Standing.Joining)
            {
                _protocol.Join(_through!);
            }
        }

        if (_nextStabilize <= now)
        {
            _nextStabilize = now + Around(Options.StabilizeInterval);
            _membership.CountRound();
            _protocol.CheckPredecessor();
            _protocol.Stabilize();
            if (++_rounds % RoundsPerMerge == 0)
            {
                _protocol.MergeRings();
            }
        }

        if (_nextFinger <= now)
        {
            _nextFinger = now + Around(Options.FingerInterval);
            _protocol.FixFingers();
        }

        if (_nextSync <= now)
        {
            _nextSync = now + Around(Options.SyncInterval);
            if (_membership.IsOnRing && !_membership.IsHandingOver)
            {
                _replication.Compare();
                _replication.MoveStrays();
            }
        }

        Settle();
    }

    public void Receive(Instant now, NodeRef from, RingMessage message)
    {
        Wake(now);
        _membership.OnMessageReceived();
        switch (message)
        {
            case Reply reply:
                _questions.Answer(from, reply);
                break;
            case Outcome outcome:
                _desk.End(outcome);
                break;
            case Question question when !_membership.IsOnRing:
                _node.Send(from, new NotOnRing(question.Number));
                break;
            case Question question:
                Answer(from, question);
                break;
            case Operation operation when _membership.IsOnRing && now > _deafUntil:
                _desk.Route(operation);
                break;
            case LookBehind when _membership.IsOnRing && !Options.TableIsGiven:
                _protocol.Stabilize();
                break;
        }

        Settle();
    }

    /// <summary>
    /// Advances the time. After a pause, the node briefly ignores forwarded operations. They may have been queued
    /// for so long that their origin has retried and completed them elsewhere.
    /// </summary>
    private void Wake(Instant now)
    {
        _node.Now = now;
        if (now - _lastCall > Options.RetryInterval)
        {
            _deafUntil = now + Options.RetryInterval;
        }

        _lastCall = now;
        ForgetIfTooLongAway();
    }

    private void Answer(NodeRef from, Question question)
    {
        switch (question)
        {
            case Ping ping:
                _node.Send(from, new Pong(ping.Number));
                break;
            case AskStep step:
                _node.Send(from, _protocol.LookupStep(step.Target) with { Number = step.Number });
                break;
            case AskNeighbours ask:
                _node.Send(from, _membership.Describe(ask.Number));
                break;
            case Notify notify:
                _departure.TrackJoin(from, notify.IsJoining);
                _protocol.Rectify(from, notify);
                break;
            case Leaving leaving:
                _departure.OnLeaving(from, leaving);
                break;
            case Hold hold:
                _replication.Take(from, hold);
                break;
            case Fetch fetch:
                _replication.Give(from, fetch);
                break;
            case FetchRange when _membership.IsHandingOver:
                // The joining node tries again at the node that takes over this range.
                _node.Send(from, new NotOnRing(question.Number));
                break;
            case FetchRange fetch:
                _departure.TrackJoin(from, isInProgress: true);
                _replication.Give(from, fetch);
                break;
            case Compare compare:
                _replication.Answer(from, compare);
                break;
        }
    }

    private void JoinFailed(string problem)
    {
        JoinProblem = problem;
        _joinAgain = _node.Now + Options.StabilizeInterval;
    }

    private void Begin()
    {
        JoinProblem = null;
        _nextStabilize = _node.Now + Around(Options.StabilizeInterval);
        _nextFinger = Options.TableIsGiven ? Instant.Forever : _node.Now + Around(Options.FingerInterval);
        _nextSync = _node.Now;
    }

    /// <summary>Runs after every input, and reacts to changes of the range and the neighbors.</summary>
    private void Settle()
    {
        if (_membership.Standing == Standing.Member && _nextStabilize == Instant.Forever)
        {
            Begin();
        }

        if (_replication.HasTakenStrays)
        {
            _replication.HasTakenStrays = false;
            _nextSync = _nextSync == Instant.Forever ? Instant.Forever : _node.Now;
        }

        if (_seenRange != _range.Changes || _seenNeighbours != _membership.Changes)
        {
            _seenRange = _range.Changes;
            _seenNeighbours = _membership.Changes;
            _nextSync = _nextSync == Instant.Forever ? Instant.Forever : _node.Now;
            _desk.TryParked();
        }

        _protocol.FinishJoinIfSettled();
        _owned.GoOn();
        _departure.Continue(_owned.IsWriting);
    }

    /// <summary>
    /// Clears the store after a very long time without a lease. The other nodes may have removed keys and discarded
    /// the tombstones since then, so these entries could bring removed keys back.
    /// </summary>
    private void ForgetIfTooLongAway()
    {
        if (
            _range.LeaseUntil != Instant.Forever
            && _range.LeaseUntil > Instant.Never
            && _range.LeaseUntil + Options.MaxUnheard < _node.Now
        )
        {
            _store.Clear();
        }
    }

    /// <summary>Adds jitter to an interval, so that nodes that started together do not stay in step.</summary>
    private TimeSpan Around(TimeSpan span) => _node.Random.Between(span * 0.5, span * 1.5);
}
