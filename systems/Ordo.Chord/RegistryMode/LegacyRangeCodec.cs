using System.Globalization;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Legacy;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// A range as <c>deligate_ids</c> encodes it: a list of all its IDs, and the response for them.
/// </summary>
internal static class LegacyRangeCodec
{
    /// <summary>How many ids one call names.</summary>
    private const int IdsPerCall = 64 * 1024;

    /// <summary>
    /// How many ids are named in all. A ring of classic nodes is small; naming the ids of a wide one would take hours.
    /// </summary>
    private const int MaxIdsPerHandover = 1024 * 1024;

    /// <summary>The ids from one place, excluded, to another, a call at a time.</summary>
    public static IEnumerable<int[]> GetIdBatches(IdSpace space, RingId from, RingId to)
    {
        var size = 1L << space.Bits;
        var first = (long)space.IdToNumber(from) + 1;
        var last = (long)space.IdToNumber(to);
        last = last < first ? last + size : last;
        return Enumerable
            .Range(0, (int)Math.Min(MaxIdsPerHandover, last - first + 1))
            .Select(i => (int)((first + i) % size))
            .Chunk(IdsPerCall);
    }

    /// <summary>
    /// The key of an entry for a classic node: without one its id, which those nodes take for the id itself.
    /// </summary>
    public static string GetLegacyKey(IdSpace space, StoreEntry entry) =>
        entry.Name.Key ?? space.IdToNumber(entry.Name.KeyId).ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// What came back as entries: named when our own node sent them, else for whatever key has the place.
    /// </summary>
    public static List<StoreEntry> ToStoreEntries(IdSpace space, deligate_output response)
    {
        var entries = new List<StoreEntry>();
        for (var i = 0; i < Math.Min(response.Key.Count, response.Text.Count); i++)
        {
            // The name is empty for a text that our own node has from a classic one, without a key: the place says
            // which it is.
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
