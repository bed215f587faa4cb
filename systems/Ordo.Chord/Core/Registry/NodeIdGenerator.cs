namespace Ordo.Chord.Core.Registry;

/// <summary>
/// The ids that a registry offers to nodes: uniform from 0 to 2^m − 1, the same in every registry.
/// </summary>
/// <remarks>
/// An id may come again; whoever gives ids to nodes passes over those that are taken. A number of m + 1 bits is drawn
/// until it fits, which is how CPython's <c>randint</c> draws below a power of two.
/// </remarks>
internal sealed class NodeIdGenerator
{
    private const uint Seed = 0;

    private readonly MersenneTwister _random = new(Seed);
    private readonly int _idBits;

    /// <summary>Begins the sequence of a ring of 2^<paramref name="bits"/> places, 1 to 31.</summary>
    public NodeIdGenerator(int bits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bits, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bits, IdSpace.MaxLegacyBits);
        _idBits = bits;
    }

    /// <summary>How many numbers were drawn, those included that did not fit: where the sequence stands.</summary>
    public long RandomDrawCount { get; private set; }

    /// <summary>The sequence as it stands after so many numbers.</summary>
    public static NodeIdGenerator FromPosition(int bits, long position)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        var generator = new NodeIdGenerator(bits);
        while (generator.RandomDrawCount < position)
        {
            generator.NextRandom();
        }

        return generator;
    }

    public int Next()
    {
        uint value;
        do
        {
            value = NextRandom() >> (31 - _idBits);
        } while (value >= 1u << _idBits);
        return (int)value;
    }

    private uint NextRandom()
    {
        RandomDrawCount++;
        return _random.Next();
    }
}
