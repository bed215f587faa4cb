using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>How the numbers of a register are printed, such as <c>INV-{yyyy}-{id:00000}</c>.</summary>
/// <remarks>Each field but the id always has the same length, so that a text can be read back.</remarks>
public sealed class NumberFormat
{
    public const int MaxLength = 100;

    private const int MaxDigits = 18; // The longest id has 19.
    private const string Allowed = "allowed: {id}, {id:00000}, {yyyy}, {yy}, {MM}, {dd}, {end:yyyy} and {end:yy}";

    private static readonly Dictionary<string, Field> Fields = new(StringComparer.Ordinal)
    {
        ["yyyy"] = Field.Year,
        ["yy"] = Field.ShortYear,
        ["end:yyyy"] = Field.EndYear,
        ["end:yy"] = Field.ShortEndYear,
        ["MM"] = Field.Month,
        ["dd"] = Field.Day,
    };

    private readonly PeriodRule _rule;
    private readonly List<Part> _before = [];
    private readonly List<Part> _after = [];
    private int _digits;

    private NumberFormat(string text, PeriodRule rule) => (Text, _rule) = (text, rule);

    private enum Field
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

    public string Text { get; }

    /// <summary>
    /// What is wrong with a format, in one line; null when each number of each period gets a text of its own.
    /// </summary>
    public static string? Check(string? format, PeriodRule rule) => Read(format, rule).Wrong;

    /// <summary>Reads a format that was checked.</summary>
    public static NumberFormat Of(string format, PeriodRule rule) =>
        Read(format, rule) is { Format: { } read }
            ? read
            : throw new ArgumentException($"'{format}' is no format.", nameof(format));

    /// <summary>How numbers are printed that documents of one date get.</summary>
    public PrintedForm FormOf(DateOnly date)
    {
        var begin = _rule.BeginOf(date);
        return new PrintedForm(date, Print(_before, date, begin), _digits, Print(_after, date, begin));
    }

    /// <summary>Reads a printed number; false when it has another form.</summary>
    /// <param name="date">A date whose documents have such numbers; its period is the number's.</param>
    public bool TryRead(string text, out DateOnly date, out long id)
    {
        (date, id) = (default, 0);
        var (before, after) = (LengthOf(_before), LengthOf(_after));
        var digits = text.Length - before - after;
        if (
            digits < 1
            || !long.TryParse(text.AsSpan(before, digits), NumberStyles.None, CultureInfo.InvariantCulture, out id)
            || digits != Math.Max(_digits, id.ToString(CultureInfo.InvariantCulture).Length)
        )
        {
            return false;
        }

        var values = new int[(int)Field.Id];
        return TryRead(text.AsSpan(0, before), _before, values)
            && TryRead(text.AsSpan(text.Length - after), _after, values)
            && TryDate(values, out date);
    }

    /// <summary>
    /// Whether a number of this format in one period could look like one of the other format in another period.
    /// </summary>
    public bool MayLookLike(NumberFormat other)
    {
        for (var digits = _digits; digits <= MaxDigits + 1; digits++)
        {
            var cells = Cells(digits);
            var others = cells.Count - other.LengthOf(other._before) - other.LengthOf(other._after);
            if (others >= other._digits && others <= MaxDigits + 1 && MayBeEqual(cells, other.Cells(others)))
            {
                return true;
            }
        }

        return false;
    }

    public override string ToString() => Text;

    private static (NumberFormat? Format, string? Wrong) Read(string? text, PeriodRule rule)
    {
        if (
            text is not { Length: > 0 and <= MaxLength }
            || text.Trim() != text
            || text.Any(char.IsControl)
            || !IsSound(text)
        )
        {
            return (
                null,
                $"A format must be 1 to {MaxLength} characters without spaces at its ends, such as INV-{{yyyy}}-{{id:00000}}."
            );
        }

        var format = new NumberFormat(text, rule);
        var wrong = format.Take(text) ?? format.CheckPeriod();
        return wrong is null ? (format, null) : (null, wrong);
    }

    private static bool IsSound(string text)
    {
        foreach (var rune in text.EnumerateRunes())
        {
            if (rune == Rune.ReplacementChar)
            {
                return false; // Half a surrogate pair would be changed on its way.
            }
        }

        return true;
    }

    private string? Take(string text)
    {
        var parts = _before;
        for (var at = 0; at < text.Length; )
        {
            var next = text.AsSpan(at).IndexOfAny('{', '}') is >= 0 and var found ? at + found : text.Length;
            if (next > at)
            {
                parts.Add(new Part(Field.Literal, text[at..next]));
            }

            var end = next < text.Length && text[next] == '{' ? text.IndexOf('}', next) : -1;
            if (next == text.Length)
            {
                break;
            }

            if (end < 0)
            {
                return "A format has a brace without its partner.";
            }

            var name = text[(next + 1)..end];
            if (
                name == "id"
                || (
                    name.StartsWith("id:", StringComparison.Ordinal)
                    && name.Length is > 3 and <= 3 + MaxDigits
                    && name.AsSpan(3).Trim('0').IsEmpty
                )
            )
            {
                if (_digits > 0)
                {
                    return "A format has {id} once.";
                }

                (_digits, parts) = (Math.Max(1, name.Length - 3), _after);
            }
            else if (Fields.TryGetValue(name, out var field))
            {
                parts.Add(new Part(field, new string('0', name.EndsWith("yyyy", StringComparison.Ordinal) ? 4 : 2)));
            }
            else
            {
                return $"A format has no field {{{name}}}; {Allowed}.";
            }

            at = end + 1;
        }

        return _digits > 0 ? null : "A format needs {id}, the number itself, such as INV-{yyyy}-{id:00000}.";
    }

