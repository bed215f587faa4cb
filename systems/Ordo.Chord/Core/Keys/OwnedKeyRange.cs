using Ordo.Primitives;

namespace Ordo.Chord.Core.Keys;

/// <summary>
/// The range of places that a node owns, from its predecessor to itself, and how far it may rely on that.
/// </summary>
/// <remarks>
/// It has a lease while its successor agrees: two nodes that both believe to own a place cannot both have the lease of
/// the node behind them. It is settled once the node has heard from the other holders what it may not know yet.
/// </remarks>
internal sealed class OwnedKeyRange(NodeContext context)
{
    private RingId? _syncedRangeStart;
    private Instant _leaseExpiresAt = Instant.DistantPast;

    /// <summary>
    /// Where the range begins, excluded: the place of the predecessor. The node's own place when it owns the whole
    /// ring.
    /// </summary>
    public RingId Start { get; private set; } = context.Self.Id;

    /// <summary>
    /// The node that agreed after nobody had for a time, and may have served the range until then; null once settled.
    /// </summary>
    public NodeRef? PreviousOwner { get; private set; }

    /// <summary>When places were last added to what this node may serve.</summary>
    public Instant LastExpandedAt { get; private set; } = Instant.DistantPast;

    /// <summary>Grows with every change of the range.</summary>
    public int Version { get; private set; }

    /// <summary>The part of the range that is known to have no other owner.</summary>
    public ConfirmedKeyRange ConfirmedRange { get; } = new(context);

    public bool IsWholeRing => Start == context.Self.Id;

    public bool Owns(RingId id) => id.IsInRange(Start, context.Self.Id);

    /// <summary>Whether everything in the range is settled.</summary>
    public bool IsFullySynced =>
        _syncedRangeStart is { } from && (from == Start || Start.IsInRange(from, context.Self.Id));

    /// <summary>Whether the node has what others may hold of a place it owns.</summary>
    public bool IsKeyIdSynced(RingId id) => _syncedRangeStart is { } from && id.IsInRange(from, context.Self.Id);

    /// <summary>Whether the successor agreed lately enough.</summary>
    public bool HasLease => context.Now <= _leaseExpiresAt;

    /// <summary>When it last agreed, and for how long from there.</summary>
    public Instant LeaseExpiresAt => _leaseExpiresAt;

    public void MoveStart(RingId start)
    {
        if (start == Start)
        {
            return;
        }

        if (_syncedRangeStart is { } from && start.IsInRange(from, context.Self.Id))
        {
            // It shrank: what is left of a settled range is settled.
            _syncedRangeStart = start;
        }

        if (!start.IsInRange(Start, context.Self.Id))
        {
            LastExpandedAt = context.Now;
        }

        Start = start;
        ConfirmedRange.OnOwnedRangeStartChanged(start);
        Version++;
    }

    /// <summary>The others were heard for all places from here on.</summary>
    public void MarkSynced(RingId from)
    {
        _syncedRangeStart = from;
        PreviousOwner = null;
    }

    public void OnLeaseGranted(Instant grantedAt, NodeRef successor)
    {
        var expiresAt = grantedAt + context.Options.LeaseDuration;
        if (_leaseExpiresAt < context.Now && _leaseExpiresAt != Instant.DistantFuture)
        {
            // Nobody knows who served these places meanwhile.
            _syncedRangeStart = null;
            PreviousOwner = successor;
            LastExpandedAt = context.Now;
            Version++;
        }

        _leaseExpiresAt = Instant.Max(_leaseExpiresAt, expiresAt);
    }

    /// <summary>
    /// The successor that agreed does not answer: what it knows and this node does not is no longer known to be
    /// nothing.
    /// </summary>
    public void ExpireLeaseIfNotFullySynced()
    {
        if (!IsFullySynced && _leaseExpiresAt != Instant.DistantFuture)
        {
            _leaseExpiresAt = Instant.Min(_leaseExpiresAt, new Instant(context.Now.Microseconds - 1));
        }
    }

    /// <summary>There is nobody to ask: the range is the whole ring, and it is this node's.</summary>
    public void OwnWholeRing()
    {
        MoveStart(context.Self.Id);
        _syncedRangeStart = context.Self.Id;
        _leaseExpiresAt = Instant.DistantFuture;
    }

    /// <summary>There are others again, and their word counts.</summary>
    public void StopOwningWholeRing()
    {
        if (_leaseExpiresAt == Instant.DistantFuture)
        {
            _leaseExpiresAt = context.Now + context.Options.LeaseDuration;

            // They may have served these places before this node heard of them.
            _syncedRangeStart = null;
            LastExpandedAt = context.Now;
            Version++;
        }
    }
}
