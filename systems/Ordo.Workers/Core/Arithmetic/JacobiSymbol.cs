using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>The Jacobi symbol (a/n). It is 0 if a and n have a common factor, and otherwise 1 or −1.</summary>
internal static class JacobiSymbol
{
    /// <summary>
    /// Computes (a/n), where a is small and n may be large. By quadratic reciprocity, the two can be swapped. Reducing
    /// n modulo a then leaves only small numbers.
    /// </summary>
    /// <param name="numerator">The odd number a.</param>
    /// <param name="number">The positive odd number n.</param>
    public static int Compute(int numerator, BigInteger number)
    {
        var magnitude = numerator < 0 ? -(long)numerator : numerator;
        var numberMod4 = (int)(number % 4);
        var sign = numerator < 0 && numberMod4 == 3 ? -1 : 1;
        return sign * GetReciprocitySign(numberMod4, magnitude) * Compute((long)(number % magnitude), magnitude);
    }

    /// <summary>Computes (a/n) with a variant of Euclid's algorithm (Cohen 1993, algorithm 1.4.10).</summary>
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

    /// <summary>Returns the factor by which the symbol changes when its two odd arguments are swapped.</summary>
    private static int GetReciprocitySign(long left, long right) => left % 4 == 3 && right % 4 == 3 ? -1 : 1;
}
