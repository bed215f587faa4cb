using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>What the text of a document number states.</summary>
/// <param name="Date">A date that agrees with the text. For <c>R-2026-00042</c>, this is a day in 2026.</param>
/// <param name="Series">The series, or an empty string if the format has none.</param>
public readonly record struct ParsedNumber(DateOnly Date, string Series, long Id);

// This file turns the text of a number back into its date, series and ID.
public sealed partial class NumberFormat
{
    /// <summary>Parses a number. Returns null unless this format can print exactly this text.</summary>
    public ParsedNumber? ParseNumber(string text)
    {
        if (SplitIntoFields(text) is not { } fields || FindDate(fields.DateValues) is not { } date)
        {
            return null;
        }

        var isExact = CreateTemplateForDate(date, fields.Series).Format(fields.Id) == text;
        return isExact ? new ParsedNumber(date, fields.Series, fields.Id) : null;
    }

    /// <summary>
    /// Parses a number as feature level 1 does, without checking that the date fields agree with each other. The
    /// results of logged commands depend on this behavior, so it must not change.
    /// </summary>
    internal ParsedNumber? ParseNumberAtInitialLevel(string text)
    {
        if (SplitIntoFields(text) is not { DateValues: var values } fields)
        {
            return null;
        }

        var year = FindYear(values) ?? PeriodRule.MinDocumentDate.Year;
        var month = values.GetValueOrDefault(FormatField.Month, _periodRule.YearStartMonthDay / 100);
        var day = values.GetValueOrDefault(FormatField.Day, _periodRule.YearStartMonthDay % 100);
        return PeriodRule.IsValidYear(year) && PeriodRule.TryParseDate($"{year:D4}-{month:D2}-{day:D2}", out var date)
            ? new ParsedNumber(date, fields.Series, fields.Id)
            : null;
    }

    /// <summary>Tries each possible length of the ID. At most one of them fits the text.</summary>
    private NumberFields? SplitIntoFields(string text)
    {
        var fixedLength = _segments.Sum(static segment => segment.GetLength(idDigits: 0, seriesLength: 0));
        for (var idDigits = _minIdDigits; idDigits <= MaxIdDigits; idDigits++)
        {
            var seriesLength = text.Length - fixedLength - idDigits;
            var isPossibleLength = HasSeries ? seriesLength > 0 : seriesLength == 0;
            if (isPossibleLength && SplitIntoFields(text, idDigits, seriesLength) is { } fields)
            {
                return fields;
            }
        }

        return null;
    }

    private NumberFields? SplitIntoFields(ReadOnlySpan<char> text, int idDigits, int seriesLength)
    {
        var fields = new NumberFields(DateValues: [], Series: "", Id: 0);
        foreach (var segment in _segments)
        {
            var part = text[..segment.GetLength(idDigits, seriesLength)];
            text = text[part.Length..];
            var isNumeric = long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var value);
            switch (segment.Field)
            {
                case FormatField.Literal when part.SequenceEqual(segment.Literal):
                case FormatField.Luhn or FormatField.Mod97 when isNumeric:
                    break;
                case FormatField.Series:
                    fields = fields with { Series = part.ToString() };
                    break;
                case FormatField.Id when isNumeric:
                    fields = fields with { Id = value };
                    break;
                case var field when isNumeric && FormatField.AnyDate.HasFlag(field):
                    fields.DateValues[field] = (int)value;
                    break;
                default:
                    return null;
            }
        }

        var printedDigits = Math.Max(_minIdDigits, fields.Id.ToString(CultureInfo.InvariantCulture).Length);
        return idDigits == printedDigits && SeriesRules.Validate(fields.Series) is null ? fields : null;
    }

    /// <summary>Returns the first day whose date fields have the given values, or null if there is none.</summary>
    private DateOnly? FindDate(Dictionary<FormatField, int> values)
    {
        // A number without a year can show February 29.
        const int leapYear = 2004;
        var year = FindYear(values) ?? leapYear;
        if (!PeriodRule.IsValidYear(year))
        {
            return null;
        }

        var end = _periodRule.GetYearStartDate(year + 1);
        for (var date = _periodRule.GetYearStartDate(year); date < end; date = date.AddDays(1))
        {
            // A fiscal or ISO year can reach beyond the valid dates, and a snapshot with such a date does not load.
            if (
                PeriodRule.ValidateDate(date) is null
                && values.All(field => GetDateFieldValue(field.Key, date) == field.Value)
            )
            {
                return date;
            }
        }

        return null;
    }

    private int? FindYear(Dictionary<FormatField, int> values)
    {
        const int century = 2000;
        var yearsUntilEnd = _periodRule.HasFiscalYear ? 1 : 0;
        if (values.TryGetValue(FormatField.Year, out var year))
        {
            return year;
        }

        if (values.TryGetValue(FormatField.ShortYear, out year))
        {
            return century + year;
        }

        if (values.TryGetValue(FormatField.EndYear, out year))
        {
            return year - yearsUntilEnd;
        }

        return values.TryGetValue(FormatField.ShortEndYear, out year)
            ? century + ((year + 100 - yearsUntilEnd) % 100)
            : null;
    }

    private readonly record struct NumberFields(Dictionary<FormatField, int> DateValues, string Series, long Id);
}
