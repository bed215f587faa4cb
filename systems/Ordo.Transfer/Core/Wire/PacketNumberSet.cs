using System.Numerics;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// A set of packet numbers within a moving window, one bit for each: what is on the way, what has arrived.
/// </summary>
internal sealed class PacketNumberSet
{
    /// <summary>
    /// The numbers of a window: 12 MB in datagrams of 1 472 bytes, which is 120 MB/s at a round trip of 100 ms.
    /// </summary>
    /// <remarks>An acknowledgement has a bit for each, 1 KB at most, and fits in the smallest datagram.</remarks>
    public const int Capacity = 8192;

    public const int BitsPerWord = 64;

    /// <summary>
    /// How many numbers there may be from the first to the last: then no word holds bits of both ends of the window.
    /// </summary>
    public const int UsableCapacity = Capacity - BitsPerWord;

    private const int WordCount = Capacity / BitsPerWord;

    private readonly ulong[] _words = new ulong[WordCount];

    /// <summary>The word of bits that <paramref name="number"/> is in.</summary>
    public ulong GetWord(long number) => _words[(number / BitsPerWord) % WordCount];

    /// <summary>Whether <paramref name="number"/> is in the set.</summary>
    public bool Contains(long number) => (GetWord(number) >> (int)(number % BitsPerWord) & 1) != 0;

    public void Add(long number) => _words[(number / BitsPerWord) % WordCount] |= 1UL << (int)(number % BitsPerWord);

    public void Remove(long number) =>
        _words[(number / BitsPerWord) % WordCount] &= ~(1UL << (int)(number % BitsPerWord));

    /// <summary>Takes all numbers out from <paramref name="from"/> to before <paramref name="to"/>.</summary>
    public void RemoveRange(long from, long to)
    {
        for (var number = from; number < to; )
        {
            var count = (int)Math.Min(BitsPerWord - (number % BitsPerWord), to - number);
            var mask = count == BitsPerWord ? ulong.MaxValue : (1UL << count) - 1;
            _words[(number / BitsPerWord) % WordCount] &= ~(mask << (int)(number % BitsPerWord));
            number += count;
        }
    }

    /// <summary>
    /// The first number of the set from <paramref name="from"/> on; <paramref name="to"/> when none is before that.
    /// </summary>
    public long FindFirst(long from, long to)
    {
        while (from < to)
        {
            var remainingBits = GetWord(from) >> (int)(from % BitsPerWord);
            if (remainingBits != 0)
            {
                return Math.Min(to, from + BitOperations.TrailingZeroCount(remainingBits));
            }

            from = ((from / BitsPerWord) + 1) * BitsPerWord;
        }

        return to;
    }
}
