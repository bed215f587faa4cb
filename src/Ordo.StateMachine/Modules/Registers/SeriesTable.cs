using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>The series that one register has used. The table is derived from the register's periods.</summary>
/// <remarks>
/// No two series differ only by case. Their numbers would be duplicates in a database that ignores case.
/// </remarks>
internal sealed class SeriesTable
{
    private readonly Dictionary<string, int> _indexesByName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<int, string> _namesByIndex = [];

    /// <summary>The longest series, or null if there is none. All members choose the same one in a tie.</summary>
    public string? LongestName => _namesByIndex.Values.Order(StringComparer.Ordinal).MaxBy(static name => name.Length);

    /// <summary>Returns the series with a <see cref="PeriodRow.SeriesIndex"/>, or an empty string for 0.</summary>
    public string GetName(int index) => _namesByIndex.GetValueOrDefault(index, "");

    /// <summary>Returns the index that a series has, or that it gets if it is added next.</summary>
    public int GetIndex(string series)
    {
        if (series.Length == 0)
        {
            return 0;
        }

        if (_indexesByName.TryGetValue(series, out var index))
        {
            return index;
        }

        // The indexes are consecutive unless they come from a snapshot that was edited.
        index = _namesByIndex.Count + 1;
        while (_namesByIndex.ContainsKey(index))
        {
            index--;
        }

        return index;
    }

    /// <summary>Returns a rejection unless all the given series can be used together with the existing ones.</summary>
    public CommandResult? Check(params ReadOnlySpan<string> requested)
    {
        HashSet<string>? added = null;
        foreach (var series in requested)
        {
            if (series.Length == 0)
            {
                continue;
            }

            var existing = _indexesByName.TryGetValue(series, out var index) ? _namesByIndex[index] : null;
            if (existing is null)
            {
                added ??= new HashSet<string>(StringComparer.OrdinalIgnoreCase);
                added.TryGetValue(series, out existing);
                added.Add(series);
            }

            if (existing is not null && existing != series)
            {
                return CommandResult.FromStatus(CommandStatus.SeriesConflict, new ConflictingSeries(series, existing));
            }
        }

        return _indexesByName.Count + added?.Count > SeriesRules.MaxSeriesPerRegister
            ? CommandResult.FromStatus(CommandStatus.SeriesLimitExceeded)
            : null;
    }

    /// <summary>Returns whether a period from a snapshot agrees with the periods that were loaded before it.</summary>
    public bool IsConsistentWith(in PeriodRow period)
    {
        var isNew = period.SeriesIndex > 0 && !_namesByIndex.ContainsKey(period.SeriesIndex);
        return isNew
            ? period.Series.Length > 0 && !_indexesByName.ContainsKey(period.Series)
            : GetName(period.SeriesIndex) == period.Series;
    }

    public void Add(in PeriodRow period)
    {
        if (period.Series.Length > 0 && _indexesByName.TryAdd(period.Series, period.SeriesIndex))
        {
            _namesByIndex.Add(period.SeriesIndex, period.Series);
        }
    }
}
