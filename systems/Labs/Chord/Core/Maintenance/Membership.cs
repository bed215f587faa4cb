using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core.Maintenance;

/// <summary>The stages of a node's life.</summary>
internal enum NodeState
{
    /// <summary>The node has not started to join a ring.</summary>
    NotJoined,

    /// <summary>The node is looking for its successor or copying the keys of its future range.</summary>
    Joining,

    /// <summary>The node is part of the ring.</summary>
    Member,

    /// <summary>The node accepts no more writes and is handing its keys over.</summary>
    Leaving,

    /// <summary>The node has left the ring.</summary>
    Left,
}

/// <summary>A node's position in the ring: its neighbors, its range, and the lease of its predecessor.</summary>
/// <remarks>
/// This class keeps the routing table and the key range consistent with each other. It sends no messages.
/// <see cref="ChordProtocol"/> and <see cref="LeaveProtocol"/> decide what changes.
/// </remarks>
internal sealed class Membership(NodeContext context, RoutingTable table, OwnedKeyRange range)
{
    /// <summary>
    /// A node needs a lease from its successor to serve keys. When a node's own lease expires, the node stops renewing
    /// its predecessor's lease for at most this many stabilization rounds. Without the limit, a ring could never
    /// recover after all its leases expired, because no node would grant the first new one.
    /// </summary>
    private const int MaxStabilizeRoundsWithoutLease = 4;

    private const int MaxReconnectAddresses = 16;

    /// <summary>The nodes in the registry's latest table.</summary>
    private readonly HashSet<NodeRef> _nodesInRegistryTable = [];

    /// <summary>Nodes that have just failed or left, which the registry may still list.</summary>
    private readonly HashSet<NodeRef> _recentlyRemovedNodes = [];

    private Instant _recentlyRemovedNodesExpireAt = Instant.DistantPast;
    private Instant _predecessorLeaseStart = Instant.DistantPast;
    private Instant _lastMessageReceivedAt = Instant.DistantPast;
    private int _stabilizeRoundsWithoutLease;

    public NodeState State { get; set; } = NodeState.NotJoined;

    public bool IsOnRing => State is NodeState.Member or NodeState.Leaving;

    /// <summary>
    /// Whether this node has been admitted to the ring by its successor or by the registry. Also true if this node is
    /// the only node.
    /// </summary>
    public bool IsAcceptedBySuccessor { get; set; }

    /// <summary>Whether this node has entered the ring, but may still lack keys that its successor wrote.</summary>
    public bool IsCatchingUpAfterJoin { get; set; }

    /// <summary>Increases whenever the successor list changes.</summary>
    public int SuccessorListVersion { get; private set; }

    /// <summary>
    /// The addresses that this node tries in order to reconnect to other nodes, for example after a network partition.
    /// </summary>
    public RecentAddresses ReconnectAddresses { get; } = new(MaxReconnectAddresses);

    /// <summary>
    /// Whether this node has offered its range to a successor, which may already be serving that range.
    /// </summary>
    public bool IsHandingOver { get; set; }

    /// <summary>The node that has accepted this node's range, or null.</summary>
    public NodeRef? HandoverTarget { get; private set; }

    /// <summary>Whether this node may serve reads in its range.</summary>
    public bool CanServeReads => IsOnRing && range.HasLease && !IsHandingOver;

    /// <summary>Whether this node may serve writes in its range.</summary>
    public bool CanServeWrites => CanServeReads && State == NodeState.Member;

    /// <summary>Starts a new ring that consists of this node.</summary>
    public void CreateRing()
    {
        State = NodeState.Member;
        IsAcceptedBySuccessor = true;
        range.OwnWholeRing();
        SuccessorListVersion++;
    }

    /// <summary>Makes this node a member of a ring whose routing tables were computed in advance.</summary>
    public void StartInPrecomputedRing(
        NodeRef? predecessor,
        IReadOnlyList<NodeRef> successors,
        IReadOnlyList<NodeRef> fingers
    )
    {
        CreateRing();
        if (predecessor is null)
        {
            return;
        }

        SetPredecessor(predecessor);
        SetSuccessors(null, successors);
        for (var i = 0; i < fingers.Count; i++)
        {
            table.SetFinger(i, fingers[i]);
        }
    }

