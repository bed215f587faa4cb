using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Whole square roots of large numbers.</summary>
internal static class SquareRoot
{
    /// <summary>Whether a number is the square of a whole one.</summary>
    /// <param name="number">Not negative.</param>
    public static bool IsPerfectSquare(BigInteger number)
    {
        var root = Floor(number);
        return root * root == number;
    }

    /// <summary>
    /// The largest number whose square is not greater, by Newton's steps, which fall until they would rise again.
    /// </summary>
    /// <param name="number">Not negative.</param>
    public static BigInteger Floor(BigInteger number)
    {
        if (number.IsZero)
        {
            return 0;
        }

        var root = BigInteger.One << (int)((number.GetBitLength() + 1) / 2);
        while (true)
        {
            var nextEstimate = (root + (number / root)) >> 1;
            if (nextEstimate >= root)
            {
                return root;
            }

            root = nextEstimate;
        }
    }
}
