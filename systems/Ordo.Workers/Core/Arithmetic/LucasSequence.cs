using System.Numerics;

namespace Ordo.Workers.Core.Arithmetic;

/// <summary>
/// Computes the Lucas sequences U(k) and V(k) modulo an odd number n, with the parameters P = 1 and Q = (1 − D) / 4.
/// The index k starts at 0, and can be doubled or incremented.
/// </summary>
/// <param name="modulus">The modulus n. It must be odd and at least 3.</param>
/// <param name="discriminant">The discriminant D. It must be one more than a multiple of 4.</param>
internal sealed class LucasSequence(BigInteger modulus, int discriminant)
{
    private readonly int _q = (1 - discriminant) / 4;
    private BigInteger _powerOfQ = 1;

    /// <summary>The term U(k) at the current index k, reduced to the range 0 to n − 1.</summary>
    public BigInteger U { get; private set; } = 0;

    /// <summary>The term V(k) at the current index k, reduced to the range 0 to n − 1.</summary>
    public BigInteger V { get; private set; } = 2;

    /// <summary>Advances both sequences from the index k to the index 2k.</summary>
    public void DoubleIndex()
    {
        U = ReduceModulo(U * V);
        V = ReduceModulo((V * V) - (2 * _powerOfQ));
        _powerOfQ = ReduceModulo(_powerOfQ * _powerOfQ);
    }

    /// <summary>Advances both sequences from the index k to the index k + 1.</summary>
    public void IncrementIndex()
    {
        (U, V) = (HalveModulo(U + V), HalveModulo((discriminant * U) + V));
        _powerOfQ = ReduceModulo(_powerOfQ * _q);
    }

    /// <summary>Divides by 2 modulo n. An odd number is first made even by adding the odd modulus.</summary>
    private BigInteger HalveModulo(BigInteger number) => ReduceModulo((number.IsEven ? number : number + modulus) >> 1);

    private BigInteger ReduceModulo(BigInteger number)
    {
        var remainder = number % modulus;
        return remainder.Sign < 0 ? remainder + modulus : remainder;
    }
}
