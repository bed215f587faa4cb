using System.Buffers;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Ordo.Server.Features;

/// <summary>Recognizes text that looks like a number of one sequence, in any letter case.</summary>
/// <remarks>
/// It accepts more than the formats do, for example a wrong check digit. That is right for finding a column and for
/// guarding against a skipped row. Whoever uses a number parses it exactly.
/// </remarks>
/// <param name="formats">All formats that the sequence has had. The newest is last.</param>
internal sealed partial class NumberShape(IReadOnlyList<string> formats)
{
    public const string PlainIdFormat = "{id}";

    private const int MaxIdDigits = 19;

    /// <summary>A word processor replaces a hyphen with these. Their column must be found to report that.</summary>
    private const string Dashes = "\u2010\u2011\u2012\u2013\u2014\u2015\u2212";

    private static readonly SearchValues<char> Delimiters = SearchValues.Create(",;\t|\r\n");

    /// <summary>The letters with which a number can start, or null if it can start otherwise.</summary>
    private readonly string? _initials = formats.All(format => char.IsAsciiLetter(format[0]))
        ? string.Concat(
            formats.Select(format => $"{char.ToUpperInvariant(format[0])}{char.ToLowerInvariant(format[0])}")
        )
        : null;

    public string Format => formats[^1];

    /// <summary>Whether a number has only digits, so that it looks like any quantity or postal code.</summary>
    public bool IsNumeric { get; } =
        formats.Any(format =>
            !format.Contains("{series}", StringComparison.Ordinal)
            && Placeholder().Replace(format, "").All(char.IsAsciiDigit)
        );

    /// <summary>Whether a number has only a series and an ID, so that it looks like a customer's code.</summary>
    public bool IsGeneric { get; } = formats.Any(GenericFormat().IsMatch);

    private string Pattern => field ??= $"(?:{string.Join('|', formats.Select(ToPattern))})";

    private Regex Whole => field ??= CreateRegex($@"\A{Pattern}\z", RegexOptions.ExplicitCapture);

    private Regex Delimited => field ??= CreateRegex($"""(?:\A|[,;\t|\r\n])[ "'=]*{Pattern}[ "]*(?:\z|[,;\t|\r\n])""");

    /// <summary>The end allows for a file extension or a missing line break, but not for a suffix such as -A.</summary>
    private Regex Embedded =>
        field ??= CreateRegex(
            $@"(?<![\w./-]){Pattern}(?=\.?(?![\w./-])|\.\p{{L}}{{3}}|\p{{L}}{{4}}|(?![0-9]){Pattern})"
        );

    /// <summary>The placeholders of each format, in the order of their groups.</summary>
    private List<string[]> PlaceholdersByFormat =>
        field ??= [.. formats.Select(format => Placeholder().Matches(format).Select(match => match.Value).ToArray())];

    private List<Regex> WholeByFormat =>
        field ??= [.. formats.Select(format => CreateRegex($@"\A{ToPattern(format)}\z"))];

    /// <summary>Returns a cell without a spreadsheet's wrapping, unless that is part of the number.</summary>
    public string Unwrap(string cell) =>
        cell is ['\'' or '=', ..] && !Whole.IsMatch(cell) ? CellText.Unwrap(cell) : cell;

    public bool IsMatch(string cell)
    {
        // This runs for every cell of a file, and the first character excludes most of them.
        var text = Unwrap(cell);
        return text.Length > 0
            && _initials?.Contains(text[0], StringComparison.Ordinal) != false
            && Whole.IsMatch(text);
    }

    /// <summary>Whether a cell is a number, or has one between separators of any kind.</summary>
    public bool IsListedIn(string cell) =>
        IsMatch(cell) || (cell.AsSpan().ContainsAny(Delimiters) && Delimited.IsMatch(cell));

    /// <summary>Whether a cell has a number, possibly among other words.</summary>
    public bool IsMentionedIn(string cell) => Embedded.IsMatch(cell);

    /// <summary>Returns the numbers in a cell, possibly among other words.</summary>
    public IEnumerable<string> FindMentions(string cell)
    {
        // This runs for every cell of a file, and most of them lack a digit or the first letter.
        var mayHaveNumber = CellText.HasDigit(cell) && (_initials is null || cell.AsSpan().ContainsAny(_initials));
        return mayHaveNumber && IsMentionedIn(cell) ? Embedded.Matches(cell).Select(match => match.Value) : [];
    }

