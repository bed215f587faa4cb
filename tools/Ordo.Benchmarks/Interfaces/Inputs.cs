namespace Ordo.Benchmarks.Interfaces;

/// <summary>Derives all keys, names and data from a seed.</summary>
/// <remarks>The drivers in Python and TypeScript cut the same texts from <see cref="Pool"/>.</remarks>
internal sealed class Inputs(int seed)
{
    private const int PoolLength = 32_768;
    private const int Stride = 7919;
    private const int SuffixLength = 8;

    public string Pool { get; } = new Random(seed).GetHexString(2 * PoolLength, lowercase: true);

    /// <summary>Returns a random text that ends with its index, which makes it unique.</summary>
    public string GetText(long index, int length) =>
        $"{Pool.AsSpan((int)(index * Stride % PoolLength), length - SuffixLength)}{index:x8}";
}