    /// <summary>Numbers that start again need what tells their periods apart.</summary>
    private string? CheckPeriod()
    {
        if (_rule.YearBegins != 101 && (Has(Field.Month) || Has(Field.Day)))
        {
            return "{MM} and {dd} cannot stand beside a year that does not begin on 01-01: together they would be no date.";
        }

        var lacks =
            _rule.Kind == PeriodKind.None ? null
            : !(Has(Field.Year) || Has(Field.ShortYear) || Has(Field.EndYear) || Has(Field.ShortEndYear)) ? "{yyyy}"
            : _rule.Kind >= PeriodKind.Month && !Has(Field.Month) ? "{MM}"
            : _rule.Kind == PeriodKind.Day && !Has(Field.Day) ? "{dd}"
            : null;
        return lacks is null
            ? null
            : $"Numbers that start again each {_rule.KindText} need {lacks} in their format: otherwise two would have the same text.";
    }

    private bool Has(Field field) => _before.Concat(_after).Any(part => part.Field == field);

    private int LengthOf(List<Part> parts) => parts.Sum(static part => part.Text.Length);

    private string Print(List<Part> parts, DateOnly date, DateOnly begin) =>
        string.Concat(
            parts.Select(part =>
                part.Field == Field.Literal
                    ? part.Text
                    : ValueOf(part.Field, date, begin).ToString($"D{part.Text.Length}", CultureInfo.InvariantCulture)
            )
        );

    /// <summary>The year is that of the period, which may have begun in the year before the date's.</summary>
    private int ValueOf(Field field, DateOnly date, DateOnly begin)
    {
        var (year, endYear) =
            _rule.Kind == PeriodKind.Year ? (begin.Year, begin.AddYears(1).AddDays(-1).Year) : (date.Year, date.Year);
        return field switch
        {
            Field.Year => year,
            Field.ShortYear => year % 100,
            Field.EndYear => endYear,
            Field.ShortEndYear => endYear % 100,
            Field.Month => date.Month,
            _ => date.Day,
        };
    }

    private static bool TryRead(ReadOnlySpan<char> text, List<Part> parts, int[] values)
    {
        foreach (var part in parts)
        {
            var piece = text[..part.Text.Length];
            text = text[part.Text.Length..];
            if (
                part.Field == Field.Literal
                    ? !piece.SequenceEqual(part.Text)
                    : !int.TryParse(piece, NumberStyles.None, CultureInfo.InvariantCulture, out values[(int)part.Field])
            )
            {
                return false;
            }
        }

        return true;
    }

    private bool TryDate(int[] values, out DateOnly date)
    {
        const int century = 2000;
        var isLater = _rule.Kind == PeriodKind.Year && _rule.YearBegins != 101 ? 1 : 0; // How far the year of its end is from that of its begin.
        var year =
            Has(Field.Year) ? values[(int)Field.Year]
            : Has(Field.ShortYear) ? century + values[(int)Field.ShortYear]
            : Has(Field.EndYear) ? values[(int)Field.EndYear] - isLater
            : Has(Field.ShortEndYear) ? century + ((values[(int)Field.ShortEndYear] + 100 - isLater) % 100)
            : PeriodRule.FirstDate.Year;
        var (month, day) =
            isLater > 0
                ? (_rule.YearBegins / 100, _rule.YearBegins % 100)
                : (Has(Field.Month) ? values[(int)Field.Month] : 1, Has(Field.Day) ? values[(int)Field.Day] : 1);
        return PeriodRule.TryReadDate($"{year:D4}-{month:D2}-{day:D2}", out date)
            && date.Year >= PeriodRule.FirstDate.Year - 1
            && date <= PeriodRule.LastDate;
    }

    /// <summary>
    /// The characters of a text whose id has so many digits: each a literal, or a digit of some field.
    /// </summary>
    private List<(Field Field, int At)> Cells(int digits)
    {
        var cells = new List<(Field, int)>();
        foreach (var part in _before.Append(new Part(Field.Id, new string('0', digits))).Concat(_after))
        {
            cells.AddRange(part.Text.Select((letter, at) => (part.Field, part.Field == Field.Literal ? letter : at)));
        }

        return cells;
    }

    /// <summary>Whether two texts of one length can be equal although they are of different periods.</summary>
    private bool MayBeEqual(List<(Field Field, int At)> cells, List<(Field Field, int At)> others)
    {
        var same = new HashSet<Field>();
        foreach (var (cell, other) in cells.Zip(others))
        {
            var differs = (cell.Field, other.Field) switch
            {
                (Field.Literal, Field.Literal) => cell.At != other.At,
                (Field.Literal, _) => !char.IsAsciiDigit((char)cell.At),
                (_, Field.Literal) => !char.IsAsciiDigit((char)other.At),
                _ => false,
            };
            if (differs)
            {
                return false;
            }

            if (cell == other)
            {
                same.Add(cell.Field);
            }
        }

        // Fields that stand in the same place say the same in both, and the periods would be one.
        var sameYear = same.Overlaps([Field.Year, Field.ShortYear, Field.EndYear, Field.ShortEndYear]);
        return !(
            sameYear
            && (_rule.Kind < PeriodKind.Month || same.Contains(Field.Month))
            && (_rule.Kind < PeriodKind.Day || same.Contains(Field.Day))
        );
    }

    private readonly record struct Part(Field Field, string Text);
}
