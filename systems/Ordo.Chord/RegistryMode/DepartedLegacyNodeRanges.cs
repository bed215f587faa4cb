using Ordo.Chord.Core;
using Ordo.Primitives;

namespace Ordo.Chord.RegistryMode;

/// <summary>The places of classic nodes that have left a short while ago: there a number as a key is a place.</summary>
/// <remarks>
/// Such a node gives its place back first, waits 1.5 s, and then saves everything on its successor, with the number of
/// the place instead of the key.
/// </remarks>
internal sealed class DepartedLegacyNodeRanges
{
    /// <summary>The 1.5 s that such a node waits, and the time to save what it has.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly List<(RingId From, RingId To, Instant ExpiresAt)> _ranges = [];

    /// <summary>Notes who stood in one table of the registry and stands no more in the next.</summary>
    /// <param name="before">The table before; null when there was none.</param>
    /// <param name="legacyAddresses">The addresses in it that speak the classic protocol only.</param>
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

    /// <summary>Whether a place belonged to such a node.</summary>
    public bool CoversKeyId(Instant now, RingId id) =>
        _ranges.Exists(range => now <= range.ExpiresAt && id.IsInRange(range.From, range.To));
}
