using System.Globalization;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Legacy;
using Ordo.CommandLine;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// Converts ranges and entries for <c>deligate_ids</c>, the gRPC call with which non-Ordo nodes transfer keys. Its
/// request lists every ID of a range individually.
/// </summary>
internal static class LegacyRangeCodec
{
    private const int IdsPerCall = 64 * 1024;

    /// <summary>
    /// The maximum number of key IDs that a node requests in one handover. The requests list each ID individually, so a
    /// large range would take hours. Rings with non-Ordo nodes have few IDs.
    /// </summary>
    private const int MaxIdsPerHandover = 1024 * 1024;

    /// <summary>Lists the IDs in (from, to], with one batch for each call.</summary>
    /// <exception cref="CommandException">The range has too many IDs for one handover.</exception>
    public static IEnumerable<int[]> GetIdBatches(IdSpace space, RingId from, RingId to)
    {
        var size = 1L << space.Bits;
        var first = (long)space.IdToNumber(from) + 1;
        var last = (long)space.IdToNumber(to);
        last = last < first ? last + size : last;
        var count = last - first + 1;
        if (count > MaxIdsPerHandover)
        {
            throw new CommandException(
                $"cannot take over a range of {count} IDs from a non-Ordo node. The limit is {MaxIdsPerHandover} IDs. "
                    + $"Use a ring whose IDs have at most {int.Log2(MaxIdsPerHandover)} bits."
            );
        }

        return Enumerable.Range(0, (int)count).Select(i => (int)((first + i) % size)).Chunk(IdsPerCall);
    }

    /// <summary>
    /// Returns the key to send to a non-Ordo node. If only the key's ID is known, returns the ID in decimal. Non-Ordo
    /// nodes treat a numeric key as an ID.
    /// </summary>
    public static string GetLegacyKey(IdSpace space, StoreEntry entry) =>
        entry.Name.Key ?? space.IdToNumber(entry.Name.KeyId).ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Converts a handover response to entries. An Ordo node sends the text of each key. A non-Ordo node sends only the
    /// key's numeric ID, so the key of the resulting entry is null.
    /// </summary>
    public static List<StoreEntry> ToStoreEntries(IdSpace space, deligate_output response)
    {
        var entries = new List<StoreEntry>();
        for (var i = 0; i < Math.Min(response.Key.Count, response.Text.Count); i++)
        {
            // An empty name can mean that the key is the empty string, or that the key is unknown. Use the name as the
            // key only if it hashes to the entry's ID.
            var keyId = space.NumberToId(response.Key[i]);
            var key = i < response.Name.Count && space.HashKey(response.Name[i]) == keyId ? response.Name[i] : null;
            entries.Add(
                new StoreEntry(
                    new EntryName(keyId, key),
                    response.Text[i],
                    new EntryVersion(1, (ulong)Random.Shared.NextInt64() | 1),
                    []
                )
            );
        }

        return entries;
    }
}
