using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Operations;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>One Chord node as a pure state machine, without a clock, a thread or a socket.</summary>
/// <remarks>
/// The inputs are messages, timer ticks and client operations. The host makes one call at a time and empties the
/// <see cref="Outbox"/> after each. This class only dispatches the inputs. The algorithm is in
/// <see cref="ChordProtocol"/>.
/// </remarks>
internal sealed class ChordNode
{
    /// <summary>
    /// How many stabilization rounds pass between attempts to reconnect to nodes that became unreachable.
    /// </summary>
    private const int StabilizeRoundsPerRingMerge = 8;

    private readonly NodeContext _context;
    private readonly RequestTracker _requestTracker;
    private readonly RoutingTable _routingTable;
    private readonly OwnedKeyRange _ownedRange;
    private readonly KeyStore _store;
    private readonly Membership _membership;
    private readonly ChordProtocol _protocol;
    private readonly Replicator _replicator;
    private readonly OperationExecutor _operationExecutor;
    private readonly OperationRouter _operationRouter;
    private readonly LeaveProtocol _leaveProtocol;
    private Instant _nextStabilizeAt = Instant.DistantFuture;
    private Instant _nextFixFingersAt = Instant.DistantFuture;
    private Instant _nextReplicaSyncAt = Instant.DistantFuture;
    private Instant _joinRetryAt = Instant.DistantFuture;
    private NodeRef? _seedNode;
    private Instant _lastInputAt = Instant.DistantFuture;
    private Instant _ignoreForwardedOperationsUntil = Instant.DistantPast;
    private int _lastSeenOwnedRangeVersion;
    private int _lastSeenSuccessorListVersion;
    private int _stabilizeRoundCount;

    public ChordNode(ChordOptions options, NodeRef self, SeededRandom random)
    {
        _context = new NodeContext(options, self, random);
        _requestTracker = new RequestTracker(_context);
        _routingTable = new RoutingTable(options, self);
        _ownedRange = new OwnedKeyRange(_context);
        _store = new KeyStore(options.TombstoneRetention);
        _membership = new Membership(_context, _routingTable, _ownedRange);
        _protocol = new ChordProtocol(_context, _requestTracker, _routingTable, _membership, _ownedRange, _store);
        _protocol.OnJoinFailed = OnJoinFailed;
        _replicator = new Replicator(
            _context,
            _requestTracker,
            _routingTable,
            _membership,
            _protocol,
            _ownedRange,
            _store
        );
        _operationExecutor = new OperationExecutor(
            _context,
            _requestTracker,
            _membership,
            _replicator,
            _ownedRange,
            _store
        );
        _operationRouter = new OperationRouter(
            _context,
            _routingTable,
            _membership,
            _protocol,
            _ownedRange,
            _operationExecutor
        );
        _leaveProtocol = new LeaveProtocol(
            _context,
            _requestTracker,
            _routingTable,
            _membership,
            _protocol,
            _ownedRange,
            _store
        );
        _operationExecutor.OnReroute = _operationRouter.Route;
        _operationExecutor.OnOperationOutcome = _operationRouter.SendOutcome;
        _requestTracker.OnPeerUnresponsive = _membership.OnPeerUnresponsive;
        _requestTracker.OnPeerNotOnRing = _membership.OnPeerNotOnRing;
    }

    public NodeRef Self => _context.Self;

    public ChordOptions Options => _context.Options;

    /// <summary>
    /// The node's output: messages that the host must send, and the outcomes of finished client operations.
    /// </summary>
    public Outbox Outbox => _context.Outbox;

    public NodeState State => _membership.State;

    public RoutingTable RoutingTable => _routingTable;

    public OwnedKeyRange OwnedRange => _ownedRange;

    public KeyStore Store => _store;

    /// <summary>Why the last attempt to join the ring failed, or null if no attempt has failed.</summary>
    public string? JoinError { get; private set; }

