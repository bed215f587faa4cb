using Ordo.Chord.Core;
using Ordo.Primitives;

namespace Ordo.Chord.RegistryMode;

/// <summary>Tracks the ranges of non-Ordo nodes that have recently left.</summary>
/// <remarks>
/// A leaving non-Ordo node deregisters, waits 1.5 seconds, and then saves its values on its successor. In each save
/// request, it sends the key's numeric ID in place of the key. To recognize these requests, this node treats a numeric
/// key as an ID if the number lies in a departed node's range.
/// </remarks>
internal sealed class DepartedLegacyNodeRanges
{
    /// <summary>
    /// How long the range of a departed node is remembered. The time allows for the 1.5 seconds that the node waits
    /// after deregistering, plus the time that it needs to save its values.
    /// </summary>
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly List<(RingId From, RingId To, Instant ExpiresAt)> _ranges = [];

    /// <summary>Records the ranges of the non-Ordo nodes that are missing from a new table.</summary>
    /// <param name="before">The previous table, or null if this is the first one.</param>
    /// <param name="legacyAddresses">The addresses of the non-Ordo nodes in the previous table.</param>
    public void OnRegistryTableChanged(
        Instant now,
        RegistryView? before,
        IReadOnlySet<string> legacyAddresses,
        RegistryView after
    )
    {
        _ranges.RemoveAll(range => range.ExpiresAt < now);
        if (before is null || legacyAddresses.Count == 0)
        {
            return;
        }

        var remaining = new HashSet<NodeRef>(after.OtherNodes);
        foreach (var node in before.OtherNodes)
        {
            if (legacyAddresses.Contains(node.Address) && !remaining.Contains(node))
            {
                _ranges.Add((before.GetRangeStart(node), node.Id, now + Retention));
            }
        }
    }

    /// <summary>Returns whether an ID belonged to a non-Ordo node that recently left.</summary>
    public bool CoversKeyId(Instant now, RingId id) =>
        _ranges.Exists(range => now <= range.ExpiresAt && id.IsInRange(range.From, range.To));
}
