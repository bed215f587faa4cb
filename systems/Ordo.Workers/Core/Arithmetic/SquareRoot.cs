using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Computes integer square roots of large numbers.</summary>
internal static class SquareRoot
{
    /// <summary>Returns whether a number is the square of an integer.</summary>
    /// <param name="number">The number, which must not be negative.</param>
    public static bool IsPerfectSquare(BigInteger number)
    {
        var root = Floor(number);
        return root * root == number;
    }

    /// <summary>
    /// Returns the square root, rounded down. It applies Newton's method until the estimate stops decreasing.
    /// </summary>
    /// <param name="number">The number, which must not be negative.</param>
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