    /// <summary>
    /// The reason why this node left without handing its keys over, or null if no handover has failed.
    /// </summary>
    public string? LeaveError => _leaveProtocol.HandoverError;

    /// <summary>The time at which the host must next call <see cref="Tick"/>.</summary>
    public Instant NextTickAt
    {
        get
        {
            var periodic = Instant.Min(_nextStabilizeAt, Instant.Min(_nextFixFingersAt, _nextReplicaSyncAt));
            var membership = Instant.Min(_joinRetryAt, _leaveProtocol.NextDeadline);
            var timeouts = Instant.Min(_requestTracker.NextDeadline, _operationRouter.NextDeadline);
            return Instant.Min(periodic, Instant.Min(membership, timeouts));
        }
    }

    /// <summary>Starts a new ring that consists of this node.</summary>
    public void CreateRing(Instant now)
    {
        _context.Now = now;
        _membership.CreateRing();
        StartTimers();
        EndStep();
    }

    /// <summary>
    /// Makes this node a member of a ring whose routing tables the caller has computed in advance. Experiments use this
    /// method to avoid simulating thousands of joins.
    /// </summary>
    /// <param name="predecessor">The predecessor, or null if this node is alone.</param>
    public void StartInPrecomputedRing(
        Instant now,
        NodeRef? predecessor,
        IReadOnlyList<NodeRef> successors,
        IReadOnlyList<NodeRef> fingers
    )
    {
        _context.Now = now;
        _membership.StartInPrecomputedRing(predecessor, successors, fingers);
        StartTimers();
        EndStep();
    }

    /// <summary>Joins the ring that another node belongs to, and retries until that succeeds.</summary>
    public void Join(Instant now, NodeRef seed)
    {
        _context.Now = now;
        _seedNode = seed;
        _protocol.Join(seed);
        EndStep();
    }

    /// <summary>
    /// Updates the routing table from the node list that the registry sent. The first call makes this node a member of
    /// the ring.
    /// </summary>
    /// <param name="predecessor">The predecessor, or null if this node is alone.</param>
    /// <param name="others">All other nodes, in any order.</param>
    public void ApplyRegistryTable(Instant now, NodeRef? predecessor, IReadOnlyList<NodeRef> others)
    {
        _context.Now = now;
        var isFirst = _membership.State == NodeState.NotJoined;
        if (isFirst)
        {
            // A node that has received no message for a while may conclude that it is alone and take over the whole
            // ring. Count the registry's first node list as a received message, so that the other nodes have time to
            // respond.
            _membership.State = NodeState.Member;
            _membership.OnMessageReceived();
            StartTimers();
        }

        var hadNoSuccessor = _routingTable.Successors.Count == 0;
        _membership.ApplyRegistryTable(predecessor, others);
        if (hadNoSuccessor)
        {
            _protocol.Notify();
        }

        EndStep();
    }

    /// <summary>Stores the entries that this process held before the registry assigned it a new ID.</summary>
    public void ImportEntries(Instant now, IReadOnlyList<StoreEntry> entries)
    {
        _context.Now = now;
        foreach (var entry in entries)
        {
            _store.MergeEntry(entry, now);
        }

        EndStep();
    }

    /// <summary>Starts a client's operation.</summary>
    /// <returns>A request ID. The operation's outcome later appears in the outbox with this ID.</returns>
    public ulong SubmitOperation(Instant now, OperationKind kind, string key, string? text = null)
    {
        _context.Now = now;
        var requestId = _operationRouter.Submit(kind, key, text);
        EndStep();
        return requestId;
    }

    /// <summary>Finds the owner of an ID with an iterative lookup, and reports the path.</summary>
    public void FindSuccessor(Instant now, RingId id, Action<LookupResult> callback)
    {
        _context.Now = now;
        _protocol.FindSuccessor(id, callback);
        EndStep();
    }

