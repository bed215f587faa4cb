using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>The binary digits of a number, as the powers of a modulus go through them.</summary>
internal static class BinaryDigits
{
    /// <summary>The digits of a number that is not negative, the highest one first; none for 0.</summary>
    public static IEnumerable<bool> EnumerateFromMostSignificant(BigInteger number)
    {
        var bytes = number.ToByteArray(isUnsigned: true);
        for (var bitIndex = (int)number.GetBitLength() - 1; bitIndex >= 0; bitIndex--)
        {
            yield return ((bytes[bitIndex / 8] >> (bitIndex % 8)) & 1) != 0;
        }
    }
}
