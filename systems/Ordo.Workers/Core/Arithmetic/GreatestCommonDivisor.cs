using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Greatest common divisors of whole numbers of any size.</summary>
internal static class GreatestCommonDivisor
{
    /// <summary>Returns the greatest common divisor, which is positive unless both numbers are 0.</summary>
    public static BigInteger Compute(BigInteger left, BigInteger right) =>
        BigInteger.GreatestCommonDivisor(left, right);
}
