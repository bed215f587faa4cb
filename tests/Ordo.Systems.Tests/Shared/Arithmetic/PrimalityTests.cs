using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Tests.Shared.Arithmetic;

public sealed class PrimalityTests
{
    [Theory]
    [InlineData(long.MinValue, false)]
    [InlineData(2305843009213693951, true)]
    [InlineData(2147483647L * 2147483647L, false)]
    [InlineData(9223372036854775783, true)]
    [InlineData(long.MaxValue, false)]
    public void Classifies_large_numbers(long number, bool isPrime) => Assert.Equal(isPrime, Primality.IsPrime(number));

    [Theory]
    [InlineData(-10L, 50_000)]
    [InlineData(4294967000L, 1_000)]
    public void Matches_trial_division(long first, int count)
    {
        for (var number = first; number < first + count; number++)
        {
            Assert.True(IsPrimeByTrialDivision(number) == Primality.IsPrime(number), $"{number}");
        }
    }

    // These composites pass the test for the first 2 to 11 prime bases. See Jaeschke (1993) and Jiang and Deng (2014).
    [Theory]
    [InlineData(1373653L)]
    [InlineData(25326001L)]
    [InlineData(3215031751L)]
    [InlineData(2152302898747L)]
    [InlineData(3474749660383L)]
    [InlineData(341550071728321L)]
    [InlineData(3825123056546413051L)]
    public void Strong_pseudoprimes_are_not_prime(long number) => Assert.False(Primality.IsPrime(number));

    private static bool IsPrimeByTrialDivision(long number)
    {
        for (var divisor = 2L; divisor * divisor <= number; divisor++)
        {
            if (number % divisor == 0)
            {
                return false;
            }
        }

        return number > 1;
    }
}
