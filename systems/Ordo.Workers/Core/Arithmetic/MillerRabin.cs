using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// The strong test of Miller and Rabin, with bases that leave no doubt: every composite number in range fails one.
/// </summary>
internal static class MillerRabin
{
    /// <summary>
    /// Proven for numbers below 4 759 123 141, so for 32 bit (Jaeschke 1993, "On strong pseudoprimes to several
    /// bases").
    /// </summary>
    private static ReadOnlySpan<ulong> BasesFor32Bit => [2, 7, 61];

    /// <summary>
    /// Proven for 64 bit: found by Jim Sinclair (2011, miller-rabin.appspot.com), verified with Feitsma's pseudoprimes.
    /// </summary>
    private static ReadOnlySpan<ulong> BasesFor64Bit => [2, 325, 9375, 28178, 450775, 9780504, 1795265022];

    /// <summary>Whether a number is prime; proven.</summary>
    /// <param name="number">Odd, and greater than 61, so that none of the bases is a multiple of it.</param>
    public static bool IsPrime(ulong number) =>
        PassesAllBases(number, number <= uint.MaxValue ? BasesFor32Bit : BasesFor64Bit);

    /// <summary>Whether a number looks prime to each of some bases.</summary>
    /// <param name="number">Odd, at least 3.</param>
    /// <param name="bases">None of them a multiple of the number.</param>
    public static bool PassesAllBases(ulong number, ReadOnlySpan<ulong> bases)
    {
        var montgomery = new MontgomeryArithmetic(number);
        foreach (var candidate in bases)
        {
            if (!PassesBase(montgomery, montgomery.ToMontgomeryForm(candidate), number - 1))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>With n − 1 = d · 2ˢ, d odd: a prime n has aᵈ = 1, or −1 among aᵈ, a²ᵈ, … before aⁿ⁻¹.</summary>
    private static bool PassesBase(MontgomeryArithmetic montgomery, ulong witness, ulong numberMinusOne)
    {
        var squarings = BitOperations.TrailingZeroCount(numberMinusOne);
        var power = montgomery.Power(witness, numberMinusOne >> squarings);
        if (power == montgomery.One)
        {
            return true;
        }

        for (; squarings > 0; squarings--)
        {
            if (power == montgomery.MinusOne)
            {
                return true;
            }

            power = montgomery.Multiply(power, power);
        }

        return false;
    }
}
