using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One period of a register in memory. Only <see cref="Register"/> changes it.</summary>
internal sealed class Period(PeriodRow row)
{
    private const int MinRecordLogBlockBytes = 64; // Numbers that start again each day have many periods with a few.

    private (NumberFormat Format, NumberTemplate Template)? _cachedTemplate;

    /// <summary>The row; <see cref="IncrementalStateHash.ReplaceRecordAndUpdateHash"/> changes it in place.</summary>
    public PeriodRow Row = row;

    /// <summary>All numbers that were given and are not archived.</summary>
    public RecordLog IssuedNumbers { get; } = new(MinRecordLogBlockBytes);

    /// <summary>Those that are void, by id.</summary>
    public List<VoidedNumberRow> VoidedNumbers { get; } = [];

    /// <summary>What the hashes of its numbers begin with, so that a number counts for this period only.</summary>
    public ulong HashSeed { get; } =
        Hash64.Compute(
            BitConverter.GetBytes(row.PeriodStartDate.DayNumber),
            IdempotencyKeyTable.ComputeHashSeed(row.RegisterName)
        );

    /// <summary>Returns how the numbers of a date are printed. The most recent result is cached.</summary>
    /// <remarks>
    /// Reads also fill the cache, and it is not part of a snapshot, so its content differs between members. It must
    /// therefore be keyed by every input of the result.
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

        var template = format.CreateTemplateForDate(date);
        _cachedTemplate = (format, template);
        return template;
    }

    /// <summary>Finds a number that was given and is not archived.</summary>
    public bool TryFindRetainedNumber(long id, out IssuedNumberRow number)
    {
        var isRetained = id >= Row.FirstRetainedId && id <= Row.LastIssuedId;
        number = isRetained
            ? IssuedNumberRow.Read(IssuedNumbers[IssuedNumbers.FirstOffset + (id - Row.FirstRetainedId)].Span)
            : default;
        return isRetained;
    }

    /// <summary>The place of a void number; the complement of where it would stand when it is none.</summary>
    public int FindVoidedNumberIndex(long id)
    {
        var (low, high) = (0, VoidedNumbers.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = VoidedNumbers[middle].NumberId < id ? (middle + 1, high) : (low, middle);
        }

        return low < VoidedNumbers.Count && VoidedNumbers[low].NumberId == id ? low : ~low;
    }
}
