using System.Globalization;
using System.Numerics;

namespace Ordo.Chord.Core;

/// <summary>A place on the ring: 160 bits, compared and added modulo 2¹⁶⁰.</summary>
/// <remarks>
/// A ring of fewer bits uses the topmost ones and leaves the others zero, so that the arithmetic is the same for every
/// ring (<see cref="IdSpace"/> knows how many there are).
/// </remarks>
/// <param name="HighBits">The upper 128 bits.</param>
/// <param name="LowBits">The lower 32 bits.</param>
internal readonly record struct RingId(UInt128 HighBits, uint LowBits) : IComparable<RingId>
{
    /// <summary>How many bits a place has.</summary>
    public const int BitCount = 160;

    /// <summary>The place where the numbers begin again.</summary>
    public static RingId Zero => default;

    /// <summary>Whether the left one is the smaller number.</summary>
    public static bool operator <(RingId left, RingId right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left one is the larger number.</summary>
    public static bool operator >(RingId left, RingId right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left one is not the larger number.</summary>
    public static bool operator <=(RingId left, RingId right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left one is not the smaller number.</summary>
    public static bool operator >=(RingId left, RingId right) => left.CompareTo(right) >= 0;

    /// <summary>The sum, modulo 2¹⁶⁰.</summary>
    public static RingId operator +(RingId left, RingId right)
    {
        var low = unchecked(left.LowBits + right.LowBits);
        return new RingId(
            unchecked(left.HighBits + right.HighBits + (low < left.LowBits ? UInt128.One : UInt128.Zero)),
            low
        );
    }

    /// <summary>The way from the right place clockwise to the left one, modulo 2¹⁶⁰.</summary>
    public static RingId operator -(RingId left, RingId right) =>
        new(
            unchecked(left.HighBits - right.HighBits - (left.LowBits < right.LowBits ? UInt128.One : UInt128.Zero)),
            unchecked(left.LowBits - right.LowBits)
        );

    /// <summary>The number divided by 2 to the power of <paramref name="bits"/>, 0 to 31.</summary>
    public static RingId operator >>(RingId id, int bits) =>
        bits == 0
            ? id
            : new RingId(id.HighBits >> bits, (uint)((((ulong)(uint)id.HighBits << 32) | id.LowBits) >> bits));

    /// <summary>2 to the power of <paramref name="exponent"/>, 0 to 159.</summary>
    public static RingId PowerOfTwo(int exponent)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(exponent);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(exponent, BitCount);
        return exponent < 32 ? new RingId(0, 1u << exponent) : new RingId(UInt128.One << (exponent - 32), 0);
    }

    /// <summary>
    /// Whether this place lies clockwise after one place and up to another; the same place twice means the whole ring.
    /// </summary>
    public bool IsInRange(RingId from, RingId to) => from == to || (this != from && this - from <= to - from);

    /// <summary>
    /// Whether this place lies between two others, both excluded; the same place twice means all the ring but it.
    /// </summary>
    public bool IsStrictlyBetween(RingId from, RingId to) => this != from && this != to && IsInRange(from, to);

    /// <summary>How far around the ring the place is, from 0 to 1.</summary>
    public double RingFraction => (double)HighBits / Math.Pow(2, 128);

    public int CompareTo(RingId other) =>
        HighBits != other.HighBits ? HighBits.CompareTo(other.HighBits) : LowBits.CompareTo(other.LowBits);

    /// <summary>All 160 bits in hexadecimal.</summary>
    public override string ToString() => $"{HighBits:x32}{LowBits:x8}";

    /// <summary>The 160 bits as a number.</summary>
    internal BigInteger ToNumber() => ((BigInteger)HighBits << 32) | LowBits;

    /// <summary>The lower 160 bits of a number that is not negative.</summary>
    internal static RingId FromNumber(BigInteger number) =>
        new((UInt128)((number >> 32) & UInt128.MaxValue), (uint)(number & uint.MaxValue));

    /// <summary>Reads what <see cref="ToString()"/> writes.</summary>
    public static bool TryParse(string text, out RingId id)
    {
        id = default;
        if (
            text.Length != BitCount / 4
            || !UInt128.TryParse(
                text.AsSpan(0, 32),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var high
            )
            || !uint.TryParse(
                text.AsSpan(32),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var low
            )
        )
        {
            return false;
        }

        id = new RingId(high, low);
        return true;
    }
}
