using System.Numerics;
using FsCheck.Fluent;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Tests.Arithmetic;

/// <summary>
/// Tests the arithmetic behind the primality tests. Its results must equal those of <see cref="BigInteger"/>.
/// </summary>
public sealed class MontgomeryArithmeticTests
{
    private static readonly BigInteger MontgomeryRadix = BigInteger.One << 64;

    [Fact]
    public void Power_matches_BigInteger_ModPow()
    {
        Prop.ForAll(
                ArbMap.Default.ArbFor<ulong>(),
                ArbMap.Default.ArbFor<ulong>(),
                ArbMap.Default.ArbFor<ulong>(),
                (seed, residue, exponent) =>
                    new[] { (seed * 0x9E3779B97F4A7C15) | 1, (seed | 1) + 2, ulong.MaxValue - (2 * (seed % 1000)) }
                        .Where(modulus => modulus > 1)
                        .All(modulus =>
                        {
                            var montgomery = new MontgomeryArithmetic(modulus);
                            return montgomery.Power(montgomery.ToMontgomeryForm(residue), exponent)
                                == BigInteger.ModPow(residue, exponent, modulus) * MontgomeryRadix % modulus;
                        })
            )
            .CheckWithTestSeed();
    }

    [Theory]
    [InlineData(3UL)]
    [InlineData(4294967295UL)]
    [InlineData(9223372036854775809UL)]
    [InlineData(18446744073709551615UL)]
    public void One_and_minus_one_have_the_correct_Montgomery_form(ulong modulus)
    {
        var montgomery = new MontgomeryArithmetic(modulus);
        Assert.Equal(MontgomeryRadix % modulus, montgomery.One);
        Assert.Equal(montgomery.ToMontgomeryForm(modulus - 1), montgomery.MinusOne);
        Assert.Equal(montgomery.One, montgomery.Multiply(montgomery.MinusOne, montgomery.MinusOne));
        Assert.Equal(1UL, unchecked(modulus * MontgomeryArithmetic.ComputeInverseModTwoPow64(modulus)));
    }

    [Fact]
    public void Jacobi_symbol_matches_Eulers_criterion_and_is_multiplicative()
    {
        int[] primes = [3, 5, 7, 11, 13, 101, 7919];
        for (var numerator = -201; numerator <= 201; numerator += 2)
        {
            foreach (var prime in primes)
            {
                var euler = BigInteger.ModPow(((numerator % prime) + prime) % prime, (prime - 1) / 2, prime);
                Assert.Equal(euler == prime - 1 ? -1 : (int)euler, JacobiSymbol.Compute(numerator, prime));
                Assert.Equal(
                    JacobiSymbol.Compute(numerator, prime) * JacobiSymbol.Compute(numerator, 1009),
                    JacobiSymbol.Compute(numerator, prime * 1009)
                );
            }
        }
    }

    [Fact]
    public void Integer_square_root_rounds_down()
    {
        Prop.ForAll(ArbMap.Default.ArbFor<BigInteger>(), number =>
            {
                var root = BigInteger.Abs(number);
                var square = root * root;
                return SquareRoot.Floor(square) == root
                    && SquareRoot.IsPerfectSquare(square)
                    && SquareRoot.Floor(square + (2 * root)) == root
                    && (
                        root.IsZero
                        || (SquareRoot.Floor(square - 1) == root - 1 && !SquareRoot.IsPerfectSquare(square + 1))
                    );
            })
            .CheckWithTestSeed();
        Assert.False(SquareRoot.IsPerfectSquare(2));
    }
}
