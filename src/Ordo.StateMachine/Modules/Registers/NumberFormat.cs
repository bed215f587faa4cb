using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>How the numbers of a register are printed, such as <c>INV-{yyyy}-{id:00000}</c>.</summary>
/// <remarks>Every field except the ID has a fixed length, so a formatted number can be parsed again.</remarks>
public sealed class NumberFormat
{
    public const int MaxPatternLength = 100;

    private const int MaxPaddedIdDigits = 18; // The largest ID has 19 digits.
    private const string AllowedPlaceholdersHint =
        "Use {id}, {id:00000}, {yyyy}, {yy}, {MM}, {dd}, {end:yyyy} or {end:yy}.";

    private static readonly Dictionary<string, FormatField> DateFieldsByPlaceholder = new(StringComparer.Ordinal)
    {
        ["yyyy"] = FormatField.Year,
        ["yy"] = FormatField.ShortYear,
        ["end:yyyy"] = FormatField.EndYear,
        ["end:yy"] = FormatField.ShortEndYear,
        ["MM"] = FormatField.Month,
        ["dd"] = FormatField.Day,
    };

    private readonly PeriodRule _periodRule;
    private readonly List<FormatSegment> _prefixSegments = [];
    private readonly List<FormatSegment> _suffixSegments = [];
    private int _minIdDigits;

    private NumberFormat(string text, PeriodRule rule) => (Pattern, _periodRule) = (text, rule);

    private enum FormatField
    {
        Literal,
        Year,
        ShortYear,
        EndYear,
        ShortEndYear,
        Month,
        Day,
        Id,
    }

    public string Pattern { get; }

    /// <summary>
    /// Returns an error message if a format is malformed or could give two numbers the same text, and otherwise null.
    /// </summary>
    public static string? Validate(string? format, PeriodRule rule) => ParseCore(format, rule).Error;

    /// <summary>Parses a format that has passed <see cref="Validate"/>.</summary>
    public static NumberFormat Parse(string format, PeriodRule rule) =>
        ParseCore(format, rule) is { Format: { } parsed }
            ? parsed
            : throw new ArgumentException($"Invalid number format '{format}'.", nameof(format));

    /// <summary>
    /// Fills in the date fields of the format. The resulting template needs only an ID to produce a document number.
    /// </summary>
    public NumberTemplate CreateTemplateForDate(DateOnly date)
    {
        var periodStart = _periodRule.GetPeriodStartDate(date);
        return new NumberTemplate(
            date,
            RenderSegments(_prefixSegments, date, periodStart),
            _minIdDigits,
            RenderSegments(_suffixSegments, date, periodStart)
        );
    }

    /// <summary>Parses a formatted number. Returns false if it does not match this format.</summary>
    /// <param name="date">
    /// A date that agrees with the text. For <c>R-2026-00042</c>, this is a day in the period 2026.
    /// </param>
    public bool TryParseNumber(string text, out DateOnly date, out long id)
    {
        (date, id) = (default, 0);
        var (prefixLength, suffixLength) = (GetRenderedLength(_prefixSegments), GetRenderedLength(_suffixSegments));
        var digits = text.Length - prefixLength - suffixLength;
        if (
            digits < 1
            || !long.TryParse(
                text.AsSpan(prefixLength, digits),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out id
            )
            || digits != Math.Max(_minIdDigits, id.ToString(CultureInfo.InvariantCulture).Length)
        )
        {
            return false;
        }

        var values = new int[(int)FormatField.Id];
        return TryParseDateFieldValues(text.AsSpan(0, prefixLength), _prefixSegments, values)
            && TryParseDateFieldValues(text.AsSpan(text.Length - suffixLength), _suffixSegments, values)
            && TryBuildDateFromFields(values, out date);
    }

    /// <summary>
    /// Returns whether switching between two formats could duplicate a document number. A duplicate arises if one
    /// format prints a text in one period, and the other format prints the same text in another period.
    /// </summary>
    public bool CanProduceSameTextAs(NumberFormat other)
    {
        for (var digits = _minIdDigits; digits <= MaxPaddedIdDigits + 1; digits++)
        {
            var cells = GetCharacterLayout(digits);
            var otherDigits =
                cells.Count
                - other.GetRenderedLength(other._prefixSegments)
                - other.GetRenderedLength(other._suffixSegments);
            if (
                otherDigits >= other._minIdDigits
                && otherDigits <= MaxPaddedIdDigits + 1
                && CanLayoutsCollide(cells, other.GetCharacterLayout(otherDigits))
            )
            {
                return true;
            }
        }

        return false;
    }

    public override string ToString() => Pattern;

