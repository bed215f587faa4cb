using System.Globalization;
using System.Numerics;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>A 160-bit ID on the ring. Arithmetic is modulo 2¹⁶⁰.</summary>
/// <remarks>
/// A ring with shorter IDs stores them in the most significant bits and leaves the remaining bits zero, so that the
/// arithmetic is the same for every ring. <see cref="IdSpace"/> holds the ring's ID length.
/// </remarks>
/// <param name="HighBits">The upper 128 bits.</param>
/// <param name="LowBits">The lower 32 bits.</param>
internal readonly record struct RingId(UInt128 HighBits, uint LowBits) : IComparable<RingId>
{
    public const int BitCount = 160;

    public static RingId Zero => default;

    public static bool operator <(RingId left, RingId right) => left.CompareTo(right) < 0;

    public static bool operator >(RingId left, RingId right) => left.CompareTo(right) > 0;

    public static bool operator <=(RingId left, RingId right) => left.CompareTo(right) <= 0;

    public static bool operator >=(RingId left, RingId right) => left.CompareTo(right) >= 0;

    /// <summary>Returns the sum modulo 2¹⁶⁰.</summary>
    public static RingId operator +(RingId left, RingId right)
    {
        var low = unchecked(left.LowBits + right.LowBits);
        return new RingId(
            unchecked(left.HighBits + right.HighBits + (low < left.LowBits ? UInt128.One : UInt128.Zero)),
            low
        );
    }

    /// <summary>Returns the clockwise distance from the right operand to the left operand.</summary>
    public static RingId operator -(RingId left, RingId right) =>
        new(
            unchecked(left.HighBits - right.HighBits - (left.LowBits < right.LowBits ? UInt128.One : UInt128.Zero)),
            unchecked(left.LowBits - right.LowBits)
        );

    /// <summary>Shifts an ID right by 0 to 31 bits.</summary>
    public static RingId operator >>(RingId id, int bits) =>
        bits == 0
            ? id
            : new RingId(id.HighBits >> bits, (uint)((((ulong)(uint)id.HighBits << 32) | id.LowBits) >> bits));

    /// <summary>Returns 2 to the power of an exponent from 0 to 159.</summary>
    public static RingId PowerOfTwo(int exponent)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(exponent);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(exponent, BitCount);
        return exponent < 32 ? new RingId(0, 1u << exponent) : new RingId(UInt128.One << (exponent - 32), 0);
    }

    /// <summary>
    /// Returns whether this ID is in the clockwise range (from, to]. Equal bounds mean the whole ring.
    /// </summary>
    public bool IsInRange(RingId from, RingId to) => from == to || (this != from && this - from <= to - from);

    /// <summary>
    /// Returns whether this ID is in the clockwise range (from, to). Equal bounds mean every ID except that bound.
    /// </summary>
    public bool IsStrictlyBetween(RingId from, RingId to) => this != from && this != to && IsInRange(from, to);

    /// <summary>The ID's position as a fraction of the ring, from 0 to 1.</summary>
    public double RingFraction => (double)HighBits / Math.Pow(2, 128);

    public int CompareTo(RingId other) =>
        HighBits != other.HighBits ? HighBits.CompareTo(other.HighBits) : LowBits.CompareTo(other.LowBits);

    /// <summary>Formats the ID as 40 hexadecimal digits.</summary>
    public override string ToString() => $"{HighBits:x32}{LowBits:x8}";

    internal BigInteger ToNumber() => ((BigInteger)HighBits << 32) | LowBits;

    /// <summary>Creates an ID from the lower 160 bits of a nonnegative number.</summary>
    internal static RingId FromNumber(BigInteger number) =>
        new((UInt128)((number >> 32) & UInt128.MaxValue), (uint)(number & uint.MaxValue));

    /// <summary>Parses an ID of exactly 40 hexadecimal digits.</summary>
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
