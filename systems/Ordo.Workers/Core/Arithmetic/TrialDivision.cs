using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// Trial division by the primes below 60: it decides six of seven numbers, at a fraction of another test's cost.
/// </summary>
internal static class TrialDivision
{
    /// <summary>Every number below that is prime when no prime from here divides it: 61 is the next one.</summary>
    private const ulong ConclusiveUpperBound = 61 * 61;

    private static readonly OddPrime[] SmallOddPrimes = Array.ConvertAll<ulong, OddPrime>(
        [3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53, 59],
        prime => new OddPrime(prime)
    );

    /// <summary>
    /// The largest product of the first odd primes in 64 bit, 3 · … · 53: one long division gives all remainders.
    /// </summary>
    private static readonly BigInteger SmallOddPrimeProduct = 16294579238595022365UL;

    /// <summary>Whether a number is prime; null when trial division does not tell.</summary>
    public static bool? TestPrimality(ulong number)
    {
        if (number % 2 == 0)
        {
            return number == 2;
        }

        foreach (var prime in SmallOddPrimes)
        {
            if (prime.Divides(number))
            {
                return number == prime.Value;
            }
        }

        return number < ConclusiveUpperBound ? number > 1 : null;
    }

    /// <summary>Whether 2 or a prime up to 53 divides a number, which is greater than all of them.</summary>
    public static bool HasSmallFactor(BigInteger number)
    {
        if (number.IsEven)
        {
            return true;
        }

        var remainder = (ulong)(number % SmallOddPrimeProduct);
        foreach (var prime in SmallOddPrimes.AsSpan(0, SmallOddPrimes.Length - 1))
        {
            if (prime.Divides(remainder))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A divisor without a division (Granlund and Montgomery 1994, §9).</summary>
    /// <remarks>
    /// n · p⁻¹ mod 2⁶⁴ maps the multiples of p, and nothing else, to the numbers up to ⌊(2⁶⁴ − 1) / p⌋.
    /// </remarks>
    private readonly struct OddPrime(ulong value)
    {
        private readonly ulong _inverse = MontgomeryArithmetic.ComputeInverseModTwoPow64(value);
        private readonly ulong _maxQuotient = ulong.MaxValue / value;

        public ulong Value { get; } = value;

        public bool Divides(ulong number) => unchecked(number * _inverse) <= _maxQuotient;
    }
}
