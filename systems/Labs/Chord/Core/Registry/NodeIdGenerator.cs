namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>Generates uniformly distributed node IDs from 0 to 2^m − 1, in the same order in every registry.</summary>
/// <remarks>
/// IDs can repeat, so the caller must skip those in use. Like CPython's <c>randint</c>, the generator draws m + 1 bits
/// until the value is in range. It therefore assigns the same IDs as the document's registry.
/// </remarks>
internal sealed class NodeIdGenerator
{
    private const uint Seed = 0;

    private readonly MersenneTwister _random = new(Seed);
    private readonly int _idBits;

    /// <summary>Creates a generator for IDs of 1 to 31 bits.</summary>
    public NodeIdGenerator(int bits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bits, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bits, IdSpace.MaxRegistryBits);
        _idBits = bits;
    }

    /// <summary>
    /// How many random numbers the generator has drawn. The count includes numbers that were too large to be IDs.
    /// </summary>
    public long RandomDrawCount { get; private set; }

    /// <summary>Restores a generator from a saved <see cref="RandomDrawCount"/>.</summary>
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
