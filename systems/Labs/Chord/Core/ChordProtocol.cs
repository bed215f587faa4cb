using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The Chord protocol: lookups, joins, and the periodic procedures that repair the ring.</summary>
/// <remarks>
/// <para>
/// The procedures have the names used by Stoica et al., "Chord: A Scalable Peer-to-peer Lookup Service for Internet
/// Applications" (SIGCOMM 2001). The published versions can split the ring when nodes fail, so this class applies the
/// corrections of Zave, "How to Make Chord Correct" (2015). A joining node starts with a complete successor list,
/// <see cref="Stabilize"/> adopts a successor only after that node has responded, and <see cref="Rectify"/> replaces
/// a predecessor that has failed.
/// </para>
/// <para>
/// Neither paper prevents two nodes from serving the same key while the ring changes. This implementation adds leases
/// for that purpose. A node's successor grants a lease in its response to <see cref="Notify"/>. The node serves its key
/// range only while it holds a lease. The successor does not take over that range while the node may still rely on the
/// lease.
/// </para>
/// <para>
/// A remote call in the paper's pseudocode is <see cref="RequestTracker.Send"/> here. Its callback receives null if the
/// other node did not respond, and by then that node has been removed from the routing table.
/// <see cref="LeaveProtocol"/> implements the voluntary departure of a node.
/// </para>
/// </remarks>
internal sealed class ChordProtocol(
    NodeContext context,
    RequestTracker requests,
    RoutingTable table,
    Membership membership,
    OwnedKeyRange range,
    KeyStore store
)
{
    /// <summary>
    /// The maximum number of next hops that a lookup step returns. If the best hop has failed, the lookup continues
    /// with another hop from the list.
    /// </summary>
    private const int MaxNextHops = 4;

    /// <summary>
    /// How many addresses one call of <see cref="MergeRings"/> probes. The addresses belong to nodes that were
    /// unreachable earlier. Many such nodes never return, so each call probes several.
    /// </summary>
    private const int AddressesProbedPerRingMerge = 4;

    private int _nextFingerIndex;
    private bool _isStabilizing;
    private bool _mustStabilizeAgain;
    private NodeRef? _successorRecheckedThisRound;

    /// <summary>Called with the reason when an attempt to <see cref="Join"/> fails.</summary>
    public Action<string> OnJoinFailed { get; set; } = _ => { };

    private NodeRef Self => context.Self;

    /// <summary>Finds the first live node at or after an ID. That node owns the ID.</summary>
    /// <remarks>
    /// The lookup is iterative: <see cref="IterativeLookup"/> requests a <see cref="LookupStepResponse"/> from one node
    /// after another. The first step uses this node's own routing table. That step does not limit the number of next
    /// hops, so the lookup can continue even if most of the known nodes have failed.
    /// </remarks>
    public void FindSuccessor(RingId id, Action<LookupResult> callback) =>
        new IterativeLookup(context, requests, id, callback).StartLocally(CreateLookupStepResponse(id, int.MaxValue));

    /// <summary>
    /// Builds this node's response to one step of a lookup. The response states whether this node owns the ID. It also
    /// lists the successors at or after the ID, and the known nodes that most closely precede the ID.
    /// </summary>
    public LookupStepResponse CreateLookupStepResponse(RingId id, int maxNextHops = MaxNextHops)
    {
        var owns = range.Owns(id);
        var owners = new List<NodeRef>();
        for (var i = 0; !owns && i < table.Successors.Count; i++)
        {
            if (id.IsInRange(Self.Id, table.Successors[i].Id))
            {
                owners.Add(table.Successors[i]);
            }
        }

        var known = table.GetKnownNodes();
        var nextHops = new List<NodeRef>();
        for (var i = IndexOfClosestPrecedingNode(id); i >= 0 && nextHops.Count < maxNextHops; i--)
        {
            nextHops.Add(known[i]);
        }

        return new LookupStepResponse(0, owns, table.Predecessor, owners, nextHops);
    }

    /// <summary>Returns the known node that is closest to an ID without passing it, or null if there is none.</summary>
    /// <remarks>The search covers the successor list as well as the finger table.</remarks>
    public NodeRef? ClosestPrecedingFinger(RingId id)
    {
        var index = IndexOfClosestPrecedingNode(id);
        return index < 0 ? null : table.GetKnownNodes()[index];
    }

    private int IndexOfClosestPrecedingNode(RingId id)
    {
        var known = table.GetKnownNodes();
        var index = known.Count - 1;
        while (index >= 0 && !known[index].Id.IsInRange(Self.Id, id))
        {
            index--;
        }

        return index;
    }

    /// <summary>Joins the ring that another node belongs to.</summary>
    /// <remarks>
    /// The node finds its successor and copies the keys of its future range before announcing itself. The successor
    /// serves those keys until it accepts the new node as its predecessor, so the keys stay available during the join.
    /// </remarks>
    public void Join(NodeRef seed)
    {
        membership.State = NodeState.Joining;
        membership.ReconnectAddresses.Add(seed.Address);
        new IterativeLookup(context, requests, Self.Id, result =>
        {
            if (result.Owner is not { } successor || successor == Self)
            {
                OnJoinFailed($"could not find this node's successor through {seed.Address}");
            }
            else if (successor.Id == Self.Id)
            {
                OnJoinFailed($"ID {context.Options.IdSpace.FormatId(Self.Id)} is taken by {successor.Address}");
            }
            else
            {
                JoinAtSuccessor(successor);
            }
        }).StartAtAddress(seed.Address);
    }

    private void JoinAtSuccessor(NodeRef successor) => RequestNeighbors(successor, neighbors =>
        {
            if (neighbors is null)
            {
                OnJoinFailed($"{successor.Address} is unreachable or leaving");
            }
            else if (!Self.Id.IsInRange(neighbors.RangeStart, successor.Id))
            {
                OnJoinFailed($"the key range of {successor.Address} changed during the join");
            }
            else
            {
                CopyKeysFromSuccessor(successor, neighbors, after: null);
            }
        });

    private void CopyKeysFromSuccessor(NodeRef successor, NeighborsResponse neighbors, EntryName? after) =>
        requests.Send(
            successor,
            requestId => new FetchRangeRequest(requestId, neighbors.RangeStart, Self.Id, after),
            response =>
            {
                if (response is not FetchEntriesResponse page)
                {
                    OnJoinFailed($"{successor.Address} is unreachable or leaving");
                    return;
                }

                foreach (var entry in page.Entries)
                {
                    store.MergeEntry(entry, context.Now);
                }

                if (page.HasMore && page.Entries.Count > 0)
                {
                    CopyKeysFromSuccessor(successor, neighbors, page.Entries[^1].Name);
                }
                else if (membership.State == NodeState.Joining)
                {
                    EnterRingAndNotifyNeighbors(successor, neighbors);
                }
            }
        );

    private void EnterRingAndNotifyNeighbors(NodeRef successor, NeighborsResponse neighbors)
    {
        membership.EnterRing(successor, neighbors);
        Notify();
        if (table.Predecessor is { } predecessor)
        {
            // Without this message, the predecessor would not learn about this node until its next stabilization round.
            context.Send(predecessor, new SuccessorChangedMessage());
        }
    }

    /// <summary>
    /// Marks the join as complete when two conditions hold. The successor has granted this node a lease to serve its
    /// keys, and this node has fetched the writes that it missed while joining.
    /// </summary>
    public void FinishJoinIfSynced()
    {
        if (membership.IsCatchingUpAfterJoin && range.HasLease && range.IsFullySynced)
        {
            membership.IsCatchingUpAfterJoin = false;
            Notify();
        }
    }

    /// <summary>
    /// Asks the successor for its neighbors and refreshes the successor list. If another node has joined between this
    /// node and the successor, that node becomes the new successor. The round ends with a call to <see cref="Notify"/>.
    /// This method runs periodically, and also immediately after a neighbor changes.
    /// </summary>
    public void Stabilize()
    {
        _successorRecheckedThisRound = null;
        StartStabilizeRound();
    }

    private void StartStabilizeRound()
    {
        if (!membership.IsOnRing)
        {
            return;
        }

        if (_isStabilizing)
        {
            _mustStabilizeAgain = true;
            return;
        }

        membership.UsePredecessorIfNoSuccessor();
        if (table.Successors.Count == 0)
        {
            ReconnectThroughFingers();
        }
        else if (context.Options.UsesRegistry)
        {
            // The registry supplies the successor list. Only renew the lease that lets this node serve its keys.
            Notify();
        }
        else
        {
            _isStabilizing = true;
            StabilizeFromSuccessor();
        }
    }

    private void StabilizeFromSuccessor()
    {
        var successor = table.Successor;
        if (successor == Self)
        {
            EndStabilizeRound();
            return;
        }

        RequestNeighbors(successor, neighbors =>
        {
            if (neighbors is null)
            {
                // The successor did not respond and was removed from the routing table. Try the next successor.
                StabilizeFromSuccessor();
                return;
            }

            membership.SetSuccessors(successor, neighbors.Successors);
            if (neighbors.Predecessor is { } candidate && candidate.Id.IsStrictlyBetween(Self.Id, successor.Id))
            {
                AdoptSuccessorsPredecessor(candidate);
            }
            else
            {
                EndStabilizeRound();
            }
        });
    }

    /// <summary>Adopts the successor's predecessor as the new successor, but only if it responds.</summary>
    private void AdoptSuccessorsPredecessor(NodeRef candidate) => RequestNeighbors(candidate, neighbors =>
        {
            if (neighbors is not null)
            {
                membership.SetSuccessors(candidate, neighbors.Successors);
            }

            EndStabilizeRound();
        });

    private void EndStabilizeRound()
    {
        _isStabilizing = false;
        Notify();
        if (_mustStabilizeAgain)
        {
            _mustStabilizeAgain = false;
            StartStabilizeRound();
        }
    }

    /// <summary>
    /// Asks the successor to accept this node as its predecessor. By accepting, the successor grants or renews the
    /// lease that lets this node serve its keys.
    /// </summary>
    public void Notify()
    {
        // Do not notify while this node is leaving and has offered its key range to its successor. A notification would
        // claim that range again.
        var successor = table.Successor;
        if (successor == Self || membership.IsHandingOver)
        {
            return;
        }

        // A lease is the successor's permission for this node to serve its keys. This node measures the lease from the
        // time it sends the request, and the successor from the time it receives the request. This node therefore stops
        // serving before the successor considers the lease expired.
        var sentAt = context.Now;

        requests.Send(
            successor,
            requestId => new NotifyRequest(requestId, range.Start, membership.IsCatchingUpAfterJoin),
            response =>
            {
                var isCurrent = successor == table.Successor && !membership.IsHandingOver;
                if (
                    isCurrent
                    && response is NeighborsResponse neighbors
                    && membership.IsCatchingUpAfterJoin
                    && membership.IsOnRing
                )
                {
                    // This joining node asked to take over part of the successor's key range. The successor rejected
                    // the request, because its range has changed. If the new range still contains this node's ID, ask
                    // again for the keys from the start of that range.
                    if (neighbors.RangeStart != range.Start && Self.Id.IsInRange(neighbors.RangeStart, successor.Id))
                    {
                        EnterRingAndNotifyNeighbors(successor, neighbors);
                    }

                    return;
                }

                if (!isCurrent || response is not NotifyResponse { Predecessor: { } accepted })
                {
                    return;
                }

                if (accepted == Self)
                {
                    membership.IsAcceptedBySuccessor = true;
                    range.OnLeaseGranted(sentAt, successor);
                }
                else if (!context.Options.UsesRegistry)
                {
                    OnSuccessorHasOtherPredecessor(accepted, successor);
                }
            }
        );
    }

    private void OnSuccessorHasOtherPredecessor(NodeRef other, NodeRef successor)
    {
        if (other.Id.IsStrictlyBetween(Self.Id, successor.Id))
        {
            // The other node lies between this node and its successor, so it is a closer successor. Stabilize again to
            // adopt it, but only once per round. Otherwise, this node would retry continuously if the other node has
            // failed.
            if (_successorRecheckedThisRound != successor)
            {
                _successorRecheckedThisRound = successor;
                StartStabilizeRound();
            }
        }
        else if (other.Id.IsStrictlyBetween(range.Start, Self.Id))
        {
            // The other node joined first and owns the beginning of the key range that this node asked for. Make it the
            // predecessor, and ask again for the smaller range.
            AdoptPredecessor(other);
            Notify();
        }
    }

    /// <summary>Handles a <see cref="Notify"/> from a node that believes it is this node's predecessor.</summary>
    /// <remarks>Zave's paper calls this procedure "rectify". Stoica et al. call it "notify".</remarks>
    public void Rectify(NodeRef candidate, NotifyRequest request)
    {
        // Any request from the predecessor shows that it is alive, even if the request is rejected below. Renew the
        // predecessor's lease first, so that this node does not take over the predecessor's keys.
        if (table.Predecessor == candidate)
        {
            membership.RenewPredecessorLease();
        }

        if (!membership.CanGrantLeaseTo(candidate))
        {
            context.Send(candidate, new NotifyResponse(request.RequestId, null));
            return;
        }

        // A joining node must claim exactly the key range that this node gives up. With a larger claim, some keys would
        // have two owners. With a smaller claim, some keys would have no owner. A node that took over those keys later
        // would not know that this node stores them. The response reports the correct range.
        if (request.IsJoining && range.Owns(candidate.Id) && request.ClaimedRangeStart != range.Start)
        {
            context.Send(candidate, membership.CreateNeighborsResponse(request.RequestId));
            return;
        }

        // The candidate wants to become this node's predecessor. Reject it if the key range that it asks for contains
        // the current predecessor, which owns some of those keys. The response names the current predecessor, so that
        // the candidate can retry with a smaller range.
        var current = table.Predecessor;
        var claimOverlapsPredecessor =
            current is not null && current.Id.IsStrictlyBetween(request.ClaimedRangeStart, candidate.Id);
        if (candidate != current && candidate != Self && !claimOverlapsPredecessor)
        {
            if (current is null || candidate.Id.IsStrictlyBetween(current.Id, Self.Id))
            {
                AdoptPredecessor(candidate);
            }
            else
            {
                ReplacePredecessorIfFailed(current, candidate);
            }
        }

        context.Send(candidate, new NotifyResponse(request.RequestId, table.Predecessor));
    }

    private void ReplacePredecessorIfFailed(NodeRef current, NodeRef candidate) =>
        requests.Send(
            current,
            requestId => new Ping(requestId),
            response =>
            {
                if (response is null && table.Predecessor is null && !membership.IsHandingOver)
                {
                    AdoptPredecessor(candidate);
                    context.Send(candidate, new SuccessorChangedMessage());
                }
            }
        );

    private void AdoptPredecessor(NodeRef predecessor)
    {
        membership.SetPredecessor(predecessor);
        if (membership.UsePredecessorIfNoSuccessor())
        {
            Notify();
        }
    }

    /// <summary>Refreshes the next entry of the finger table. Runs periodically.</summary>
    /// <remarks>
    /// Each finger points to the owner of a fixed ID, called the finger's start. Most fingers point to the same few
    /// nodes, which saves lookups. A finger whose start lies before the successor needs no lookup. When a lookup finds
    /// a node, the result is reused for all following fingers whose starts lie before that node.
    /// </remarks>
    public void FixFingers()
    {
        if (table.Successors.Count == 0)
        {
            return;
        }

        var fingerCount = table.Fingers.Count;
        var index = PointConsecutiveFingersAtNode(table.Successor, _nextFingerIndex);
        if (index == fingerCount)
        {
            index = Math.Min(PointConsecutiveFingersAtNode(table.Successor, 0), fingerCount - 1);
        }

        _nextFingerIndex = index + 1;
        FindSuccessor(GetFingerStart(index), result =>
        {
            if (result.Owner is { } owner)
            {
                table.SetFinger(index, owner);
                _nextFingerIndex = PointConsecutiveFingersAtNode(owner, index + 1);
            }
        });
    }

    /// <summary>
    /// Points consecutive fingers at the target node, beginning at the given index. Finger i starts at this node's ID
    /// plus 2^i. Stops at the first finger that starts after the target, and returns that finger's index.
    /// </summary>
    private int PointConsecutiveFingersAtNode(NodeRef target, int index)
    {
        while (index < table.Fingers.Count && GetFingerStart(index).IsInRange(Self.Id, target.Id))
        {
            table.SetFinger(index++, target);
        }

        return index;
    }

    /// <summary>Clears the predecessor if it has failed. Runs periodically.</summary>
    /// <remarks>A predecessor that still renews its lease is alive and needs no ping.</remarks>
    public void CheckPredecessor()
    {
        if (membership.IsOnRing && table.Predecessor is { } predecessor && !membership.PeerMayHoldLease(predecessor))
        {
            requests.Send(predecessor, requestId => new Ping(requestId), _ => { });
        }
    }

    /// <summary>
    /// Looks for a closer successor by querying nodes that were unreachable earlier. Runs periodically.
    /// </summary>
    /// <remarks>
    /// This procedure is not part of the published Chord protocol. It merges the separate rings that a network
    /// partition leaves behind. It also queries the other virtual nodes of this process, so that a node can reconnect
    /// after all its neighbors have failed.
    /// </remarks>
    public void MergeRings()
    {
        if (!membership.IsOnRing || context.Options.UsesRegistry)
        {
            return;
        }

        foreach (var address in membership.ReconnectAddresses.GetNextRoundRobin(AddressesProbedPerRingMerge))
        {
            LookUpAndAdoptSuccessorViaAddress(address);
        }

        LookUpAndAdoptSuccessorViaAddress(Self.Address);
    }

    private void LookUpAndAdoptSuccessorViaAddress(string address) =>
        new IterativeLookup(context, requests, GetFingerStart(0), result =>
        {
            // If the lookup found this node's successor, the probed address is in the same ring and needs no more
            // probes. With any other result, the address may still belong to a separate ring.
            if (result.Owner == table.Successor)
            {
                membership.ReconnectAddresses.Remove(address);
            }

            AdoptSuccessorIfCloser(result.Owner);
        }).StartAtAddress(address);

    /// <summary>Finds a new successor after every node of the successor list has failed.</summary>
    private void ReconnectThroughFingers()
    {
        if (table.GetKnownNodes().Count == 0)
        {
            membership.OwnRingIfAlone();
            return;
        }

        _isStabilizing = true;
        new IterativeLookup(context, requests, GetFingerStart(0), result =>
        {
            _isStabilizing = false;
            AdoptSuccessorIfCloser(result.Owner);
            membership.OwnRingIfAlone();
        }).StartLocally(new LookupStepResponse(0, OwnsTarget: false, null, table.GetKnownNodes(), []));
    }

    /// <summary>Makes the given node the successor if it responds and is closer than the current successor.</summary>
    public void AdoptSuccessorIfCloser(NodeRef? candidate)
    {
        if (candidate is null || !candidate.Id.IsStrictlyBetween(Self.Id, table.Successor.Id))
        {
            return;
        }

        RequestNeighbors(candidate, neighbors =>
        {
            if (neighbors is not null)
            {
                range.StopOwningWholeRing();
                membership.SetSuccessors(candidate, neighbors.Successors);
                Notify();
            }
        });
    }

    private void RequestNeighbors(NodeRef other, Action<NeighborsResponse?> callback) =>
        requests.Send(
            other,
            requestId => new NeighborsRequest(requestId),
            response => callback(response as NeighborsResponse)
        );

    private RingId GetFingerStart(int index) => context.Options.IdSpace.GetFingerStart(Self.Id, index);
}
