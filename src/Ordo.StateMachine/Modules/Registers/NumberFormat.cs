using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>How the numbers of a register are printed, such as <c>INV-{yyyy}-{id:00000}</c>.</summary>
/// <remarks>
/// The text of a number determines its period, series and ID, so a format never prints two numbers alike. Only the ID
/// and the series vary in length, and a character other than a digit stands between them. That character shows where
/// the ID ends, whatever the series contains. The positions of all other fields follow from it.
/// </remarks>
public sealed partial class NumberFormat
{
    public const int MaxPatternLength = MaxNumberLength / 2;

    /// <summary>An upper bound for the length of a number in any format.</summary>
    public const int MaxNumberLength = SequenceRules.MaxNumberLength;

    private const int MaxIdDigits = 19;
    private const string AllowedPlaceholdersHint =
        "Use {id}, {id:00000}, {yyyy}, {yy}, {end:yyyy}, {end:yy}, {q}, {MM}, {ww}, {dd}, {series}, {luhn} or {mod97}.";

    private static readonly string InvalidTextError =
        $"A format must be 1 to {MaxPatternLength} characters without leading or trailing spaces, such as "
        + "INV-{yyyy}-{id:00000}.";

    private static readonly Dictionary<string, FormatSegment> SegmentsByPlaceholder = new(StringComparer.Ordinal)
    {
        ["id"] = new(FormatField.Id, 1),
        ["yyyy"] = new(FormatField.Year, 4),
        ["yy"] = new(FormatField.ShortYear, 2),
        ["end:yyyy"] = new(FormatField.EndYear, 4),
        ["end:yy"] = new(FormatField.ShortEndYear, 2),
        ["q"] = new(FormatField.Quarter, 1),
        ["MM"] = new(FormatField.Month, 2),
        ["ww"] = new(FormatField.Week, 2),
        ["dd"] = new(FormatField.Day, 2),
        ["series"] = new(FormatField.Series, 1),
        ["luhn"] = new(FormatField.Luhn, 1),
        ["mod97"] = new(FormatField.Mod97, 2),
    };

    private readonly PeriodRule _periodRule;
    private readonly List<FormatSegment> _segments = [];
    private FormatField _fields;
    private int _minIdDigits;
    private int _fixedLength; // The length of a number without its ID and series.

    private NumberFormat(string text, PeriodRule rule) => (Pattern, _periodRule) = (text, rule);

    [Flags]
    private enum FormatField
    {
        None = 0,
        Literal = 1 << 0,
        Id = 1 << 1,
        Series = 1 << 2,
        Year = 1 << 3,
        ShortYear = 1 << 4,
        EndYear = 1 << 5,
        ShortEndYear = 1 << 6,
        Quarter = 1 << 7,
        Month = 1 << 8,
        Week = 1 << 9,
        Day = 1 << 10,
        Luhn = 1 << 11,
        Mod97 = 1 << 12,
        AnyYear = Year | ShortYear | EndYear | ShortEndYear,
        AnyDate = AnyYear | Quarter | Month | Week | Day,
        AnyCheck = Luhn | Mod97,
    }

    public string Pattern { get; }

    public bool HasSeries => HasField(FormatField.Series);

    private bool HasCheckDigits => HasField(FormatField.AnyCheck);

    private CheckDigitKind CheckDigitKind =>
        (_fields & FormatField.AnyCheck) switch
        {
            FormatField.Luhn => CheckDigitKind.Luhn,
            FormatField.Mod97 => CheckDigitKind.Mod97,
            _ => CheckDigitKind.None,
        };

    /// <summary>
    /// Returns an error message if a format is malformed or could give two numbers the same text, and otherwise null.
    /// </summary>
    public static string? Validate(string? format, PeriodRule rule) =>
        RejectInvisibleCharacters(format) ?? ParseCore(format, rule).Error;

    /// <summary>Parses a format that has passed <see cref="Validate"/>, or that a register has stored.</summary>
    public static NumberFormat Parse(string format, PeriodRule rule) =>
        ParseCore(format, rule) is { Format: { } parsed }
            ? parsed
            : throw new ArgumentException($"Invalid number format '{format}'.", nameof(format));

