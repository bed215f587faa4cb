using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Enumerates the bits of an exponent for square-and-multiply algorithms.</summary>
internal static class BinaryDigits
{
    /// <summary>Yields the bits of a non-negative number. The sequence is empty for 0.</summary>
    public static IEnumerable<bool> EnumerateFromMostSignificant(BigInteger number)
    {
        var bytes = number.ToByteArray(isUnsigned: true);
        for (var bitIndex = (int)number.GetBitLength() - 1; bitIndex >= 0; bitIndex--)
        {
            yield return ((bytes[bitIndex / 8] >> (bitIndex % 8)) & 1) != 0;
        }
    }
}
