using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>The series that one register has used.</summary>
/// <remarks>
/// No two series differ only by case. Their numbers would be duplicates in a database that ignores case.
/// </remarks>
internal sealed class SeriesTable(RecordTracker tracker)
{
    /// <summary>The indexes of all series, sorted by name without regard to case.</summary>
    private readonly List<ushort> _sortedIndexes = [];

    /// <summary>The series in the order of their indexes. Items never change, so snapshots share the array.</summary>
    private (string Name, ulong OwnerUserId)[] _series = [];

    public int Count => _sortedIndexes.Count;

    /// <summary>The longest series, or null if there is none.</summary>
    public string? LongestName => CaptureSnapshot().Select(static row => row.Name).MaxBy(static name => name.Length);

    /// <summary>Returns the series with a <see cref="SeriesRow.Index"/>, or an empty string if there is none.</summary>
    public string GetName(int index) => index >= 1 && index <= Count ? _series[index - 1].Name : "";

    /// <summary>Returns the index of a series without regard to case, or 0 if the series is empty or unknown.</summary>
    public int FindIndex(string series) => Search(series) is >= 0 and var found ? _sortedIndexes[found] : 0;

    /// <summary>Returns whether a series is empty or known.</summary>
    public bool Contains(string series) => GetName(FindIndex(series)) == series;

    /// <summary>Returns a rejection unless a series can be used together with the existing ones.</summary>
    /// <param name="added">The other new series of the request, ignoring case. An accepted new one joins them.</param>
    public CommandResult? Check(string series, int maxCount, HashSet<string>? added = null)
    {
        if (series.Length == 0)
        {
            return null;
        }

        var existing = FindIndex(series) is > 0 and var index ? GetName(index) : null;
        if (existing is not null || (added is not null && added.TryGetValue(series, out existing)))
        {
            return existing == series
                ? null
                : CommandResult.FromStatus(CommandStatus.SeriesConflict, new ConflictingSeries(series, existing));
        }

        if (Count + (added?.Count ?? 0) >= maxCount)
        {
            return CommandResult.FromStatus(CommandStatus.SeriesLimitExceeded);
        }

        added?.Add(series);
        return null;
    }

    /// <summary>Adds a series unless it is empty or known. It must have passed <see cref="Check"/>.</summary>
    public void Add(string series, ulong owner)
    {
        if (Contains(series))
        {
            return;
        }

        if (Count == _series.Length)
        {
            Array.Resize(ref _series, Count + 1 + (Count / 4));
        }

        var row = new SeriesRow(Count + 1, series, owner);
        _series[Count] = (series, owner);
        _sortedIndexes.Insert(~Search(series), (ushort)row.Index);
        tracker.Add(row);
    }

    /// <summary>Returns the current series. The result may be enumerated later, on another thread.</summary>
    public IEnumerable<SeriesRow> CaptureSnapshot() =>
        _series.Take(Count).Select(static (series, i) => new SeriesRow(i + 1, series.Name, series.OwnerUserId));

    private int Search(string series) =>
        CollectionsMarshal.AsSpan(_sortedIndexes).BinarySearch(new SearchKey(this, series));

    private readonly struct SearchKey(SeriesTable table, string series) : IComparable<ushort>
    {
        public int CompareTo(ushort index) =>
            string.Compare(series, table.GetName(index), StringComparison.OrdinalIgnoreCase);
    }
}
