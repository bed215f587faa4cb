using System;

namespace Ordo.StateMachine;

/// <summary>What the text of a document number states.</summary>
/// <param name="Date">A date that agrees with the text. For <c>R-2026-00042</c>, this is a day in 2026.</param>
/// <param name="Series">The series, or an empty string if the format has none.</param>
public readonly record struct ParsedNumber(DateOnly Date, string Series, long Id);

// This file turns the text of a number back into its date, series and ID. Resuming after a restore parses millions of
// numbers, so the parser works on spans and does not try every day of a year.
public sealed partial class NumberFormat
{
    /// <summary>Parses a number. Returns null unless this format can print exactly this text.</summary>
    public ParsedNumber? ParseNumber(ReadOnlySpan<char> text) => ParseNumber(text, allowsUnknownDigits: false);

    private ParsedNumber? ParseNumber(ReadOnlySpan<char> text, bool allowsUnknownDigits)
    {
        // Try each possible length of the ID. At most one of them fits the text.
        for (var idDigits = _minIdDigits; idDigits <= MaxIdDigits; idDigits++)
        {
            var seriesLength = text.Length - _fixedLength - idDigits;
            var isPossibleLength = HasSeries ? seriesLength > 0 : seriesLength == 0;
            if (isPossibleLength && ParseFields(text, idDigits, seriesLength, allowsUnknownDigits) is { } number)
            {
                return number;
            }
        }

        return null;
    }

    private ParsedNumber? ParseFields(ReadOnlySpan<char> text, int idDigits, int seriesLength, bool allowsUnknownDigits)
    {
        Span<DateField> dateFields = stackalloc DateField[_segments.Count];
        var dateFieldCount = 0;
        var (series, id) = ("", 0L);
        var start = 0;
        foreach (var segment in _segments)
        {
            var part = text.Slice(start, segment.GetLength(idDigits, seriesLength));
            switch (segment.Field)
            {
                case FormatField.Literal when part.SequenceEqual(segment.Literal):
                case FormatField.Luhn
                or FormatField.Mod97 when part.SequenceEqual(CheckDigits.Compute(CheckDigitKind, text[..start])):
                    break;
                case FormatField.Series:
                    series = part.ToString();
                    break;
                case FormatField.Id when idDigits > _minIdDigits && part[0] == '0':
                    return null;
                case FormatField.Id when SequenceRules.ParseId(part) is { } value:
                    id = value;
                    break;
                case var field when FormatField.AnyDate.HasFlag(field) && SequenceRules.ParseId(part) is { } value:
                    dateFields[dateFieldCount++] = new DateField(field, (int)value);
                    break;
                case var field
                    when allowsUnknownDigits
                        && (FormatField.AnyDate | FormatField.AnyCheck).HasFlag(field)
                        && !part.ContainsAnyExcept(UnknownDigit):
                    break;
                default:
                    return null;
            }

            start += part.Length;
        }

        return SeriesRules.Validate(series) is null && FindDate(dateFields[..dateFieldCount]) is { } date
            ? new ParsedNumber(date, series, id)
            : null;
    }

    /// <summary>Returns the first day whose date fields have the given values, or null if there is none.</summary>
    private DateOnly? FindDate(ReadOnlySpan<DateField> fields)
    {
        // A number without a year can show February 29.
        const int leapYear = 2004;
        var year = FindYear(fields) ?? leapYear;
        if (!PeriodRule.IsValidYear(year))
        {
            return null;
        }

        var yearStart = _periodRule.GetYearStartDate(year);
        var yearEnd = _periodRule.GetYearStartDate(year + 1);
        var firstQuarterStart = _periodRule.HasFiscalYear ? yearStart : new DateOnly(year, 1, 1);

        // A fiscal or ISO year can reach beyond the valid dates, and a snapshot with such a date does not load.
        var date = yearStart < PeriodRule.MinDocumentDate ? PeriodRule.MinDocumentDate : yearStart;
        while (date < yearEnd && date <= PeriodRule.MaxDocumentDate)
        {
            if (FindMismatch(fields, date) is not var (field, value))
            {
                return date;
            }

            // Skip only days on which this field cannot have its value.
            var earliest = field switch
            {
                FormatField.Quarter => firstQuarterStart.AddMonths(3 * (value - 1)),
                FormatField.Week => yearStart.AddDays(7 * (value - 1)),
                FormatField.Day when value > date.Day => date.AddDays(value - date.Day),
                FormatField.Day or FormatField.Month => date.AddDays(1 - date.Day).AddMonths(1),
                _ => yearEnd,
            };
            date = earliest > date ? earliest : date.AddDays(1);
        }

        return null;
    }

    private DateField? FindMismatch(ReadOnlySpan<DateField> fields, DateOnly date)
    {
        foreach (var field in fields)
        {
            if (GetDateFieldValue(field.Field, date) != field.Value)
            {
                return field;
            }
        }

        return null;
    }

    private int? FindYear(ReadOnlySpan<DateField> fields)
    {
        const int century = 2000;
        var yearsUntilEnd = _periodRule.HasFiscalYear ? 1 : 0;
        int? year = null;
        foreach (var (field, value) in fields)
        {
            year ??= field switch
            {
                FormatField.Year => value,
                FormatField.ShortYear => century + value,
                FormatField.EndYear => value - yearsUntilEnd,
                FormatField.ShortEndYear => century + ((value + 100 - yearsUntilEnd) % 100),
                _ => null,
            };
        }

        return year;
    }

    private readonly record struct DateField(FormatField Field, int Value);
}
