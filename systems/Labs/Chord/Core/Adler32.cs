namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The Adler-32 checksum (RFC 1950, §8.2), which maps keys to IDs.</summary>
internal static class Adler32
{
    private const uint Modulus = 65521;

    /// <summary>Computes the checksum, which is 1 for empty input.</summary>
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