    /// <summary>
    /// Sets this node's neighbors and key range at the end of a join. The successor has not yet accepted this node as
    /// its predecessor.
    /// </summary>
    /// <param name="neighbors">
    /// The successor's neighbors and key range. This node takes over the first part of that range, up to this node's
    /// own ID.
    /// </param>
    public void EnterRing(NodeRef successor, NeighborsResponse neighbors)
    {
        State = IsOnRing ? State : NodeState.Member;
        IsAcceptedBySuccessor = false;
        IsCatchingUpAfterJoin = true;
        table.Predecessor = neighbors.Predecessor == context.Self ? null : neighbors.Predecessor;
        RenewPredecessorLease();
        SetSuccessors(successor, neighbors.Successors);
        range.StopOwningWholeRing();
        range.MoveStart(neighbors.RangeStart);

        // An unreachable node may still own the first IDs of the successor's range. Such IDs are called unconfirmed.
        // This node or the successor must keep some IDs unconfirmed, so that the unreachable node is not forgotten. If
        // this node joins after the unconfirmed IDs, it inherits all of them. If it joins among them, the successor
        // keeps some, so this node can treat its own range as confirmed.
        var isInConfirmedPart = context.Self.Id.IsInRange(neighbors.ConfirmedStart, successor.Id);
        range.ConfirmedRange.ResetStart(isInConfirmedPart ? neighbors.ConfirmedStart : neighbors.RangeStart);
    }

    /// <summary>Creates a response that lists this node's predecessor, key range and successors.</summary>
    public NeighborsResponse CreateNeighborsResponse(ulong requestId) =>
        new(requestId, table.Predecessor, range.Start, range.ConfirmedRange.Start, [.. table.Successors]);

    /// <summary>Takes the neighbors and fingers from the registry's table.</summary>
    /// <param name="predecessor">The predecessor according to the registry, or null if this node is alone.</param>
    /// <param name="others">The other nodes, in any order.</param>
    public void ApplyRegistryTable(NodeRef? predecessor, IReadOnlyList<NodeRef> others)
    {
        IsAcceptedBySuccessor = true;
        if (_recentlyRemovedNodesExpireAt < context.Now)
        {
            _recentlyRemovedNodes.Clear();
        }

        _nodesInRegistryTable.Clear();
        _nodesInRegistryTable.UnionWith(others);

        var live = SortClockwise(others);
        live.RemoveAll(_recentlyRemovedNodes.Contains);
        SetSuccessors(null, live);
        for (var i = 0; i < table.Fingers.Count; i++)
        {
            var start = context.Options.IdSpace.GetFingerStart(context.Self.Id, i);
            table.SetFinger(i, live.Find(other => start.IsInRange(context.Self.Id, other.Id)) ?? context.Self);
        }

        if (predecessor is not null && predecessor != context.Self && !_recentlyRemovedNodes.Contains(predecessor))
        {
            // The registry knows every node, so no node lies between the predecessor and this node.
            SetPredecessor(predecessor);
            range.ConfirmedRange.ResetStart(predecessor.Id);
            UsePredecessorIfNoSuccessor();
        }
        else if (live.Count > 0)
        {
            SetPredecessor(live[^1]);
        }
        else
        {
            table.Predecessor = null;
            OwnRingIfAlone();
        }
    }

    /// <summary>Sets the predecessor. This node's range then starts at the predecessor's ID.</summary>
    public void SetPredecessor(NodeRef predecessor)
    {
        if (table.Predecessor != predecessor)
        {
            table.Predecessor = predecessor;
            RenewPredecessorLease();
            range.StopOwningWholeRing();
            range.MoveStart(predecessor.Id);
        }
    }

    public void SetSuccessors(NodeRef? first, IReadOnlyList<NodeRef> following)
    {
        if (table.SetSuccessors(first, following))
        {
            SuccessorListVersion++;
        }
    }

