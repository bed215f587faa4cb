using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One period of a register in memory. Only <see cref="Register"/> changes it.</summary>
internal sealed class Period(PeriodRow row)
{
    private const int SmallestBlock = 64; // Numbers that start again each day have many periods with a few.

    private (NumberFormat Format, PrintedForm Form)? _cached;

    /// <summary>The row; <see cref="ContentHash.Replace"/> changes it in place.</summary>
    public PeriodRow Row = row;

    /// <summary>All numbers that were given and are not archived.</summary>
    public RecordLog Numbers { get; } = new(SmallestBlock);

    /// <summary>Those that are void, by id.</summary>
    public List<VoidRow> Voids { get; } = [];

    /// <summary>What the hashes of its numbers begin with, so that a number counts for this period only.</summary>
    public ulong Seed { get; } = Hash64.Of(BitConverter.GetBytes(row.Begin.DayNumber), KeyTable.SeedOf(row.Name));

    /// <summary>Returns how the numbers of a date are printed. The most recent result is cached.</summary>
    /// <remarks>
    /// Reads also fill the cache, and it is not part of a snapshot, so its content differs between members. It must
    /// therefore be keyed by every input of the result.
    /// </remarks>
    public PrintedForm FormOf(DateOnly date, NumberFormat format)
    {
        if (_cached is { } cached && cached.Form.Date == date && ReferenceEquals(cached.Format, format))
        {
            return cached.Form;
        }

        var form = format.FormOf(date);
        _cached = (format, form);
        return form;
    }

    /// <summary>Finds a number that was given and is not archived.</summary>
    public bool TryFind(long id, out NumberRow number)
    {
        var isKept = id >= Row.KeptFrom && id <= Row.Last;
        number = isKept ? NumberRow.Read(Numbers[Numbers.First + (id - Row.KeptFrom)].Span) : default;
        return isKept;
    }

    /// <summary>The place of a void number; the complement of where it would stand when it is none.</summary>
    public int PlaceOfVoid(long id)
    {
        var (low, high) = (0, Voids.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Voids[middle].Id < id ? (middle + 1, high) : (low, middle);
        }

        return low < Voids.Count && Voids[low].Id == id ? low : ~low;
    }
}
