using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The IDs that a node owns, (predecessor, self], with their lease and synchronization state.</summary>
/// <remarks>
/// A lease is a time-limited permission to serve the range, granted by the node's successor. A successor grants a lease
/// only to its single predecessor, so it cannot grant leases to two nodes that claim the same ID. A part of the range
/// is called synced once this node has fetched all newer entries from the replicas and the previous owner.
/// </remarks>
internal sealed class OwnedKeyRange(NodeContext context)
{
    private RingId? _syncedRangeStart;
    private Instant _leaseExpiresAt = Instant.DistantPast;

    /// <summary>
    /// The exclusive start of the range. It is the predecessor's ID, or this node's ID if this node owns the whole
    /// ring.
    /// </summary>
    public RingId Start { get; private set; } = context.Self.Id;

    /// <summary>
    /// The successor that may have served this node's keys while this node had no lease, and may therefore hold newer
    /// entries. The value is reset to null once this node has fetched those entries.
    /// </summary>
    public NodeRef? PreviousOwner { get; private set; }

    /// <summary>The time at which this node last gained or regained IDs that another node may have served.</summary>
    public Instant LastExpandedAt { get; private set; } = Instant.DistantPast;

    /// <summary>Increases whenever the range changes or must be synchronized again.</summary>
    public int Version { get; private set; }

    /// <summary>The part of the range that is known to have no other owner.</summary>
    public ConfirmedKeyRange ConfirmedRange { get; } = new(context);

    public bool IsWholeRing => Start == context.Self.Id;

    public bool Owns(RingId id) => id.IsInRange(Start, context.Self.Id);

    public bool IsFullySynced =>
        _syncedRangeStart is { } from && (from == Start || Start.IsInRange(from, context.Self.Id));

    /// <summary>Returns whether this node has fetched the newest entries for an ID from its peers.</summary>
    public bool IsKeyIdSynced(RingId id) => _syncedRangeStart is { } from && id.IsInRange(from, context.Self.Id);

    public bool HasLease => context.Now <= _leaseExpiresAt;

    public Instant LeaseExpiresAt => _leaseExpiresAt;

    public void MoveStart(RingId start)
    {
        if (start == Start)
        {
            return;
        }

        if (_syncedRangeStart is { } from && start.IsInRange(from, context.Self.Id))
        {
            // The new range lies within the part that is already synchronized, so nothing needs to be fetched again.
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

    /// <summary>Records that (from, self] has been synchronized with all peers.</summary>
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
            // Another node may have accepted writes while this node had no lease, so the range must be synchronized
            // again.
            _syncedRangeStart = null;
            PreviousOwner = successor;
            LastExpandedAt = context.Now;
            Version++;
        }

        _leaseExpiresAt = Instant.Max(_leaseExpiresAt, expiresAt);
    }

    /// <summary>
    /// Ends the lease if this node has not yet fetched the newest entries for its whole range. Called when the
    /// successor stops responding, because the successor may hold writes that this node lacks.
    /// </summary>
    public void ExpireLeaseIfNotFullySynced()
    {
        if (!IsFullySynced && _leaseExpiresAt != Instant.DistantFuture)
        {
            _leaseExpiresAt = Instant.Min(_leaseExpiresAt, new Instant(context.Now.Microseconds - 1));
        }
    }

    /// <summary>Takes over the whole ring with an unlimited lease, because no other node is known.</summary>
    public void OwnWholeRing()
    {
        MoveStart(context.Self.Id);
        _syncedRangeStart = context.Self.Id;
        _leaseExpiresAt = Instant.DistantFuture;
    }

    /// <summary>Replaces the unlimited lease with a normal one after another node has appeared.</summary>
    public void StopOwningWholeRing()
    {
        if (_leaseExpiresAt == Instant.DistantFuture)
        {
            _leaseExpiresAt = context.Now + context.Options.LeaseDuration;

            // Synchronize the range again. Other nodes may have accepted writes in it while this node considered itself
            // alone.
            _syncedRangeStart = null;
            LastExpandedAt = context.Now;
            Version++;
        }
    }
}