    private static (NumberFormat? Format, string? Error) ParseCore(string? text, PeriodRule rule)
    {
        if (
            text is not { Length: > 0 and <= MaxPatternLength }
            || text.Trim() != text
            || text.Any(char.IsControl)
            || !IsValidUnicode(text)
        )
        {
            return (
                null,
                $"A format must be 1 to {MaxPatternLength} characters without leading or trailing spaces, such as "
                    + "INV-{yyyy}-{id:00000}."
            );
        }

        var format = new NumberFormat(text, rule);
        var error = format.ParsePatternIntoSegments(text) ?? format.ValidateDateFieldsForPeriodRule();
        return error is null ? (format, null) : (null, error);
    }

    private static bool IsValidUnicode(string text)
    {
        foreach (var rune in text.EnumerateRunes())
        {
            if (rune == Rune.ReplacementChar)
            {
                return false; // An unpaired surrogate cannot be encoded as UTF-8.
            }
        }

        return true;
    }

    private string? ParsePatternIntoSegments(string text)
    {
        var segments = _prefixSegments;
        for (var index = 0; index < text.Length; )
        {
            var next = text.AsSpan(index).IndexOfAny('{', '}') is >= 0 and var found ? index + found : text.Length;
            if (next > index)
            {
                segments.Add(new FormatSegment(FormatField.Literal, text[index..next]));
            }

            var end = next < text.Length && text[next] == '{' ? text.IndexOf('}', next) : -1;
            if (next == text.Length)
            {
                break;
            }

            if (end < 0)
            {
                return "The format has an unmatched brace. Use braces only around a placeholder, such as {id}.";
            }

            var name = text[(next + 1)..end];
            if (
                name == "id"
                || (
                    name.StartsWith("id:", StringComparison.Ordinal)
                    && name.Length is > 3 and <= 3 + MaxPaddedIdDigits
                    && name.AsSpan(3).Trim('0').IsEmpty
                )
            )
            {
                if (_minIdDigits > 0)
                {
                    return "The format contains the counter more than once. Use {id} exactly once.";
                }

                (_minIdDigits, segments) = (Math.Max(1, name.Length - 3), _suffixSegments);
            }
            else if (DateFieldsByPlaceholder.TryGetValue(name, out var field))
            {
                segments.Add(
                    new FormatSegment(field, new string('0', name.EndsWith("yyyy", StringComparison.Ordinal) ? 4 : 2))
                );
            }
            else
            {
                return $"The format has an unknown field {{{name}}}. {AllowedPlaceholdersHint}";
            }

            index = end + 1;
        }

        return _minIdDigits > 0 ? null : "A format needs {id} for the counter, as in INV-{yyyy}-{id:00000}.";
    }

    /// <summary>
    /// Checks that the format has enough date fields to tell periods apart. For example, a monthly register needs the
    /// year and the month, because its IDs restart every month.
    /// </summary>
    private string? ValidateDateFieldsForPeriodRule()
    {
        if (_periodRule.YearStartMonthDay != 101 && (HasField(FormatField.Month) || HasField(FormatField.Day)))
        {
            return "{MM} and {dd} cannot be used when the sequence's year starts on a day other than January "
                + "1. Remove them from the format, or start the year on 01-01.";
        }

        var missingField =
            _periodRule.Kind == PeriodKind.None ? null
            : !(
                HasField(FormatField.Year)
                || HasField(FormatField.ShortYear)
                || HasField(FormatField.EndYear)
                || HasField(FormatField.ShortEndYear)
            )
                ? "{yyyy}"
            : _periodRule.Kind >= PeriodKind.Month && !HasField(FormatField.Month) ? "{MM}"
            : _periodRule.Kind == PeriodKind.Day && !HasField(FormatField.Day) ? "{dd}"
            : null;
        return missingField is null
            ? null
            : $"A sequence whose numbers restart each {_periodRule.KindText} needs {missingField} in its "
                + "format. Otherwise, it would issue the same document number again after the numbers restart.";
    }

    private bool HasField(FormatField field) =>
        _prefixSegments.Concat(_suffixSegments).Any(segment => segment.Field == field);

    private int GetRenderedLength(List<FormatSegment> segments) =>
        segments.Sum(static segment => segment.LiteralOrZeroPlaceholder.Length);

    private string RenderSegments(List<FormatSegment> segments, DateOnly date, DateOnly periodStart) =>
        string.Concat(
            segments.Select(segment =>
                segment.Field == FormatField.Literal
                    ? segment.LiteralOrZeroPlaceholder
                    : GetDateFieldValue(segment.Field, date, periodStart)
                        .ToString($"D{segment.LiteralOrZeroPlaceholder.Length}", CultureInfo.InvariantCulture)
            )
        );

    /// <summary>
    /// Returns the value of a date field. With yearly periods, the year fields show the years in which the period
    /// begins and ends. For a fiscal year, these can differ from the year of the document date.
    /// </summary>
    private int GetDateFieldValue(FormatField field, DateOnly date, DateOnly periodStart)
    {
        var (year, endYear) =
            _periodRule.Kind == PeriodKind.Year
                ? (periodStart.Year, periodStart.AddYears(1).AddDays(-1).Year)
                : (date.Year, date.Year);
        return field switch
        {
            FormatField.Year => year,
            FormatField.ShortYear => year % 100,
            FormatField.EndYear => endYear,
            FormatField.ShortEndYear => endYear % 100,
            FormatField.Month => date.Month,
            _ => date.Day,
        };
    }

