namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>
/// Splits a range into equal parts, so that two nodes can find their differences without listing every entry.
/// </summary>
internal static class RangeSplitter
{
    /// <summary>The number of parts. It must be a power of two.</summary>
    public const int SubrangeCount = 16;

    private const int SubrangeCountLog2 = 4;

    /// <summary>Returns the bounds of each part, or the range itself if it is too small to split.</summary>
    public static List<(RingId From, RingId To)> Split(RingId from, RingId to)
    {
        var length = to - from;
        var step =
            length == RingId.Zero
                ? RingId.PowerOfTwo(RingId.BitCount - SubrangeCountLog2)
                : length >> SubrangeCountLog2;
        if (step == RingId.Zero)
        {
            return [(from, to)];
        }

        var subranges = new List<(RingId, RingId)>(SubrangeCount);
        var start = from;
        for (var i = 0; i < SubrangeCount; i++)
        {
            var end = i == SubrangeCount - 1 ? to : start + step;
            subranges.Add((start, end));
            start = end;
        }

        return subranges;
    }

    /// <summary>Computes the digest of each part in one pass over the range.</summary>
    public static RangeDigest[] ComputeDigests(KeyStore store, RingId from, RingId to)
    {
        var subranges = Split(from, to);
        var digests = new RangeDigest[subranges.Count];
        var index = 0;
        foreach (var entry in store.GetEntriesInRange(from, to))
        {
            while (!entry.Name.KeyId.IsInRange(subranges[index].From, subranges[index].To))
            {
                index++;
            }

            digests[index] = new RangeDigest(
                digests[index].Count + 1,
                digests[index].HashSum + entry.GetKeyAndVersionHash()
            );
        }

        return digests;
    }
}
