using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// Whether a number is prime, none below 2: proven up to 64 bit, beyond by a test that no composite is known to pass.
/// </summary>
internal static class Primality
{
    /// <summary>Whether a number is prime; proven. A few microseconds at most.</summary>
    public static bool IsPrime(long number) => number > 1 && IsPrime((ulong)number);

    /// <summary>Whether a number is prime; proven. A few microseconds at most.</summary>
    public static bool IsPrime(ulong number) => TrialDivision.TestPrimality(number) ?? MillerRabin.IsPrime(number);

    /// <summary>The time grows with the cube of the number's length: seconds at some thousand digits.</summary>
    public static bool IsPrime(BigInteger number) => IsPrime(number, static () => false)!.Value;

    /// <summary>Whether a number of any size is prime; null when it was stopped before it knew.</summary>
    /// <param name="shouldStop">
    /// Asked between two steps, none of which is longer than a few multiplications of such numbers.
    /// </param>
    public static bool? IsPrime(BigInteger number, Func<bool> shouldStop)
    {
        if (number <= ulong.MaxValue)
        {
            return number.Sign > 0 && IsPrime((ulong)number);
        }

        return TrialDivision.HasSmallFactor(number) ? false : BailliePsw.IsProbablePrime(number, shouldStop);
    }
}
