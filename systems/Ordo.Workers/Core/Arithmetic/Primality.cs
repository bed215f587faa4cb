using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// Tests numbers for primality. The result is exact up to 64 bits. Larger numbers use Baillie-PSW, which has no known
/// counterexample. Numbers below 2 are not prime.
/// </summary>
internal static class Primality
{
    public static bool IsPrime(long number) => number > 1 && IsPrime((ulong)number);

    public static bool IsPrime(ulong number) => TrialDivision.TestPrimality(number) ?? MillerRabin.IsPrime(number);

    /// <summary>
    /// Returns whether a number is prime. The test takes O(n³) time for n digits. A number with a few thousand digits
    /// takes seconds.
    /// </summary>
    public static bool IsPrime(BigInteger number) => IsPrime(number, static () => false)!.Value;

    /// <summary>Returns whether a number is prime, or null if the calculation was stopped.</summary>
    /// <param name="shouldStop">Polled every few multiplications. Returning true stops the calculation.</param>
    public static bool? IsPrime(BigInteger number, Func<bool> shouldStop)
    {
        if (number <= ulong.MaxValue)
        {
            return number.Sign > 0 && IsPrime((ulong)number);
        }

        return TrialDivision.HasSmallFactor(number) ? false : BailliePsw.IsProbablePrime(number, shouldStop);
    }
}
