using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core.Maintenance;

/// <summary>Both sides of a voluntary departure: leaving the ring, and taking over from a node that leaves.</summary>
/// <remarks>
/// <para>
/// A leaving node finishes its writes, transfers its entries to its successor, and offers the successor its range with
/// a <see cref="LeaveRequest"/>. Once the offer is accepted, it informs its predecessor. Any number of nodes may do
/// this at the same time. Five rules ensure that the keys reach a node that stays:
/// </para>
/// <list type="number">
/// <item>
/// A node transfers every entry that it stores, not only those in its range. Just after a join or another departure,
/// it may hold the only copy of a key that it does not own.
/// </item>
/// <item>
/// A leaving node rejects incoming offers once it has sent its own offer, for as long as that offer may have been
/// accepted. If the node accepts an incoming offer earlier, it repeats its transfer to include the new entries. Its own
/// handover thus always comes after the handovers that it received, so keys cannot be passed around in a circle. A node
/// whose offer is rejected retries after a random delay. The delay breaks the tie when all nodes leave at once.
/// </item>
/// <item>
/// A leaving node first waits for any node that is joining inside its range. The joining node may be the only node that
/// stays, and it must be able to fetch the writes that it missed while joining.
/// </item>
/// <item>
/// A node considers itself the last node only if its <see cref="ConfirmedKeyRange"/> is the whole ring. An empty
/// routing table is not enough. After a few timeouts, a group of leaving nodes can form a separate ring while other
/// nodes keep running. Handovers within that group never confirm the ranges of the nodes outside the group. Every node
/// except the last must find a node that takes its keys, or the departure fails.
/// </item>
/// <item>
/// A leaving node sends its successor the addresses of the hosts that it has recently seen. If a group of leaving nodes
/// is cut off from the ring, one of them ends up with all their keys. That node can then try the addresses that the
/// rest of the group knew.
/// </item>
/// </list>
/// </remarks>
internal sealed class LeaveProtocol(
    NodeContext context,
    RequestTracker requests,
    RoutingTable table,
    Membership membership,
    ChordProtocol protocol,
    OwnedKeyRange range,
    KeyStore store
)
{
    /// <summary>
    /// The slowest expected rate at which a leaving node transfers its entries. The timeout for leaving is extended by
    /// the time that the whole store takes at this rate.
    /// </summary>
    private const long MinHandoverBytesPerSecond = 8 * 1024 * 1024;

    /// <summary>
    /// The maximum number of host addresses that a node remembers and sends to its neighbors when it leaves. The most
    /// recently seen addresses are kept.
    /// </summary>
    private const int MaxKnownAddresses = 64;

    /// <summary>
    /// How many known addresses a leaving node pings in each stabilization interval while it has no successor.
    /// </summary>
    private const int AddressesPerSuccessorSearch = 16;

    /// <summary>The addresses of other hosts that may still be running.</summary>
    private readonly RecentAddresses _knownAddresses = new(MaxKnownAddresses);

    /// <summary>
    /// Maps each node that is joining in this node's range to a deadline. After the deadline, this node assumes that
    /// the join was abandoned.
    /// </summary>
    private readonly Dictionary<NodeRef, Instant> _joiningNodeDeadlines = [];

    private LeavePhase _phase = LeavePhase.NotStarted;
    private TimeSpan _leaveTimeout;
    private Instant _leaveDeadline = Instant.DistantFuture;
    private Instant _handoverRetryAt = Instant.DistantPast;
    private Instant _nextSuccessorSearchAt = Instant.DistantPast;

    /// <summary>
    /// Why this node cannot hand over its keys yet. The error message includes this text if leaving times out.
    /// </summary>
    private string _handoverBlockedReason =
        "this node was still waiting for writes to finish or for another node to finish joining";

    /// <summary>
    /// Whether the successor may have taken over this node's range. This is true from the time this node offers the
    /// range until the successor explicitly rejects the offer.
    /// </summary>
    private bool _rangeOfferMayBeAccepted;

    /// <summary>
    /// How many ranges this node has accepted from other leaving nodes. If the count changes while this node transfers
    /// its own entries, the transfer may have missed the new keys and must be repeated.
    /// </summary>
    private int _acceptedRangeOfferCount;

    private enum LeavePhase
    {
        /// <summary>The node is not leaving.</summary>
        NotStarted,

        /// <summary>
        /// The node is waiting for writes to finish, for another node to finish joining, or for a retry delay to end.
        /// </summary>
        Waiting,

        /// <summary>
        /// The node is transferring its entries to the successor, or is asking the successor to take over its range.
        /// </summary>
        HandingOver,

        /// <summary>
        /// The departure is over. The successor took over the range, no handover was needed, or leaving timed out.
        /// </summary>
        Finished,
    }

    /// <summary>Why the keys could not be handed over, or null if the departure has not failed.</summary>
    public string? HandoverError { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> must be called next.</summary>
    public Instant NextDeadline =>
        _handoverRetryAt > context.Now ? Instant.Min(_handoverRetryAt, _leaveDeadline) : _leaveDeadline;

    private bool IsLastNodeInRing => range.ConfirmedRange.GetStartExcludingJoinerRanges() == context.Self.Id;

    /// <summary>Starts to leave the ring.</summary>
    public void Leave()
    {
        if (!membership.IsOnRing)
        {
            membership.State = NodeState.Left;
        }
        else if (_phase == LeavePhase.NotStarted)
        {
            membership.State = NodeState.Leaving;
            _phase = LeavePhase.Waiting;
            _leaveTimeout =
                context.Options.LeaveTimeout + TimeSpan.FromSeconds(store.SizeInBytes / MinHandoverBytesPerSecond);
            _leaveDeadline = context.Now + _leaveTimeout;
            CollectKnownAddresses();
        }
    }

    /// <summary>Remembers a host as a fallback, in case this node loses all its successors while leaving.</summary>
    private void AddKnownAddress(string address)
    {
        if (address != context.Self.Address)
        {
            _knownAddresses.Add(address);
        }
    }

    /// <summary>
    /// Saves the addresses of all currently known hosts, because they may soon be removed from the routing table.
    /// </summary>
    private void CollectKnownAddresses()
    {
        foreach (var address in membership.ReconnectAddresses.All)
        {
            AddKnownAddress(address);
        }

        foreach (var known in table.GetKnownNodes())
        {
            AddKnownAddress(known.Address);
        }

        if (table.Predecessor is { } predecessor)
        {
            AddKnownAddress(predecessor.Address);
        }
    }

    /// <summary>
    /// Records whether the sender of a request is still joining the ring. Also remembers the sender's address, in case
    /// this node later needs to search for a successor.
    /// </summary>
    public void RecordPeerJoinStatus(NodeRef sender, bool isInProgress)
    {
        AddKnownAddress(sender.Address);
        ForgetAbandonedJoins();
        _joiningNodeDeadlines.Remove(sender);
        if (isInProgress && _joiningNodeDeadlines.Count < ChordOptions.MaxConcurrentJoins)
        {
            _joiningNodeDeadlines.Add(sender, context.Now + context.Options.LeaseDuration);
            range.ConfirmedRange.OnNodeJoining(sender.Id);
        }
    }

    private void ForgetAbandonedJoins()
    {
        foreach (var (joiner, deadline) in _joiningNodeDeadlines)
        {
            if (deadline <= context.Now)
            {
                _joiningNodeDeadlines.Remove(joiner);
            }
        }
    }

    /// <summary>
    /// Returns whether the handover must wait for a node that is joining inside this node's range. The wait is limited
    /// to half of the leave timeout, so a repeatedly failing join cannot block the handover.
    /// </summary>
    private bool MustWaitForJoiningPeer()
    {
        ForgetAbandonedJoins();
        var hasTime = context.Now + (_leaveTimeout / 2) < _leaveDeadline;
        return _joiningNodeDeadlines.Count > 0 && hasTime;
    }

    /// <summary>Advances the departure. Called after every input.</summary>
    /// <param name="isWriting">
    /// Whether a write is in progress. The transfer of entries to the successor waits for the write to finish, because
    /// the transfer could otherwise miss the written entry.
    /// </param>
    public void Advance(bool isWriting)
    {
        if (context.Now >= _leaveDeadline)
        {
            HandoverError =
                store.LiveKeyCount > 0 ? $"{_handoverBlockedReason} after {_leaveTimeout.TotalSeconds} s" : null;
            NotifyPredecessorAndFinishLeave(handoverTarget: null);
        }
        else if (
            _phase == LeavePhase.Waiting
            && context.Now >= _handoverRetryAt
            && !isWriting
            && !MustWaitForJoiningPeer()
        )
        {
            _phase = LeavePhase.HandingOver;
            StartHandoverAttempt();
        }
    }

    /// <summary>
    /// Starts one handover attempt. Every attempt either finishes the departure or schedules a retry.
    /// </summary>
    private void StartHandoverAttempt()
    {
        CollectKnownAddresses();
        membership.UsePredecessorIfNoSuccessor();
        var successor = table.Successor;
        if (successor != context.Self)
        {
            TransferEntriesThenOfferRange(successor);
        }
        else if (IsLastNodeInRing || store.LiveKeyCount == 0)
        {
            NotifyPredecessorAndFinishLeave(handoverTarget: null);
        }
        else
        {
            SearchForSuccessor();
            ScheduleHandoverRetry("no other node was reachable");
        }
    }

    /// <summary>
    /// Pings the next few known addresses to find a node that can take this node's keys. A host confirms the ping only
    /// if it runs a node that is not leaving.
    /// </summary>
    private void SearchForSuccessor()
    {
        if (context.Now < _nextSuccessorSearchAt)
        {
            return;
        }

        _nextSuccessorSearchAt = context.Now + context.Options.StabilizeInterval;
        foreach (var address in _knownAddresses.GetNextRoundRobin(AddressesPerSuccessorSearch))
        {
            requests.SendToAddress(
                address,
                requestId => new Ping(requestId),
                (responder, response) => protocol.AdoptSuccessorIfCloser(response is Pong ? responder : null)
            );
        }
    }

    /// <summary>
    /// Sends the successor every entry that it lacks. Then asks the successor to take over this node's range, unless
    /// the range or the successor changed during the transfer.
    /// </summary>
    private void TransferEntriesThenOfferRange(NodeRef successor)
    {
        var versionBefore = (range.Version, _acceptedRangeOfferCount);
        _handoverBlockedReason = $"the transfer to {successor.Address} was incomplete";
        new RangeSync(context, requests, store, successor, RangeSyncMode.Handover, result =>
        {
            if (_phase == LeavePhase.Finished)
            {
                return;
            }

            var isOutdated = versionBefore != (range.Version, _acceptedRangeOfferCount) || successor != table.Successor;
            if (result.IsPeerFull)
            {
                ScheduleHandoverRetry($"the successor at {successor.Address} still had no free space for the keys");
            }
            else if (!result.IsComplete || isOutdated || MustWaitForJoiningPeer())
            {
                ScheduleHandoverRetry(_handoverBlockedReason);
            }
            else
            {
                OfferRangeToSuccessor(successor);
            }
        }).Start(context.Self.Id, context.Self.Id);
    }

    /// <summary>
    /// Asks the successor to take over this node's key range. From now on, this node never serves the range again, even
    /// if the successor rejects the request.
    /// </summary>
    private void OfferRangeToSuccessor(NodeRef successor)
    {
        membership.IsHandingOver = true;
        _rangeOfferMayBeAccepted = true;
        _handoverBlockedReason = $"the successor at {successor.Address} still had not accepted the keys";
        SendLeaveRequest(successor, response =>
        {
            if (_phase == LeavePhase.Finished)
            {
                return;
            }

            if (response is LeaveResponse)
            {
                membership.SetHandoverTarget(successor);
                NotifyPredecessorAndFinishLeave(successor);
                return;
            }

            // Only a rejection proves that the successor did not take over the range. After a timeout, the successor
            // may have accepted the offer.
            if (response is NotifyResponse rejection)
            {
                _rangeOfferMayBeAccepted = false;
                if (rejection.Predecessor is { } closerSuccessor)
                {
                    membership.SetSuccessors(closerSuccessor, [.. table.Successors]);
                }
            }

            ScheduleHandoverRetry(_handoverBlockedReason);
        });
    }

    private void ScheduleHandoverRetry(string reason)
    {
        var interval = context.Options.StabilizeInterval;
        _handoverBlockedReason = reason;
        _phase = LeavePhase.Waiting;
        _handoverRetryAt = context.Now + context.Random.NextInRange(interval / 100, interval / 10);
    }

    /// <summary>
    /// Ends the departure. If another node has taken over the range, this method first tells the predecessor to update
    /// its successor list.
    /// </summary>
    /// <param name="handoverTarget">The node that has taken over this node's range, or null if no node has.</param>
    private void NotifyPredecessorAndFinishLeave(NodeRef? handoverTarget)
    {
        _phase = LeavePhase.Finished;
        _leaveDeadline = Instant.DistantFuture;
        membership.IsHandingOver = true;
        if (
            handoverTarget is not null
            && table.Predecessor is { } predecessor
            && predecessor != handoverTarget
            && predecessor != table.Successor
        )
        {
            SendLeaveRequest(predecessor, _ => membership.State = NodeState.Left);
        }
        else
        {
            membership.State = NodeState.Left;
        }
    }

    private void SendLeaveRequest(NodeRef neighbor, Action<RingResponse?> callback)
    {
        CollectKnownAddresses();
        var contacts = new List<NodeRef>();
        foreach (var address in _knownAddresses.All)
        {
            contacts.Add(NodeRef.WithUnknownId(address));
        }

        requests.Send(
            neighbor,
            requestId => new LeaveRequest(
                requestId,
                table.Predecessor,
                range.Start,
                range.ConfirmedRange.GetStartExcludingJoinerRanges(),
                [.. table.Successors],
                contacts
            ),
            callback
        );
    }

    /// <summary>
    /// Handles a neighbor's announcement that it is leaving. If this node is the neighbor's successor, the message also
    /// asks this node to take over the neighbor's key range.
    /// </summary>
    public void HandleLeaveRequest(NodeRef leavingNode, LeaveRequest request)
    {
        foreach (var contact in request.KnownHosts)
        {
            AddKnownAddress(contact.Address);
        }

        var isOffer = request.Successors.Count > 0 && request.Successors[0] == context.Self;
        if (isOffer)
        {
            if (GetRangeOfferRejection(leavingNode, request.RequestId) is { } rejection)
            {
                context.Send(leavingNode, rejection);
                return;
            }

            _acceptedRangeOfferCount++;
            membership.TakeOverRange(leavingNode, request);
        }

        _joiningNodeDeadlines.Remove(leavingNode);
        membership.OnPeerLeft(leavingNode, request.Successors);
        context.Send(leavingNode, new LeaveResponse(request.RequestId));
    }

    /// <summary>
    /// Checks whether this node can take over a leaving node's range. Returns null if it can, or otherwise the
    /// rejection to send.
    /// </summary>
    private RingResponse? GetRangeOfferRejection(NodeRef leavingNode, ulong requestId)
    {
        // This node has finished or abandoned its own handover and is about to stop. Any keys that it accepted now
        // would be lost.
        if (_phase == LeavePhase.Finished)
        {
            return new NotOnRingResponse(requestId);
        }

        // If this node's predecessor lies between the leaving node and this node, that predecessor must take the range.
        // Reject the offer and name the predecessor in the response.
        if (
            table.Predecessor is { } closerSuccessor
            && closerSuccessor.Id.IsStrictlyBetween(leavingNode.Id, context.Self.Id)
        )
        {
            return new NotifyResponse(requestId, closerSuccessor);
        }

        // If this node is leaving too and its successor may already have taken over, this node cannot pass on any more
        // keys. Reject the offer in that case. The sender tries again later.
        return _rangeOfferMayBeAccepted ? new NotifyResponse(requestId, null) : null;
    }
}
