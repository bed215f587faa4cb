using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The part of a node's range that is known to have no other owner: (<see cref="Start"/>, self].</summary>
/// <remarks>
/// A node's range can grow in two ways. In the first, the predecessor leaves and hands over its range. In the second,
/// the node adopts a more distant predecessor and assumes that the nodes in between have failed. That assumption is
/// good enough for routing, but those nodes may still be running. The added part of the range stays unconfirmed until
/// those nodes hand it over or until <see cref="ConfirmationDelay"/> has passed. A leaving node uses this class to
/// decide whether it is the last node of the ring.
/// </remarks>
internal sealed class ConfirmedKeyRange(NodeContext context)
{
    /// <summary>
    /// How long this node waits before it assumes that the unreachable nodes in its range have failed.
    /// </summary>
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The IDs of the nodes that are joining inside this node's range. This node still owns their future keys.
    /// </summary>
    private readonly HashSet<RingId> _joiningNodeIds = [];

    /// <summary>The exclusive start of the node's complete range.</summary>
    private RingId _fullOwnedRangeStart = context.Self.Id;

    private Instant _confirmFullRangeAt = Instant.DistantPast;

    /// <summary>
    /// The exclusive start of the confirmed range. The confirmed range always lies within the range that this node
    /// owns.
    /// </summary>
    public RingId Start { get; private set; } = context.Self.Id;

    public bool IsWholeRing => Start == context.Self.Id;

    /// <summary>
    /// Returns the exclusive start of the confirmed range, without the IDs that joining nodes will take over. For
    /// example, returns 15 if the confirmed range is (10, 20] and node 15 is joining.
    /// </summary>
    public RingId GetStartExcludingJoinerRanges()
    {
        var start = Start;
        foreach (var joiner in _joiningNodeIds)
        {
            start = GetShorterRangeStart(start, joiner);
        }

        return start;
    }

    /// <summary>
    /// Records a new start of the range that the node owns. If the range shrinks, the confirmed part (the part known to
    /// have no other owner) is cut to fit. If the range grows, the added IDs stay unconfirmed for now.
    /// </summary>
    public void OnOwnedRangeStartChanged(RingId rangeStart)
    {
        if (IsShorterRange(_fullOwnedRangeStart, rangeStart))
        {
            PostponeConfirmation();
        }

        _fullOwnedRangeStart = rangeStart;
        _joiningNodeIds.RemoveWhere(joiner => !joiner.IsStrictlyBetween(rangeStart, context.Self.Id));
        Start = GetShorterRangeStart(Start, rangeStart);
    }

    /// <summary>
    /// Sets the start of the confirmed range to an ID that the successor or the registry has reported.
    /// </summary>
    public void ResetStart(RingId start)
    {
        Start = GetShorterRangeStart(start, _fullOwnedRangeStart);
        PostponeConfirmation();
    }

    /// <summary>
    /// Records a joining node. The joining node may consider itself a ring member before this node accepts it.
    /// </summary>
    public void OnNodeJoining(RingId joiner)
    {
        if (
            joiner.IsStrictlyBetween(_fullOwnedRangeStart, context.Self.Id)
            && _joiningNodeIds.Count < ChordOptions.MaxConcurrentJoins
        )
        {
            _joiningNodeIds.Add(joiner);
            PostponeConfirmation();
        }
    }

    /// <summary>
    /// Extends this node's confirmed range by the confirmed range of a node that has left. Does nothing unless the two
    /// ranges are adjacent, because another node may own the IDs between them.
    /// </summary>
    public void OnRangeReceivedFromLeavingNode(RingId leavingNode, RingId leavingNodeStart)
    {
        _joiningNodeIds.Remove(leavingNode);
        if (leavingNode == Start && IsShorterRange(Start, leavingNodeStart))
        {
            Start = GetShorterRangeStart(leavingNodeStart, _fullOwnedRangeStart);
        }
    }

    /// <summary>
    /// Marks the node's whole range as having no other owner, if <see cref="ConfirmationDelay"/> has elapsed. The delay
    /// restarts when the range grows, when another node is joining inside the range, and when <see cref="ResetStart"/>
    /// is called.
    /// </summary>
    public void ConfirmFullRangeIfStable()
    {
        if (context.Now > _confirmFullRangeAt)
        {
            Start = _fullOwnedRangeStart;
            _joiningNodeIds.Clear();
        }
    }

    private void PostponeConfirmation() => _confirmFullRangeAt = context.Now + ConfirmationDelay;

    /// <summary>Returns whether the range (start, self] is shorter than the range (otherStart, self].</summary>
    private bool IsShorterRange(RingId start, RingId otherStart) =>
        start.IsStrictlyBetween(otherStart, context.Self.Id);

    private RingId GetShorterRangeStart(RingId start, RingId otherStart) =>
        IsShorterRange(start, otherStart) ? start : otherStart;
}
