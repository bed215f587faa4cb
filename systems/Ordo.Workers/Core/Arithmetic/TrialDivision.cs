using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Trial division by the primes below 60. This cheap test rules out about six in seven numbers.</summary>
internal static class TrialDivision
{
    /// <summary>Every composite number below this bound has a prime factor below 61.</summary>
    private const ulong ConclusiveUpperBound = 61 * 61;

    private static readonly OddPrime[] SmallOddPrimes = Array.ConvertAll<ulong, OddPrime>(
        [3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53, 59],
        prime => new OddPrime(prime)
    );

    /// <summary>
    /// The product of the odd primes up to 53, which fits in 64 bits. A large number is first reduced modulo this
    /// product. Testing the remainder for each prime then needs only 64-bit arithmetic.
    /// </summary>
    private static readonly BigInteger SmallOddPrimeProduct = 16294579238595022365UL;

    /// <summary>Returns whether a number is prime, or null if trial division is inconclusive.</summary>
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

    /// <summary>Returns whether a number greater than 53 has a prime factor of at most 53.</summary>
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

    /// <summary>Tests divisibility with a multiplication (Granlund and Montgomery 1994, §9).</summary>
    /// <remarks>
    /// Let p⁻¹ be the inverse of the prime p modulo 2⁶⁴. A number n is a multiple of p if and only if n · p⁻¹ mod 2⁶⁴
    /// is at most ⌊(2⁶⁴ − 1) / p⌋.
    /// </remarks>
    private readonly struct OddPrime(ulong value)
    {
        private readonly ulong _inverse = MontgomeryArithmetic.ComputeInverseModTwoPow64(value);
        private readonly ulong _maxQuotient = ulong.MaxValue / value;

        public ulong Value { get; } = value;

        public bool Divides(ulong number) => unchecked(number * _inverse) <= _maxQuotient;
    }
}
