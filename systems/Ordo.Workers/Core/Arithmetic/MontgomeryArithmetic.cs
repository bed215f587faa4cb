namespace Ordo.Workers.Core.Arithmetic;

/// <summary>Arithmetic modulo an odd 64-bit number without divisions (Montgomery 1985).</summary>
/// <remarks>
/// A value x is stored in Montgomery form, which is x · 2⁶⁴ mod n for the modulus n. In this form, a modular product
/// needs three multiplications and no division.
/// </remarks>
internal readonly struct MontgomeryArithmetic
{
    private readonly ulong _modulus;
    private readonly ulong _modulusInverse;
    private readonly ulong _rSquared;

    /// <summary>Precomputes the constants for a modulus.</summary>
    /// <param name="modulus">The modulus. It must be odd and at least 3.</param>
    public MontgomeryArithmetic(ulong modulus)
    {
        _modulus = modulus;
        _modulusInverse = ComputeInverseModTwoPow64(modulus);
        One = unchecked(0 - modulus) % modulus;

        // Conversion to Montgomery form needs 2¹²⁸ mod n, which is the Montgomery form of 2⁶⁴. To compute it, start
        // with the Montgomery form of 2 and square it six times.
        var power = DoubleResidue(One);
        for (var bits = 1; bits < 64; bits *= 2)
        {
            power = Multiply(power, power);
        }

        _rSquared = power;
    }

    /// <summary>The Montgomery form of 1.</summary>
    public ulong One { get; }

    /// <summary>The Montgomery form of −1.</summary>
    public ulong MinusOne => _modulus - One;

    /// <summary>
    /// Computes the inverse modulo 2⁶⁴ by Newton's method. The first estimate has five correct bits. Each iteration
    /// doubles the count of correct bits.
    /// </summary>
    public static ulong ComputeInverseModTwoPow64(ulong odd)
    {
        unchecked
        {
            var inverse = (3 * odd) ^ 2;
            for (var bits = 5; bits < 64; bits *= 2)
            {
                inverse *= 2 - (odd * inverse);
            }

            return inverse;
        }
    }

    public ulong ToMontgomeryForm(ulong number) => Multiply(number % _modulus, _rSquared);

    public ulong Multiply(ulong left, ulong right)
    {
        var high = Math.BigMul(left, right, out var low);
        var correction = Math.BigMul(unchecked(low * _modulusInverse), _modulus, out _);

        // If the subtraction underflows, add the modulus. The CPU cannot predict that condition, so a bit mask is
        // faster than a branch.
        var borrow = high < correction ? 1UL : 0UL;
        return unchecked(high - correction + (_modulus & (0 - borrow)));
    }

    public ulong Power(ulong residue, ulong exponent)
    {
        var power = One;
        for (; exponent != 0; exponent >>= 1)
        {
            if ((exponent & 1) != 0)
            {
                power = Multiply(power, residue);
            }

            residue = Multiply(residue, residue);
        }

        return power;
    }

    private ulong DoubleResidue(ulong residue) =>
        unchecked(residue >= _modulus - residue ? residue - (_modulus - residue) : residue + residue);
}