    /// <summary>
    /// Uses the predecessor as the successor if no other is known. That is correct in a ring of two nodes. In a larger
    /// ring, stabilization walks backward from there to the real successor.
    /// </summary>
    /// <returns>Whether the successor changed.</returns>
    public bool UsePredecessorIfNoSuccessor()
    {
        if (table.Successors.Count > 0 || table.Predecessor is not { } predecessor)
        {
            return false;
        }

        SetSuccessors(predecessor, []);
        return true;
    }

    /// <summary>
    /// Counts how many consecutive stabilization rounds this node has had no lease. Also marks this node's range as
    /// having no other owner, once the range has been stable for a minute.
    /// </summary>
    public void OnStabilizeRound()
    {
        _stabilizeRoundsWithoutLease = range.HasLease ? 0 : _stabilizeRoundsWithoutLease + 1;

        // After a while, a node normally assumes that unreachable nodes in its range have failed. A leaving node must
        // not make that assumption, because it could conclude that it is the last node and exit without handing over
        // its keys.
        if (State == NodeState.Member)
        {
            range.ConfirmedRange.ConfirmFullRangeIfStable();
        }
    }

    public void OnMessageReceived() => _lastMessageReceivedAt = context.Now;

    /// <summary>
    /// Returns whether this node may accept the candidate as its predecessor and grant it a lease. The lease permits
    /// the candidate to serve the keys just before this node's range.
    /// </summary>
    public bool CanGrantLeaseTo(NodeRef candidate)
    {
        // If this node's own lease has expired, the successor may have taken over this node's range. The successor may
        // then already be granting leases to this node's predecessor.
        var mayBeReplaced =
            !context.Options.UsesRegistry
            && !range.HasLease
            && _stabilizeRoundsWithoutLease < MaxStabilizeRoundsWithoutLease;
        if (!IsAcceptedBySuccessor || mayBeReplaced)
        {
            return false;
        }

        // Accepting a new predecessor changes this node's range. That is unsafe once this node has offered the range to
        // its successor. It is also unsafe while this node may be missing recent writes, because the new predecessor
        // would rely on this node to supply those writes.
        var mayLackWrites = range.Owns(candidate.Id) && !range.IsFullySynced;
        return candidate == table.Predecessor || (!IsHandingOver && !mayLackWrites);
    }

    public void RenewPredecessorLease() => _predecessorLeaseStart = context.Now;

    /// <summary>Whether a node is the predecessor and may still rely on a lease from this node.</summary>
    public bool PeerMayHoldLease(NodeRef other) =>
        table.Predecessor == other && context.Now <= _predecessorLeaseStart + context.Options.LeaseDuration;

    /// <summary>
    /// Handles a peer's report that it is not in a ring. If the peer is the predecessor, its lease ends at once.
    /// </summary>
    public void OnPeerNotOnRing(NodeRef other)
    {
        if (table.Predecessor == other)
        {
            _predecessorLeaseStart = Instant.DistantPast;
        }
    }

    /// <summary>
    /// Removes a node that did not respond. If the node is in fact alive, stabilization adds it again.
    /// </summary>
    /// <remarks>A predecessor stays the predecessor until its lease has expired.</remarks>
    public void OnPeerUnresponsive(NodeRef other)
    {
        var mayHoldLease = PeerMayHoldLease(other);
        if (other == table.Successor)
        {
            range.ExpireLeaseIfNotFullySynced();
        }

        if (!table.RemoveNode(other))
        {
            return;
        }

        if (mayHoldLease)
        {
            table.Predecessor = other;
        }

        SuccessorListVersion++;
        ReconnectAddresses.Add(other.Address);
        MarkRecentlyRemoved(other);
        OwnRingIfAlone();
    }