    /// <summary>
    /// Fills in the date fields and the series. The resulting template needs only an ID to produce a document number.
    /// </summary>
    public NumberTemplate CreateTemplateForDate(DateOnly date, string series = "")
    {
        var idIndex = IndexOf(FormatField.Id);
        var checkIndex = HasCheckDigits ? IndexOf(FormatField.AnyCheck) : _segments.Count;
        return new NumberTemplate(date, Render(..idIndex), _minIdDigits, Render((idIndex + 1)..checkIndex))
        {
            Series = series,
            CheckDigitKind = CheckDigitKind,
            TextAfterCheckDigits = Render((checkIndex + 1)..),
        };

        string Render(Range range) =>
            string.Concat(_segments.Take(range).Select(segment => RenderSegment(segment, date, series)));
    }

    public override string ToString() => Pattern;

    /// <summary>Checks those rules of <see cref="Validate"/> that do not depend on the register's periods.</summary>
    internal static string? ValidateSyntax(string? format) =>
        RejectInvisibleCharacters(format) ?? ParseSyntax(format, new PeriodRule(PeriodKind.None)).Error;

    /// <summary>Works like <see cref="Validate"/>, for a format that a register has stored.</summary>
    /// <remarks>It may have invisible characters, because removing them would change the issued numbers.</remarks>
    internal static bool IsValidWhenStored(string format, PeriodRule rule) => ParseCore(format, rule).Error is null;

    /// <summary>Returns an example of a number with this ID. No number with this ID is shorter.</summary>
    internal string FormatExample(long id, string? series = null) =>
        CreateTemplateForDate(PeriodRule.MinDocumentDate, HasSeries ? series ?? "A" : "").Format(id);

    private static string? RejectInvisibleCharacters(string? text) =>
        text?.Any(FormatCharacters.IsForbidden) == true ? InvalidTextError : null;

    private static (NumberFormat? Format, string? Error) ParseCore(string? text, PeriodRule rule)
    {
        var result = ParseSyntax(text, rule);
        return result.Format?.ValidateDateFields() is { } error ? (null, error) : result;
    }

