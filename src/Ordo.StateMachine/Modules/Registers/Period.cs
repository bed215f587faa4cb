using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Holds the numbers that a register has issued in one period, such as the year 2026. Only <see cref="Register"/>
/// and <see cref="ArchiveDraft"/> change a period.
/// </summary>
/// <remarks>
/// A register with series has one instance for each series in a period. Its instance without a series issues no
/// numbers. That instance stores what applies to all series: a custom start ID, and whether the period is closed.
/// </remarks>
internal sealed class Period(PeriodRow row)
{
    // Blocks start small, because a register with daily periods has many periods with few numbers.
    private const int MinRecordLogBlockBytes = 64;

    private (NumberFormat Format, NumberTemplate Template)? _cachedTemplate;

    /// <summary>The period's snapshot record. Code that changes it must also update the state's content hash.</summary>
    public PeriodRow Row = row;

    /// <summary>
    /// The issued numbers that the register still stores. Archiving removes numbers after a client has exported them.
    /// Each record is an <see cref="IssuedNumberRow"/>, and stands for one number or for a range.
    /// </summary>
    public RecordLog IssuedNumbers { get; set; } = new(MinRecordLogBlockBytes);

    /// <summary>
    /// Where the ranges are in <see cref="IssuedNumbers"/>, in order. Between them, IDs and offsets rise together.
    /// </summary>
    public List<(long Offset, long FirstId, long LastId)> Ranges { get; } = [];

    /// <summary>The ID that follows the last record in <see cref="IssuedNumbers"/>.</summary>
    public long NextStoredId => GetIdAt(IssuedNumbers.NextOffset);

    /// <summary>The voided numbers, sorted by ID.</summary>
    public List<VoidedNumberRow> VoidedNumbers { get; set; } = [];

    /// <summary>The seed of the record hashes. It makes equal records of different periods hash differently.</summary>
    public ulong HashSeed { get; } =
        Hash64.Compute(
            [.. BitConverter.GetBytes(row.PeriodStartDate.DayNumber), .. Encoding.ASCII.GetBytes(row.Series)],
            IdempotencyKeyTable.ComputeHashSeed(row.RegisterName)
        );

    /// <summary>
    /// Returns the template that formats the document numbers of a date. The most recent result is cached.
    /// </summary>
    /// <remarks>
    /// The cache differs between members, because reads also fill it and snapshots do not include it. All members must
    /// still get the same result, so a cached template is used only if both the date and the format match.
    /// </remarks>
    public NumberTemplate GetNumberTemplate(DateOnly date, NumberFormat format)
    {
        if (
            _cachedTemplate is { } cached
            && cached.Template.DocumentDate == date
            && ReferenceEquals(cached.Format, format)
        )
        {
            return cached.Template;
        }

        var template = format.CreateTemplateForDate(date, Row.Series);
        _cachedTemplate = (format, template);
        return template;
    }

    /// <summary>Finds an issued number that has not been archived.</summary>
    public bool TryFindRetainedNumber(long id, out IssuedNumberRow number)
    {
        var isRetained = id >= Row.FirstRetainedId && id <= Row.LastIssuedId;
        number = isRetained ? IssuedNumberRow.Read(IssuedNumbers[GetOffsetOf(id)].Span) : default;
        return isRetained;
    }

    /// <summary>Returns the first ID of the record at an offset of <see cref="IssuedNumbers"/>.</summary>
    public long GetIdAt(long offset)
    {
        var earlier = CountBelow(Ranges, offset, static range => range.Offset);
        return earlier == 0
            ? Row.FirstRetainedId + (offset - IssuedNumbers.FirstOffset)
            : Ranges[earlier - 1].LastId + (offset - Ranges[earlier - 1].Offset);
    }

    /// <summary>Returns whether a number in a range is void. The range includes both ends.</summary>
    public bool HasVoidedNumberBetween(long firstId, long lastId)
    {
        var index = FindVoidedNumberIndex(firstId);
        return index >= 0 || (~index < VoidedNumbers.Count && VoidedNumbers[~index].NumberId <= lastId);
    }

    /// <summary>
    /// Returns the index of a voided number. If the number is not void, returns the bitwise complement of the index at
    /// which it would be inserted.
    /// </summary>
    public int FindVoidedNumberIndex(long id)
    {
        var index = CountBelow(VoidedNumbers, id, static row => row.NumberId);
        return index < VoidedNumbers.Count && VoidedNumbers[index].NumberId == id ? index : ~index;
    }

    private long GetOffsetOf(long id)
    {
        var begun = CountBelow(Ranges, id + 1, static range => range.FirstId);
        return begun == 0
            ? IssuedNumbers.FirstOffset + (id - Row.FirstRetainedId)
            : Ranges[begun - 1].Offset + Math.Max(0, id - Ranges[begun - 1].LastId);
    }

    /// <summary>Counts the items of a sorted list whose key is below a limit.</summary>
    private static int CountBelow<T>(List<T> items, long limit, Func<T, long> getKey)
    {
        var (low, high) = (0, items.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = getKey(items[middle]) < limit ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