    /// <summary>
    /// Removes all nodes at an address from the routing table after the connection to that address broke. Does not wait
    /// for the predecessor's lease to expire.
    /// </summary>
    /// <returns>Whether any node was removed.</returns>
    public bool OnConnectionLost(string address)
    {
        var lost = new List<NodeRef>(table.GetKnownNodes());
        lost.RemoveAll(known => known.Address != address);
        if (table.Predecessor is { } predecessor && predecessor.Address == address)
        {
            _predecessorLeaseStart = Instant.DistantPast;
            lost.Add(predecessor);
        }

        lost.ForEach(OnPeerUnresponsive);
        return lost.Count > 0;
    }

    /// <summary>Extends this node's range over the range of a leaving node, if the two are adjacent.</summary>
    public void TakeOverRange(NodeRef leavingNode, LeaveRequest request)
    {
        var isAdjacent = table.Predecessor is { } predecessor
            ? predecessor == leavingNode
            : !range.Owns(leavingNode.Id);
        if (isAdjacent)
        {
            // The leaving node may have granted a lease to its own predecessor. Treat that lease as just renewed, so
            // that this node does not take over keys that the predecessor is still serving.
            var isOnlyOtherNode = request.Predecessor == context.Self;
            table.Predecessor = isOnlyOtherNode ? null : request.Predecessor;
            RenewPredecessorLease();
            range.MoveStart(isOnlyOtherNode ? context.Self.Id : request.RangeStart);
        }

        // Record the handover even if the code above did not extend the range. This node may have presumed the leaving
        // node dead and taken over its IDs earlier. The handover now proves that those IDs have no other owner.
        range.ConfirmedRange.OnRangeReceivedFromLeavingNode(leavingNode.Id, request.ConfirmedStart);
    }

    /// <summary>
    /// Removes a departed node from the routing table, and merges that node's successors into the successor list.
    /// </summary>
    public void OnPeerLeft(NodeRef leavingNode, IReadOnlyList<NodeRef> leavingNodeSuccessors)
    {
        table.RemoveNode(leavingNode);
        table.SetSuccessors(null, SortClockwise([.. table.Successors, .. leavingNodeSuccessors]));
        SuccessorListVersion++;
        _nodesInRegistryTable.Remove(leavingNode);
        MarkRecentlyRemoved(leavingNode);
        OwnRingIfAlone();
    }

    /// <summary>
    /// Records which node has taken over this node's range. This node then forwards operations to the new owner.
    /// </summary>
    public void SetHandoverTarget(NodeRef handoverTarget)
    {
        HandoverTarget = handoverTarget;
        SuccessorListVersion++;
    }

    /// <summary>Takes over the whole ring if no other node is known any more.</summary>
    public void OwnRingIfAlone()
    {
        // If the registry lists other nodes and messages arrived recently, this node is probably only cut off from
        // those nodes. It must not take over their keys yet.
        var othersMayBeAlive =
            _nodesInRegistryTable.Count > 0
            && context.Now <= _lastMessageReceivedAt + (context.Options.OperationTimeout * 2);
        if (!IsOnRing || !table.IsAlone || table.GetKnownNodes().Count > 0 || othersMayBeAlive)
        {
            return;
        }

        if (State == NodeState.Leaving && !range.ConfirmedRange.IsWholeRing)
        {
            // Other nodes may still exist, so a leaving node does not take over the ring. It keeps looking for a node
            // that takes its keys.
            return;
        }

        IsAcceptedBySuccessor = true;
        range.OwnWholeRing();
    }

    private void MarkRecentlyRemoved(NodeRef removed)
    {
        if (context.Options.UsesRegistry)
        {
            _recentlyRemovedNodes.Add(removed);
            _recentlyRemovedNodesExpireAt = context.Now + (context.Options.StabilizeInterval * 4);
        }
    }

    /// <summary>
    /// Sorts nodes by their clockwise distance from this node. The result omits duplicates and this node.
    /// </summary>
    private List<NodeRef> SortClockwise(IReadOnlyList<NodeRef> others)
    {
        var nodes = new List<NodeRef>(new HashSet<NodeRef>(others));
        nodes.Remove(context.Self);
        nodes.Sort((left, right) => (left.Id - context.Self.Id).CompareTo(right.Id - context.Self.Id));
        return nodes;
    }
}
