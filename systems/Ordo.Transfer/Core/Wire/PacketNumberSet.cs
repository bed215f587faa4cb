using System.Numerics;

namespace Ordo.Transfer.Core.Wire;

/// <summary>A circular bitmap of the packet numbers in a sliding window.</summary>
internal sealed class PacketNumberSet
{
    /// <summary>
    /// How many packet numbers the set can hold. This limits the packets in flight. With 1,472-byte datagrams, the
    /// limit allows 120 MB/s at an RTT of 100 ms.
    /// </summary>
    /// <remarks>The bitmap needs 1 KiB, so it fits in one acknowledgment even at the smallest datagram size.</remarks>
    public const int Capacity = 8192;

    public const int BitsPerWord = 64;

    /// <summary>
    /// How many consecutive packet numbers may be in use at once. One 64-bit word of the circular bitmap stays unused,
    /// so that the oldest and newest numbers cannot wrap around into the same word.
    /// </summary>
    public const int UsableCapacity = Capacity - BitsPerWord;

    private const int WordCount = Capacity / BitsPerWord;

    private readonly ulong[] _words = new ulong[WordCount];

    /// <summary>Returns the word that contains the bit for <paramref name="number"/>.</summary>
    public ulong GetWord(long number) => _words[(number / BitsPerWord) % WordCount];

    public bool Contains(long number) => (GetWord(number) >> (int)(number % BitsPerWord) & 1) != 0;

    public void Add(long number) => _words[(number / BitsPerWord) % WordCount] |= 1UL << (int)(number % BitsPerWord);

    public void Remove(long number) =>
        _words[(number / BitsPerWord) % WordCount] &= ~(1UL << (int)(number % BitsPerWord));

    /// <summary>Removes the numbers in the half-open range [from, to).</summary>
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

    /// <summary>Returns the first number of the set in [from, to), or <paramref name="to"/> if none is found.</summary>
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
