using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>The symbol of Jacobi, (a/n): 1, −1, or 0 when the two share a divisor.</summary>
internal static class JacobiSymbol
{
    /// <summary>(a/n) for a small a: by the law of reciprocity the large number is needed once, modulo a.</summary>
    /// <param name="numerator">a: odd.</param>
    /// <param name="number">n: odd, positive.</param>
    public static int Compute(int numerator, BigInteger number)
    {
        var magnitude = numerator < 0 ? -(long)numerator : numerator;
        var numberMod4 = (int)(number % 4);
        var sign = numerator < 0 && numberMod4 == 3 ? -1 : 1;
        return sign * GetReciprocitySign(numberMod4, magnitude) * Compute((long)(number % magnitude), magnitude);
    }

    /// <summary>(a/n) by halving and exchanging, as Euclid does it (Cohen 1993, algorithm 1.4.10).</summary>
    private static int Compute(long numerator, long denominator)
    {
        var sign = 1;
        while (numerator != 0)
        {
            for (; numerator % 2 == 0; numerator /= 2)
            {
                sign = denominator % 8 is 3 or 5 ? -sign : sign;
            }

            sign *= GetReciprocitySign(numerator, denominator);
            (numerator, denominator) = (denominator % numerator, numerator);
        }

        return denominator == 1 ? sign : 0;
    }

    /// <summary>What exchanging two odd numbers does to the sign.</summary>
    private static int GetReciprocitySign(long left, long right) => left % 4 == 3 && right % 4 == 3 ? -1 : 1;
}