    /// <summary>
    /// Starts to leave the ring. Once the node is <see cref="NodeState.Left"/>, <see cref="LeaveError"/> reports
    /// whether its keys were handed over.
    /// </summary>
    public void Leave(Instant now)
    {
        _context.Now = now;
        _leaveProtocol.Leave();
        EndStep();
    }

    /// <summary>Reports that the connection to an address broke or was refused.</summary>
    public void OnConnectionLost(Instant now, string address)
    {
        _context.Now = now;
        _requestTracker.OnConnectionLost(address);
        if (_membership.OnConnectionLost(address))
        {
            _protocol.Stabilize();
        }

        EndStep();
    }

    public void Tick(Instant now)
    {
        AdvanceTimeAndHandleLongPause(now);
        _requestTracker.Tick();
        _operationRouter.Tick();
        _operationRouter.RetryDeferredOperations();
        _operationExecutor.ExpireCachedOutcomes();
        if (_joinRetryAt <= now)
        {
            _joinRetryAt = Instant.DistantFuture;
            if (_membership.State == NodeState.Joining)
            {
                _protocol.Join(_seedNode!);
            }
        }

        if (_nextStabilizeAt <= now)
        {
            _nextStabilizeAt = now + AddJitter(Options.StabilizeInterval);
            _membership.OnStabilizeRound();
            _protocol.CheckPredecessor();
            _protocol.Stabilize();
            if (++_stabilizeRoundCount % StabilizeRoundsPerRingMerge == 0)
            {
                _protocol.MergeRings();
            }
        }

        if (_nextFixFingersAt <= now)
        {
            _nextFixFingersAt = now + AddJitter(Options.FixFingersInterval);
            _protocol.FixFingers();
        }

        if (_nextReplicaSyncAt <= now)
        {
            _nextReplicaSyncAt = now + AddJitter(Options.ReplicaSyncInterval);
            if (_membership.IsOnRing && !_membership.IsHandingOver)
            {
                _replicator.SyncOwnedRangeWithPeers();
                _replicator.MoveStrayEntriesToOwners();
            }
        }

        EndStep();
    }

    public void Receive(Instant now, NodeRef from, RingMessage message)
    {
        AdvanceTimeAndHandleLongPause(now);
        _membership.OnMessageReceived();
        switch (message)
        {
            case RingResponse response:
                _requestTracker.HandleResponse(from, response);
                break;
            case OperationOutcome outcome:
                _operationRouter.CompleteOperation(outcome);
                break;
            case RingRequest request when !_membership.IsOnRing:
                _context.Send(from, new NotOnRingResponse(request.RequestId));
                break;
            case RingRequest request:
                HandleRequest(from, request);
                break;
            case Operation operation when _membership.IsOnRing && now > _ignoreForwardedOperationsUntil:
                _operationRouter.Route(operation);
                break;
            case SuccessorChangedMessage when _membership.IsOnRing && !Options.UsesRegistry:
                _protocol.Stabilize();
                break;
        }

        EndStep();
    }

    /// <summary>
    /// Advances the node's time and detects whether the process was paused. After a pause, the node briefly ignores
    /// operations that other nodes forward. Those operations may have been queued during the whole pause. In the
    /// meantime, they may have been retried and completed on another node.
    /// </summary>
    private void AdvanceTimeAndHandleLongPause(Instant now)
    {
        _context.Now = now;
        if (now - _lastInputAt > Options.OperationRetryInterval)
        {
            _ignoreForwardedOperationsUntil = now + Options.OperationRetryInterval;
        }

        _lastInputAt = now;
        ClearStoreIfStale();
    }

