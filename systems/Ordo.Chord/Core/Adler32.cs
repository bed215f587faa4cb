namespace Ordo.Chord.Core;

/// <summary>
/// The checksum of zlib (RFC 1950, §8.2), by which the teaching ring gives keys their places.
/// </summary>
internal static class Adler32
{
    private const uint Modulus = 65521;

    /// <summary>The checksum, 32 bits; 1 for no bytes at all.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes)
    {
        uint sum = 1;
        uint sumOfSums = 0;
        foreach (var value in bytes)
        {
            sum = (sum + value) % Modulus;
            sumOfSums = (sumOfSums + sum) % Modulus;
        }

        return (sumOfSums << 16) | sum;
    }
}
