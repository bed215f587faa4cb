using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Greatest common divisors of whole numbers of any size.</summary>
internal static class GreatestCommonDivisor
{
    /// <summary>The greatest common divisor; not negative, and 0 only for two zeros.</summary>
    public static BigInteger Compute(BigInteger left, BigInteger right) =>
        BigInteger.GreatestCommonDivisor(left, right);
}
