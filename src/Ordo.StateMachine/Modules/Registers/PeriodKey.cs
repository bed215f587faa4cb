using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Identifies one counter of a register. Keys are ordered by date, and then by series.</summary>
/// <param name="StartDate">The first day of the period.</param>
/// <param name="Series">The series, or an empty string for none.</param>
internal readonly record struct PeriodKey(DateOnly StartDate, string Series) : IComparable<PeriodKey>
{
    private const int DateBytes = 3;

    public int EncodedLength => DateBytes + Series.Length;

    /// <summary>Decodes a key. Returns null if the date is invalid. The caller must check the series.</summary>
    public static PeriodKey? Decode(ReadOnlySpan<byte> bytes)
    {
        var day = bytes is [var high, var middle, var low, ..] ? (high << 16) | (middle << 8) | low : int.MaxValue;
        return day > DateOnly.MaxValue.DayNumber
            ? null
            : new PeriodKey(DateOnly.FromDayNumber(day), Encoding.ASCII.GetString(bytes[DateBytes..]));
    }

    /// <summary>
    /// Writes the day number in big-endian order and then the series, so the bytes sort like the keys.
    /// </summary>
    public void Encode(Span<byte> bytes)
    {
        var day = StartDate.DayNumber;
        (bytes[0], bytes[1], bytes[2]) = ((byte)(day >> 16), (byte)(day >> 8), (byte)day);
        Encoding.ASCII.GetBytes(Series, bytes[DateBytes..]);
    }

    public int CompareTo(PeriodKey other) =>
        StartDate == other.StartDate
            ? string.CompareOrdinal(Series, other.Series)
            : StartDate.CompareTo(other.StartDate);
}