    private static (NumberFormat? Format, string? Error) ParseSyntax(string? text, PeriodRule rule)
    {
        if (
            text is not { Length: > 0 and <= MaxPatternLength }
            || text.Trim() != text
            || text.Any(char.IsControl)
            || !IsValidUnicode(text)
        )
        {
            return (null, InvalidTextError);
        }

        var format = new NumberFormat(text, rule);
        var error = format.ParsePatternIntoSegments(text) ?? format.ValidateFieldOrder();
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

    private static FormatSegment? ParsePlaceholder(string name)
    {
        if (
            name is ['i', 'd', ':', .. { Length: > 0 and < MaxIdDigits } zeros]
            && !zeros.AsSpan().ContainsAnyExcept('0')
        )
        {
            return new FormatSegment(FormatField.Id, zeros.Length);
        }

        return SegmentsByPlaceholder.TryGetValue(name, out var segment) ? segment : null;
    }

    private string? ParsePatternIntoSegments(string text)
    {
        for (var index = 0; index < text.Length; )
        {
            var next = text.AsSpan(index).IndexOfAny('{', '}') is >= 0 and var found ? index + found : text.Length;
            if (next > index)
            {
                _segments.Add(new FormatSegment(FormatField.Literal, next - index, text[index..next]));
            }

            if (next == text.Length)
            {
                break;
            }

            var end = text[next] == '{' ? text.IndexOf('}', next) : -1;
            if (end < 0)
            {
                return "The format has an unmatched brace. Use braces only around a placeholder, such as {id}.";
            }

            var name = text[(next + 1)..end];
            if (ParsePlaceholder(name) is not { } segment)
            {
                return $"The format has an unknown field {{{name}}}. {AllowedPlaceholdersHint}";
            }

            if (ValidateNextField(segment.Field) is { } error)
            {
                return error;
            }

            _segments.Add(segment);
            _fields |= segment.Field;
            if (segment.Field == FormatField.Id)
            {
                _minIdDigits = segment.MinLength;
            }

            index = end + 1;
        }

        _fixedLength = _segments.Sum(static segment => segment.GetLength(idDigits: 0, seriesLength: 0));
        return _minIdDigits > 0 ? null : "A format needs {id} for the counter, as in INV-{yyyy}-{id:00000}.";
    }

    private string? ValidateNextField(FormatField field) =>
        field switch
        {
            FormatField.Id when HasField(FormatField.Id) =>
                "The format contains the counter more than once. Use {id} exactly once.",
            FormatField.Series when HasSeries => "The format contains {series} more than once. Use it only once.",
            FormatField.Luhn or FormatField.Mod97 when HasCheckDigits =>
                "The format contains check digits more than once. Use either {luhn} or {mod97}, and only once.",
            _ => null,
        };

    private string? ValidateFieldOrder()
    {
        if (HasCheckDigits && IndexOf(FormatField.AnyCheck) < IndexOf(FormatField.Id))
        {
            return "Check digits cover only the text before them. Put {luhn} or {mod97} after {id}.";
        }

        if (!HasSeries)
        {
            return null;
        }

        var (idIndex, seriesIndex) = (IndexOf(FormatField.Id), IndexOf(FormatField.Series));
        var between = _segments.Take(Math.Min(idIndex, seriesIndex)..Math.Max(idIndex, seriesIndex));
        return between.All(static segment => segment.Literal.All(char.IsAsciiDigit))
            ? "The format is ambiguous, because it does not show where the series ends and the ID begins. Put a "
                + "character other than a digit between them, as in {series}-{id}."
            : null;
    }

    private string? ValidateDateFields()
    {
        if (HasField(FormatField.Week) && _periodRule.Kind != PeriodKind.Week)
        {
            return "{ww} requires numbers that restart each week, because a week can span two months or years. "
                + "Use weekly periods, or remove {ww}.";
        }

        return FindMissingPeriodPlaceholder(_fields) is { } missing
            ? $"A sequence whose numbers restart each {_periodRule.KindText} needs {missing} in its "
                + "format. Otherwise, it would issue the same document number again after the numbers restart."
            : null;
    }

    /// <summary>
    /// Returns null if the given fields tell all periods apart, and otherwise a placeholder that is missing. For
    /// example, a monthly register needs the year and the month.
    /// </summary>
    private string? FindMissingPeriodPlaceholder(FormatField fields) =>
        _periodRule.Kind switch
        {
            PeriodKind.None => null,
            _ when (fields & FormatField.AnyYear) == FormatField.None => "{yyyy}",
            PeriodKind.Quarter when !fields.HasFlag(FormatField.Quarter) => "{q}",
            PeriodKind.Week when !fields.HasFlag(FormatField.Week) => "{ww}",
            PeriodKind.Month or PeriodKind.Day when !fields.HasFlag(FormatField.Month) => "{MM}",
            PeriodKind.Day when !fields.HasFlag(FormatField.Day) => "{dd}",
            _ => null,
        };

    private bool HasField(FormatField anyOf) => (_fields & anyOf) != FormatField.None;

    private int IndexOf(FormatField anyOf) => _segments.FindIndex(segment => anyOf.HasFlag(segment.Field));

    private string RenderSegment(FormatSegment segment, DateOnly date, string series) =>
        segment.Field switch
        {
            FormatField.Literal => segment.Literal,
            FormatField.Series => series,
            _ => GetDateFieldValue(segment.Field, date).ToString($"D{segment.MinLength}", CultureInfo.InvariantCulture),
        };

    private int GetDateFieldValue(FormatField field, DateOnly date)
    {
        var year = _periodRule.GetYear(date);
        var endYear = _periodRule.HasFiscalYear ? year + 1 : year;
        return field switch
        {
            FormatField.Year => year,
            FormatField.ShortYear => year % 100,
            FormatField.EndYear => endYear,
            FormatField.ShortEndYear => endYear % 100,
            FormatField.Quarter => _periodRule.GetQuarter(date),
            FormatField.Month => date.Month,
            FormatField.Week => ISOWeek.GetWeekOfYear(date),
            _ => date.Day,
        };
    }

    /// <param name="MinLength">The printed length. Only the ID and the series can be longer.</param>
    private readonly record struct FormatSegment(FormatField Field, int MinLength, string Literal = "")
    {
        public int GetLength(int idDigits, int seriesLength) =>
            Field switch
            {
                FormatField.Id => idDigits,
                FormatField.Series => seriesLength,
                _ => MinLength,
            };
    }
}
