namespace Ordo.Systems.Shared.Core.Arithmetic;

/// <summary>The Miller-Rabin primality test. Trial division would take seconds for a large 64-bit prime.</summary>
internal static class Primality
{
    /// <summary>
    /// No composite 64-bit number passes the test for all of the first twelve primes (Sorenson and Webster 2015,
    /// "Strong pseudoprimes to twelve prime bases").
    /// </summary>
    private static readonly long[] Bases = [2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37];

    /// <summary>Returns whether a number is prime. The result is exact. Numbers below 2 are not prime.</summary>
    public static bool IsPrime(long number)
    {
        if (number < 2)
        {
            return false;
        }

        foreach (var prime in Bases)
        {
            if (number % prime == 0)
            {
                return number == prime;
            }
        }

        return Array.TrueForAll(Bases, testBase => PassesTest(number, testBase));
    }

    /// <summary>
    /// Tests a number n with one base a. Let n − 1 = d · 2ˢ with d odd. If n is prime, then either aᵈ ≡ 1, or one of
    /// the first s terms of aᵈ, a²ᵈ, a⁴ᵈ, … is −1 modulo n.
    /// </summary>
    private static bool PassesTest(long number, long testBase)
    {
        var termCount = (int)long.TrailingZeroCount(number - 1);
        var term = Power(testBase, (number - 1) >> termCount, number);
        if (term == 1)
        {
            return true;
        }

        for (var index = 0; index < termCount; index++)
        {
            if (term == number - 1)
            {
                return true;
            }

            term = Multiply(term, term, number);
        }

        return false;
    }

    private static long Power(long value, long exponent, long modulus)
    {
        var result = 1L;
        for (; exponent > 0; exponent /= 2)
        {
            if (long.IsOddInteger(exponent))
            {
                result = Multiply(result, value, modulus);
            }

            value = Multiply(value, value, modulus);
        }

        return result;
    }

    private static long Multiply(long left, long right, long modulus) => (long)((Int128)left * right % modulus);
}
