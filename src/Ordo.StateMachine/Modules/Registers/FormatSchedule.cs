using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The formats of a register. Each applies from one period until the next format takes effect.</summary>
public sealed class FormatSchedule
{
    private readonly PeriodRule _rule;
    private readonly List<(DateOnly From, NumberFormat Format)> _entries = [];

    /// <param name="formats">The formats, as <see cref="RegisterDescription.Formats"/> lists them.</param>
    /// <exception cref="ArgumentException">A format or the name of a period is invalid.</exception>
    public FormatSchedule(PeriodRule rule, IEnumerable<(string From, string Format)> formats)
    {
        _rule = rule;
        foreach (var (periodName, pattern) in formats)
        {
            DateOnly from = default;
            if (periodName.Length > 0 && !rule.TryParsePeriodName(periodName, out from))
            {
                throw new ArgumentException($"Invalid period '{periodName}'.", nameof(formats));
            }

            SetFormatFrom(from, pattern);
        }
    }

    /// <summary>Whether every number belongs to a series. All formats of a register agree on this.</summary>
    public bool HasSeries => _entries[0].Format.HasSeries;

    public NumberFormat GetFormat(DateOnly periodStart)
    {
        var index = _entries.Count - 1;
        while (index > 0 && _entries[index].From > periodStart)
        {
            index--;
        }

        return _entries[index].Format;
    }

    /// <summary>Parses a formatted number. Returns null if it does not match the format of its period.</summary>
    public ParsedNumber? ParseNumber(ReadOnlySpan<char> text)
    {
        foreach (var (_, format) in _entries)
        {
            if (format.ParseNumber(text) is { } number && GetFormat(_rule.GetPeriodStartDate(number.Date)) == format)
            {
                return number;
            }
        }

        return null;
    }

    /// <summary>Parses a number in which a register shows the unknown date, such as INV/2026/??/0002.</summary>
    /// <returns>Null for any other text. The date is any one of the number's period.</returns>
    public ParsedNumber? ParseNumberWithoutDate(ReadOnlySpan<char> text)
    {
        foreach (var (_, format) in _entries)
        {
            if (
                text.Contains(NumberFormat.UnknownDigit)
                && format.ParseNumberWithoutDate(text) is { } number
                && GetFormat(_rule.GetPeriodStartDate(number.Date)) == format
            )
            {
                return number;
            }
        }

        return null;
    }

    /// <summary>Sets the format of one period and of all later periods.</summary>
    internal void SetFormatFrom(DateOnly periodStart, string pattern)
    {
        _entries.RemoveAll(entry => entry.From >= periodStart);
        _entries.Add((periodStart, NumberFormat.Parse(pattern, _rule)));
    }
}
