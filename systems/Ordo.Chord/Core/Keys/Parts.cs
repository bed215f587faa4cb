namespace Ordo.Chord.Core.Keys;

/// <summary>
/// Cuts a way round the ring into equal parts, to find where two nodes' entries differ without telling all of them.
/// </summary>
internal static class Parts
{
    /// <summary>How many parts a way is cut into: a power of two.</summary>
    public const int Count = 16;

    private const int Shift = 4;

    /// <summary>The ends of each part.</summary>
    public static List<(RingId From, RingId To)> Of(RingId from, RingId to)
    {
        var way = to - from;
        var step = way == RingId.Zero ? RingId.PowerOfTwo(RingId.Bits - Shift) : way >> Shift;
        if (step == RingId.Zero)
        {
            return [(from, to)];
        }

        var parts = new List<(RingId, RingId)>(Count);
        var start = from;
        for (var i = 0; i < Count; i++)
        {
            var end = i == Count - 1 ? to : start + step;
            parts.Add((start, end));
            start = end;
        }

        return parts;
    }

    /// <summary>Computes the digest of each part in one pass over the range.</summary>
    public static Digest[] Digests(KeyStore store, RingId from, RingId to)
    {
        var parts = Of(from, to);
        var digests = new Digest[parts.Count];
        var index = 0;
        foreach (var entry in store.In(from, to))
        {
            while (!entry.Name.Place.IsIn(parts[index].From, parts[index].To))
            {
                index++;
            }

            digests[index] = new Digest(digests[index].Count + 1, digests[index].Sum + entry.Hash());
        }

        return digests;
    }
}
