using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// A deterministic Miller-Rabin primality test. Its bases are chosen so that every composite 64-bit number fails the
/// test for at least one base.
/// </summary>
internal static class MillerRabin
{
    /// <summary>
    /// These bases detect every composite number below 4,759,123,141 (Jaeschke 1993, "On strong pseudoprimes to several
    /// bases").
    /// </summary>
    private static ReadOnlySpan<ulong> BasesFor32Bit => [2, 7, 61];

    /// <summary>
    /// These bases detect every composite number below 2⁶⁴. Jim Sinclair found them (2011, miller-rabin.appspot.com),
    /// and they were verified against Feitsma's list of pseudoprimes.
    /// </summary>
    private static ReadOnlySpan<ulong> BasesFor64Bit => [2, 325, 9375, 28178, 450775, 9780504, 1795265022];

    /// <summary>Returns whether a number is prime. The result is exact.</summary>
    /// <param name="number">
    /// The odd number to test. It must be greater than 61, so that no base is a multiple of it.
    /// </param>
    public static bool IsPrime(ulong number) =>
        PassesAllBases(number, number <= uint.MaxValue ? BasesFor32Bit : BasesFor64Bit);

    /// <summary>Returns whether a number is a strong probable prime to all given bases.</summary>
    /// <param name="number">The number to test. It must be odd and at least 3.</param>
    /// <param name="bases">The bases to test. No base may be a multiple of <paramref name="number"/>.</param>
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

    /// <summary>
    /// Tests a number n with one base a. Let n − 1 = d · 2ˢ with d odd. If n is prime, then either aᵈ ≡ 1, or one of
    /// the first s terms of aᵈ, a²ᵈ, a⁴ᵈ, … is −1 modulo n.
    /// </summary>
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
