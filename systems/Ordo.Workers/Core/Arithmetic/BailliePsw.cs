using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>A strong test to base 2 and a strong Lucas test: no composite number is known to pass both.</summary>
/// <remarks>
/// The two fail for numbers of different kinds, and below 2⁶⁴ none passes both (Baillie and Wagstaff 1980, "Lucas
/// pseudoprimes", with Pomerance and Selfridge).
/// </remarks>
internal static class BailliePsw
{
    /// <summary>Whether a number passes both; null when it was stopped before it knew.</summary>
    /// <param name="number">Odd, at least 3.</param>
    public static bool? IsProbablePrime(BigInteger number, Func<bool> shouldStop)
    {
        var passes = IsStrongProbablePrimeBase2(number, shouldStop);
        return passes == true ? StrongLucasPrimality.IsProbablePrime(number, shouldStop) : passes;
    }

    /// <summary>With n − 1 = d · 2ˢ, d odd: a prime n has 2ᵈ = 1, or −1 among 2ᵈ, 2²ᵈ, … before 2ⁿ⁻¹.</summary>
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
