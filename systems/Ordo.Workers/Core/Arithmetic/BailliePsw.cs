using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// The Baillie-PSW primality test, which combines a Miller-Rabin test to base 2 with a strong Lucas test. No composite
/// number is known to pass both tests.
/// </summary>
/// <remarks>
/// Each test wrongly accepts some composite numbers, but the two tests accept different ones. It has been verified that
/// no composite below 2⁶⁴ passes both. See Baillie and Wagstaff 1980, "Lucas pseudoprimes", and the related work of
/// Pomerance and Selfridge.
/// </remarks>
internal static class BailliePsw
{
    /// <summary>Returns whether a number passes both tests, or null if the calculation was stopped.</summary>
    /// <param name="number">The number to test. It must be odd and at least 3.</param>
    public static bool? IsProbablePrime(BigInteger number, Func<bool> shouldStop)
    {
        var passes = IsStrongProbablePrimeBase2(number, shouldStop);
        return passes == true ? StrongLucasPrimality.IsProbablePrime(number, shouldStop) : passes;
    }

    /// <summary>
    /// Runs the Miller-Rabin test to base 2 on a number n. Let n − 1 = d · 2ˢ with d odd. If n is prime, then either 2ᵈ
    /// ≡ 1, or one of the first s terms of 2ᵈ, 2²ᵈ, 2⁴ᵈ, … is −1 modulo n.
    /// </summary>
    public static bool? IsStrongProbablePrimeBase2(BigInteger number, Func<bool> shouldStop)
    {
        var minusOne = number - 1;
        var squarings = (int)BigInteger.TrailingZeroCount(minusOne);
        var power = BigInteger.One;
        foreach (var bit in BinaryDigits.EnumerateFromMostSignificant(minusOne >> squarings))
        {
            if (shouldStop())
            {
                return null;
            }

            power = power * power % number;
            if (bit)
            {
                power += power;
                power -= power >= number ? number : 0;
            }
        }

        if (power.IsOne)
        {
            return true;
        }

        for (; squarings > 0 && power != minusOne; squarings--)
        {
            if (shouldStop())
            {
                return null;
            }

            power = power * power % number;
        }

        return squarings > 0;
    }
}
