using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// The strong Lucas test with the parameters of Selfridge (Baillie and Wagstaff 1980, §2 and method A).
/// </summary>
/// <remarks>
/// The discriminant D is the first of 5, −7, 9, −11, … whose Jacobi symbol (D/n) is −1. The Lucas sequences U and V use
/// P = 1 and Q = (1 − D) / 4. Let n + 1 = d · 2ˢ with d odd. If n is prime, then either U(d) or one of the first s
/// terms of V(d), V(2d), V(4d), … is 0 modulo n.
/// </remarks>
internal static class StrongLucasPrimality
{
    /// <summary>Returns whether a number passes the test, or null if the calculation was stopped.</summary>
    /// <param name="number">The number to test. It must be odd and at least 3.</param>
    public static bool? IsProbablePrime(BigInteger number, Func<bool> shouldStop)
    {
        // Rule out perfect squares first. The test searches for a discriminant whose Jacobi symbol is −1. A square has
        // no such discriminant, so the search could run practically forever.
        if (SquareRoot.IsPerfectSquare(number) || FindDiscriminant(number) is not { } discriminant)
        {
            return false;
        }

        var numberPlusOne = number + 1;
        var doublings = (int)BigInteger.TrailingZeroCount(numberPlusOne);
        var sequence = new LucasSequence(number, discriminant);
        foreach (var bit in BinaryDigits.EnumerateFromMostSignificant(numberPlusOne >> doublings))
        {
            if (shouldStop())
            {
                return null;
            }

            sequence.DoubleIndex();
            if (bit)
            {
                sequence.IncrementIndex();
            }
        }

        return sequence.U.IsZero ? true : HasZeroVTerm(sequence, doublings, shouldStop);
    }

    private static bool? HasZeroVTerm(LucasSequence sequence, int doublings, Func<bool> shouldStop)
    {
        for (; doublings > 0; doublings--)
        {
            if (sequence.V.IsZero)
            {
                return true;
            }

            if (shouldStop())
            {
                return null;
            }

            sequence.DoubleIndex();
        }

        return false;
    }

    /// <summary>Returns the discriminant D, or null if the search finds a factor of the number.</summary>
    /// <param name="number">An odd number that is not a perfect square.</param>
    private static int? FindDiscriminant(BigInteger number)
    {
        for (var magnitude = 5; ; magnitude += 2)
        {
            var candidate = magnitude % 4 == 1 ? magnitude : -magnitude;
            switch (JacobiSymbol.Compute(candidate, number))
            {
                case -1:
                    return candidate;
                case 0 when number != magnitude:
                    return null;
            }
        }
    }
}
