using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// The strong Lucas test with the parameters of Selfridge (Baillie and Wagstaff 1980, §2 and method A).
/// </summary>
/// <remarks>
/// D is the first of 5, −7, 9, −11, … with (D/n) = −1, P = 1, Q = (1 − D) / 4. With n + 1 = d · 2ˢ, d odd, a prime n
/// has U(d) = 0, or V = 0 among V(d), V(2d), V(4d), … before V(n + 1).
/// </remarks>
internal static class StrongLucasPrimality
{
    /// <summary>Returns whether a number passes the test, or null if the calculation was stopped.</summary>
    /// <param name="number">Odd, at least 3.</param>
    public static bool? IsProbablePrime(BigInteger number, Func<bool> shouldStop)
    {
        // A square has no such D: the search would not end.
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