    /// <summary>Returns the ID of a number and the text around it, or null if the text is not a number.</summary>
    /// <remarks>Numbers with the same text around their IDs belong to the same counter.</remarks>
    public (string Surroundings, ulong Id)? Split(string text)
    {
        for (var index = 0; index < formats.Count; index++)
        {
            if (WholeByFormat[index].Match(text) is not { Success: true } match)
            {
                continue;
            }

            var placeholders = PlaceholdersByFormat[index];
            var id = 0UL;
            for (var position = placeholders.Length - 1; position >= 0; position--)
            {
                var isId = placeholders[position].StartsWith("{id", StringComparison.Ordinal);
                if (isId || placeholders[position] is "{luhn}" or "{mod97}")
                {
                    var group = match.Groups[position + 1];
                    id = isId ? ulong.Parse(group.ValueSpan, CultureInfo.InvariantCulture) : id;
                    text = text.Remove(group.Index, group.Length);
                }
            }

            return (text, id);
        }

        return null;
    }

    /// <summary>Whether a cell suggests that its column has the numbers, even if they have been damaged.</summary>
    public bool IsCandidate(string cell) => IsMatch(cell) || (IsNumeric && CellText.IsInteger(cell));

    /// <summary>Returns the text as each matching format spells it, such as <c>INV-7</c> for <c>inv-7</c>.</summary>
    public IEnumerable<string> Respell(string text)
    {
        foreach (var (format, regex) in formats.Zip(WholeByFormat))
        {
            if (regex.Match(text) is { Success: true } match)
            {
                var group = 0;
                yield return Placeholder().Replace(format, _ => match.Groups[++group].Value);
            }
        }
    }

    /// <summary>
    /// Returns what is wrong with a text that seems to be a damaged number of the sequence, and otherwise null. To
    /// treat it as a foreign number would make the real number appear unused.
    /// </summary>
    public string? FindDamage(string text)
    {
        if (text.Contains('\uFFFD', StringComparison.Ordinal) && CellText.HasDigit(text))
        {
            return $"has another encoding than UTF-8, such as Windows-1252. {CsvFile.EncodingAdvice}";
        }

        if (IsMatch(text))
        {
            var dash = text.FirstOrDefault(IsForeignDash);
            return dash == default ? null : $"has the dash U+{(int)dash:X4} instead of a hyphen. Replace it with '-'.";
        }

        if (text.Any(IsInvisible))
        {
            return "has a control character or an invisible one. Put only the number in that cell.";
        }

        if (!IsNumeric || !CellText.IsInteger(text))
        {
            return IsMentionedIn(text)
                ? "has other text next to a number. Put each number in a cell of its own."
                : null;
        }

        const string advice = "Export the numbers again, without saving the file in a spreadsheet.";
        if (!text.All(char.IsAsciiDigit))
        {
            return $"is formatted as a quantity. {advice}";
        }

        var lacksZeros = Enumerable.Range(1, MaxIdDigits).Any(count => IsMatch(new string('0', count) + text));
        return lacksZeros ? $"lacks the leading zeros of the format {Format}. {advice}" : null;
    }

    private bool IsForeignDash(char character) =>
        Dashes.Contains(character, StringComparison.Ordinal)
        && !formats.Any(format => format.Contains(character, StringComparison.Ordinal));

    private static bool IsInvisible(char character) =>
        char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;

    private static Regex CreateRegex(string pattern, RegexOptions options = RegexOptions.None) =>
        new(pattern, options | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Regex.InfiniteMatchTimeout);

    /// <summary>Each placeholder becomes one group.</summary>
    private static string ToPattern(string format) =>
        Token()
            .Replace(format, token => token.Value switch
                {
                    // Without the exception, {series}-{id} would match every column of dates.
                    "{series}" => "((?![0-9]{4}-[0-9]{2}-[0-9]{2})[a-z0-9._" + Dashes + "-]{1,40})",
                    "{id}" => $"([0-9]{{1,{MaxIdDigits}}})",
                    ['{', 'i', 'd', ':', .. var zeros, '}'] => $"([0-9]{{{zeros.Length},{MaxIdDigits}}})",
                    "{q}" or "{luhn}" => "([0-9])",
                    "{yyyy}" or "{end:yyyy}" => "([0-9]{4})",
                    ['{', ..] => "([0-9]{2})",
                    " " => @"[ \u00A0]",
                    "-" => $@"[{Dashes}\uFFFD-]",

                    // In another encoding, this character is undecodable. Its column must be found to report that.
                    [> '\u007F'] => $@"[{token.Value}\uFFFD]",
                    var literal => Regex.Escape(literal),
                });

    [GeneratedRegex(@"\{[^}]*\}", RegexOptions.ExplicitCapture)]
    private static partial Regex Placeholder();

    [GeneratedRegex(
        @"\A\W*(\{series\}[\W_]*\{id[:0]*\}|\{id[:0]*\}[\W_]*\{series\})\W*\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex GenericFormat();

    [GeneratedRegex(@"\{[^}]*\}|.", RegexOptions.ExplicitCapture)]
    private static partial Regex Token();
}
