using System.Text;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The circle of IDs from 0 to 2^m − 1, on which both nodes and keys are placed.</summary>
/// <param name="Bits">The document's m, from 1 to <see cref="MaxBits"/>.</param>
internal sealed record IdSpace(int Bits)
{
    /// <summary>The document's protocol sends IDs as signed 32-bit numbers.</summary>
    public const int MaxBits = 31;

    public long Size => 1L << Bits;

    public int GetKeyId(string key) => (int)(Adler32.Compute(Encoding.UTF8.GetBytes(key)) % Size);

    public int Add(int id, int distance) => (int)((Size + id + distance) % Size);

    /// <summary>Returns the clockwise distance between two IDs.</summary>
    public int GetDistance(int from, int to) => Add(to, -from);

    /// <summary>Returns whether an ID is in (after, upTo]. If both are equal, that is the whole circle.</summary>
    public bool IsInRange(int id, int after, int upTo) =>
        after == upTo || GetDistance(id, upTo) < GetDistance(after, upTo);

    /// <summary>Returns the endless sequence from which the registry takes node IDs. IDs can repeat.</summary>
    /// <remarks>Like Python's <c>randint</c> with seed 0, it draws m + 1 bits until the value is an ID.</remarks>
    public IEnumerable<int> DrawNodeIds()
    {
        var random = new MersenneTwister(0);
        while (true)
        {
            var value = random.Next() >> (32 - (Bits + 1));
            if (value < Size)
            {
                yield return (int)value;
            }
        }
    }
}
