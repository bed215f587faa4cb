using System.Text.RegularExpressions;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>Finds the document numbers in a plain list, or in the first column of a table.</summary>
/// <remarks>
/// Commas, semicolons or tabs separate the columns, and a column may be quoted as in RFC 4180. A number can itself
/// contain separators and quotes, and a plain list does not quote it. The formats of the register show where such a
/// number ends. The web console follows the same rules.
/// </remarks>
internal sealed partial class DocumentNumberParser
{
    private const string QuotedText = """(?:[^"]|"")*""";
    private const string PlainText = @"[^,;\t\r\n]*";

    private readonly IReadOnlyList<string> _formats;
    private readonly Regex _wholeNumber;
    private readonly Regex _row;

    public DocumentNumberParser(IReadOnlyList<string> formats)
    {
        // Try the formats with the most separators first, so that no number is cut short.
        var patterns = formats
            .OrderByDescending(format => format.Count(character => character is ',' or ';'))
            .Select(format => PlaceholderOrLiteralRegex().Replace(format, part => ToPattern(part.Value)));
        var number = string.Join('|', patterns);
        var firstColumn = $"""[ \uFEFF]*(?:(?<cell>{number}) *|"(?<quoted>{QuotedText})" *|(?<cell>{PlainText}))""";
        var otherColumns = $"""(?<rest>(?:[,;\t](?: *"{QuotedText}" *|{PlainText}))*)""";

        _formats = formats;
        _wholeNumber = new Regex($"^(?:{number})$", RegexOptions.None, Regex.InfiniteMatchTimeout);
        _row = new Regex($@"{firstColumn}{otherColumns}(?:[\r\n]+|\z)", RegexOptions.None, Regex.InfiniteMatchTimeout);
    }

    /// <summary>Returns the number of each row. A value without a digit is treated as a header and skipped.</summary>
    public IEnumerable<string> Parse(string text)
    {
        for (var row = _row.Match(text); row.Success; row = row.NextMatch())
        {
            var number = GetNumber(row);
            if (number.Any(char.IsAsciiDigit))
            {
                yield return number;
            }
        }
    }

    private string GetNumber(Match row)
    {
        var (quoted, rest) = (row.Groups["quoted"], row.Groups["rest"].Value);
        var cell = quoted.Success
            ? quoted.Value.Replace("\"\"", "\"", StringComparison.Ordinal).Trim()
            : row.Groups["cell"].Value.Trim();
        if (_wholeNumber.IsMatch(cell))
        {
            return cell;
        }

        // Under the format A,{id}, the mistyped number B,7 must not pass as the header B.
        var mayBeCut =
            !quoted.Success
            && cell.Length > 0
            && rest is [var separator, ..]
            && _formats.Any(format => format.Contains(separator, StringComparison.Ordinal));

        // The table may come from an export of the register, which escapes text that looks like a formula.
        return CsvFormulaEscaper.Unescape(mayBeCut ? row.Value.Trim() : cell, afterCommas: true);
    }

    private static string ToPattern(string placeholderOrLiteral) =>
        placeholderOrLiteral switch
        {
            "{series}" => "[A-Za-z0-9._-]+",
            "{yyyy}" or "{end:yyyy}" => "[0-9]{4}",
            "{q}" or "{luhn}" => "[0-9]",
            ['{', 'i', 'd', ..] => "[0-9]+",
            ['{', ..] => "[0-9]{2}",
            var literal => Regex.Escape(literal),
        };

    [GeneratedRegex(@"\{[^}]*\}|[^{]+")]
    private static partial Regex PlaceholderOrLiteralRegex();
}
