using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The ranges that this node replicates for other nodes. A range expires unless its owner renews it.</summary>
internal sealed class HeldReplicaRanges(NodeContext context)
{
    private readonly Dictionary<NodeRef, (RingId From, Instant ExpiresAt)> _rangesByOwner = [];

    /// <summary>
    /// How long this node remains a replica of a range after the owner last renewed the range. The time spans several
    /// synchronization rounds, so that one missed round does not make the range expire.
    /// </summary>
    public System.TimeSpan TimeToLive { get; } =
        (context.Options.ReplicaSyncInterval * 3)
        + (context.Options.ResponseTimeout * context.Options.MaxRequestAttempts);

    public void AddOrRenewRange(NodeRef owner, RingId from) => _rangesByOwner[owner] = (from, context.Now + TimeToLive);

    public void RemoveExpired()
    {
        foreach (var (owner, assignment) in _rangesByOwner)
        {
            if (assignment.ExpiresAt < context.Now)
            {
                _rangesByOwner.Remove(owner);
            }
        }
    }

    /// <summary>Returns whether this node replicates an ID for any owner.</summary>
    public bool CoversKeyId(RingId id)
    {
        foreach (var (owner, assignment) in _rangesByOwner)
        {
            if (id.IsInRange(assignment.From, owner.Id))
            {
                return true;
            }
        }

        return false;
    }
}