    private void HandleRequest(NodeRef from, RingRequest request)
    {
        switch (request)
        {
            case Ping ping:
                _context.Send(from, new Pong(ping.RequestId));
                break;
            case LookupStepRequest step:
                _context.Send(
                    from,
                    _protocol.CreateLookupStepResponse(step.TargetId) with
                    {
                        RequestId = step.RequestId,
                    }
                );
                break;
            case NeighborsRequest neighborsRequest:
                _context.Send(from, _membership.CreateNeighborsResponse(neighborsRequest.RequestId));
                break;
            case NotifyRequest notify:
                _leaveProtocol.RecordPeerJoinStatus(from, notify.IsJoining);
                _protocol.Rectify(from, notify);
                break;
            case LeaveRequest leaving:
                _leaveProtocol.HandleLeaveRequest(from, leaving);
                break;
            case StoreEntriesRequest store:
                _replicator.HandleStoreRequest(from, store);
                break;
            case FetchEntriesRequest fetch:
                _replicator.HandleFetchRequest(from, fetch);
                break;
            case FetchRangeRequest when _membership.IsHandingOver:
                // This node is leaving the ring and handing its keys to its successor, so it rejects the request. The
                // sender is a joining node, and will retry at the new owner of the keys.
                _context.Send(from, new NotOnRingResponse(request.RequestId));
                break;
            case FetchRangeRequest fetch:
                _leaveProtocol.RecordPeerJoinStatus(from, isInProgress: true);
                _replicator.HandleFetchRangeRequest(from, fetch);
                break;
            case CompareDigestsRequest compare:
                _replicator.HandleCompareRequest(from, compare);
                break;
        }
    }

    private void OnJoinFailed(string error)
    {
        JoinError = error;
        _joinRetryAt = _context.Now + Options.StabilizeInterval;
    }

    private void StartTimers()
    {
        JoinError = null;
        _nextStabilizeAt = _context.Now + AddJitter(Options.StabilizeInterval);
        _nextFixFingersAt = Options.UsesRegistry
            ? Instant.DistantFuture
            : _context.Now + AddJitter(Options.FixFingersInterval);
        _nextReplicaSyncAt = _context.Now;
    }

    /// <summary>
    /// Runs after every input. Starts any work that has become necessary or possible, for example because this node's
    /// key range or successor list changed.
    /// </summary>
    private void EndStep()
    {
        if (_membership.State == NodeState.Member && _nextStabilizeAt == Instant.DistantFuture)
        {
            StartTimers();
        }

        if (_replicator.HasUnreplicatedEntries)
        {
            _replicator.HasUnreplicatedEntries = false;
            _nextReplicaSyncAt = _nextReplicaSyncAt == Instant.DistantFuture ? Instant.DistantFuture : _context.Now;
        }

        if (
            _lastSeenOwnedRangeVersion != _ownedRange.Version
            || _lastSeenSuccessorListVersion != _membership.SuccessorListVersion
        )
        {
            _lastSeenOwnedRangeVersion = _ownedRange.Version;
            _lastSeenSuccessorListVersion = _membership.SuccessorListVersion;
            _nextReplicaSyncAt = _nextReplicaSyncAt == Instant.DistantFuture ? Instant.DistantFuture : _context.Now;
            _operationRouter.RetryDeferredOperations();
        }

        _protocol.FinishJoinIfSynced();
        _operationExecutor.RunReadyOperations();
        _leaveProtocol.Advance(_operationExecutor.HasWritesInFlight);
    }

    /// <summary>
    /// Clears the store if this node lost the right to serve its keys more than
    /// <see cref="ChordOptions.MaxStoreStaleness"/> ago. Meanwhile, other nodes may have removed keys and discarded the
    /// tombstones. This node's old entries could bring those keys back.
    /// </summary>
    private void ClearStoreIfStale()
    {
        if (
            _ownedRange.LeaseExpiresAt != Instant.DistantFuture
            && _ownedRange.LeaseExpiresAt > Instant.DistantPast
            && _ownedRange.LeaseExpiresAt + Options.MaxStoreStaleness < _context.Now
        )
        {
            _store.Clear();
        }
    }

    /// <summary>
    /// Adds jitter to an interval, so that nodes that started together do not fire their timers simultaneously.
    /// </summary>
    private TimeSpan AddJitter(TimeSpan interval) => _context.Random.NextInRange(interval * 0.5, interval * 1.5);
}
