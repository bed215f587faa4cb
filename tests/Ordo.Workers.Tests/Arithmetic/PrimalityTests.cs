using System.Numerics;
using FsCheck;
using FsCheck.Fluent;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Tests.Arithmetic;

public sealed class PrimalityTests
{
    /// <summary>
    /// The Miller-Rabin bases for cross-checking the code under test. The first twelve primes give exact results for
    /// numbers up to 3.18 · 10²³ (Sorenson and Webster 2015).
    /// </summary>
    private static readonly ulong[] ReferenceMillerRabinBases = [2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37];

    private static Arbitrary<ulong> RandomUInt64Generator { get; } =
        Gen.Choose(0, int.MaxValue)
            .Two()
            .Select(halves => ((ulong)halves.Item1 << 33) ^ (ulong)halves.Item2)
            .ToArbitrary();

    public static TheoryData<string, bool> KnownPrimalityCases =>
        new()
        {
            { "-9223372036854775808", false },
            { "-7", false },
            { "-1", false },
            { "0", false },
            { "1", false },
            { "2", true },
            { "3", true },
            { "4", false },
            { "3721", false },
            { "3727", true },
            { "2147483647", true },
            { "4294967291", true },
            { "4294967295", false },
            { "4294967311", true },
            { "4759123141", false },
            { "2305843009213693951", true },
            { "9223372036854775783", true },
            { "9223372036854775807", false },
            { "18446744073709551557", true },
            { "18446744073709551615", false },
            { "18446744073709551616", false },
            { "18446744073709551629", true },
            { "18446744030759878681", false }, // 4294967291²
            { "340282366920938460843936948965011886881", false }, // the product of the two largest 64-bit primes
            { "170141183460469231731687303715884105727", true }, // 2¹²⁷ − 1
            { "340282366920938463463374607431768211455", false }, // 2¹²⁸ − 1
            { "162259276829213363391578010288127", true }, // 2¹⁰⁷ − 1
            { "340282366920938463463374607431768211297", true }, // 2¹²⁸ − 159
        };

    [Theory]
    [MemberData(nameof(KnownPrimalityCases))]
    public void Classifies_known_primes_and_non_primes(string text, bool isPrime)
    {
        var number = BigInteger.Parse(text);
        Assert.Equal(isPrime, Primality.IsPrime(number));
        if (number >= long.MinValue && number <= long.MaxValue)
        {
            Assert.Equal(isPrime, Primality.IsPrime((long)number));
        }

        if (number >= 0 && number <= ulong.MaxValue)
        {
            Assert.Equal(isPrime, Primality.IsPrime((ulong)number));
        }
    }

    [Fact]
    public void Matches_the_sieve_for_small_numbers()
    {
        var isPrime = ReferencePrimality.SieveUpTo(2_000_000);
        for (var number = 0; number < isPrime.Length; number++)
        {
            Assert.True(isPrime[number] == Primality.IsPrime((ulong)number), $"{number}");
        }
    }

    [Fact]
    public void Matches_trial_division_for_32_bit_numbers()
    {
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), half => Enumerable
                    .Range(0, 2)
                    .All(odd =>
                    {
                        var number = ((uint)half * 2) + (uint)odd;
                        return Primality.IsPrime(number) == ReferencePrimality.IsPrimeByTrialDivision(number);
                    }))
            .CheckWithTestSeed();
    }

    [Fact]
    public void Matches_two_other_algorithms_for_64_bit_numbers()
    {
        Prop.ForAll(RandomUInt64Generator, start => Enumerable
                    .Range(0, 50)
                    .All(step =>
                    {
                        var number = (start | 1) + (2 * (ulong)step);
                        var isPrime = Primality.IsPrime(number);
                        return number < 41
                            || (
                                isPrime == MillerRabin.PassesAllBases(number, ReferenceMillerRabinBases)
                                && isPrime == BailliePsw.IsProbablePrime(number, NeverRequestCancellation)
                            );
                    }))
            .CheckWithTestSeed();
    }

    [Fact]
    public void Baillie_PSW_matches_the_sieve_for_small_odd_numbers()
    {
        var isPrime = ReferencePrimality.SieveUpTo(100_000);
        for (var number = 3; number < isPrime.Length; number += 2)
        {
            Assert.True(isPrime[number] == BailliePsw.IsProbablePrime(number, NeverRequestCancellation), $"{number}");
        }
    }

    [Fact]
    public void Product_of_two_primes_is_not_prime()
    {
        Prop.ForAll(RandomUInt64Generator, RandomUInt64Generator, (left, right) =>
            {
                var (first, second) = (FindNextPrime(left), FindNextPrime(right));
                return !Primality.IsPrime((BigInteger)first * second) && !Primality.IsPrime((BigInteger)first * first);
            })
            .CheckWithTestSeed();
    }

    [Fact]
    public void Primality_test_of_a_large_number_can_be_canceled_at_every_step()
    {
        var number = (BigInteger.One << 127) - 1;
        var stopChecks = 0;
        Assert.True(Primality.IsPrime(number, () => ++stopChecks < 0));
        for (var stopAtCheck = 1; stopAtCheck <= stopChecks; stopAtCheck++)
        {
            var remaining = stopAtCheck;
            Assert.Null(Primality.IsPrime(number, () => --remaining == 0));
        }
    }

    private static ulong FindNextPrime(ulong start)
    {
        var number = start | 1;
        while (!Primality.IsPrime(number))
        {
            number += 2;
        }

        return number;
    }

    private static bool NeverRequestCancellation() => false;
}