    private static bool TryParseDateFieldValues(ReadOnlySpan<char> text, List<FormatSegment> segments, int[] values)
    {
        foreach (var segment in segments)
        {
            var slice = text[..segment.LiteralOrZeroPlaceholder.Length];
            text = text[segment.LiteralOrZeroPlaceholder.Length..];
            if (
                segment.Field == FormatField.Literal
                    ? !slice.SequenceEqual(segment.LiteralOrZeroPlaceholder)
                    : !int.TryParse(
                        slice,
                        NumberStyles.None,
                        CultureInfo.InvariantCulture,
                        out values[(int)segment.Field]
                    )
            )
            {
                return false;
            }
        }

        return true;
    }

    private bool TryBuildDateFromFields(int[] values, out DateOnly date)
    {
        const int century = 2000;
        // A year that does not begin on January 1 ends in the next calendar year.
        var endYearOffset = _periodRule.Kind == PeriodKind.Year && _periodRule.YearStartMonthDay != 101 ? 1 : 0;
        var year =
            HasField(FormatField.Year) ? values[(int)FormatField.Year]
            : HasField(FormatField.ShortYear) ? century + values[(int)FormatField.ShortYear]
            : HasField(FormatField.EndYear) ? values[(int)FormatField.EndYear] - endYearOffset
            : HasField(FormatField.ShortEndYear)
                ? century + ((values[(int)FormatField.ShortEndYear] + 100 - endYearOffset) % 100)
            : PeriodRule.MinDocumentDate.Year;
        var (month, day) =
            endYearOffset > 0
                ? (_periodRule.YearStartMonthDay / 100, _periodRule.YearStartMonthDay % 100)
                : (
                    HasField(FormatField.Month) ? values[(int)FormatField.Month] : 1,
                    HasField(FormatField.Day) ? values[(int)FormatField.Day] : 1
                );
        return PeriodRule.TryParseDate($"{year:D4}-{month:D2}-{day:D2}", out date)
            && date.Year >= PeriodRule.MinDocumentDate.Year - 1
            && date <= PeriodRule.MaxDocumentDate;
    }

    /// <summary>
    /// Returns one entry for each character of a formatted number, assuming that the ID has the given number of digits.
    /// For literal text, the entry's value is the character. For a date or ID field, the value is the index of the
    /// digit within that field.
    /// </summary>
    private List<(FormatField Field, int Value)> GetCharacterLayout(int digits)
    {
        var cells = new List<(FormatField, int)>();
        foreach (
            var segment in _prefixSegments
                .Append(new FormatSegment(FormatField.Id, new string('0', digits)))
                .Concat(_suffixSegments)
        )
        {
            cells.AddRange(
                segment.LiteralOrZeroPlaceholder.Select(
                    (letter, index) => (segment.Field, segment.Field == FormatField.Literal ? letter : index)
                )
            );
        }

        return cells;
    }

    /// <summary>
    /// Returns whether two formats can print the same document number in different periods. Each list describes one
    /// format and comes from <see cref="GetCharacterLayout"/>. The lists must have the same length.
    /// </summary>
    private bool CanLayoutsCollide(
        List<(FormatField Field, int Value)> cells,
        List<(FormatField Field, int Value)> otherCells
    )
    {
        var alignedFields = new HashSet<FormatField>();
        foreach (var (cell, other) in cells.Zip(otherCells))
        {
            var differs = (cell.Field, other.Field) switch
            {
                (FormatField.Literal, FormatField.Literal) => cell.Value != other.Value,
                (FormatField.Literal, _) => !char.IsAsciiDigit((char)cell.Value),
                (_, FormatField.Literal) => !char.IsAsciiDigit((char)other.Value),
                _ => false,
            };
            if (differs)
            {
                return false;
            }

            if (cell == other)
            {
                alignedFields.Add(cell.Field);
            }
        }

        // If both layouts have a date field at the same position, two identical numbers must agree on that field. If
        // the shared fields identify the period, identical numbers cannot come from different periods.
        var sameYear = alignedFields.Overlaps([
            FormatField.Year,
            FormatField.ShortYear,
            FormatField.EndYear,
            FormatField.ShortEndYear,
        ]);
        return !(
            sameYear
            && (_periodRule.Kind < PeriodKind.Month || alignedFields.Contains(FormatField.Month))
            && (_periodRule.Kind < PeriodKind.Day || alignedFields.Contains(FormatField.Day))
        );
    }

    private readonly record struct FormatSegment(FormatField Field, string LiteralOrZeroPlaceholder);
}
