using Ordo.Primitives;

namespace Ordo.Chord.Core.Keys;

/// <summary>
/// The ranges of other nodes that this one holds copies of, each as long as its owner keeps saying so.
/// </summary>
internal sealed class HeldReplicaRanges(NodeContext context)
{
    private readonly Dictionary<NodeRef, (RingId From, Instant ExpiresAt)> _rangesByOwner = [];

    /// <summary>
    /// How long a charge holds when it is not renewed: some rounds of comparing, of which one may be lost.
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

    /// <summary>Whether some owner wants a copy of this place held here.</summary>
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
