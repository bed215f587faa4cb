using System.Text.RegularExpressions;
using Ordo.CommandLine;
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
    private const int MaxRowLength = 1_000_000;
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
    /// <exception cref="CommandException">A row is too long.</exception>
    public IEnumerable<string> Parse(TextReader reader) =>
        ReadRows(reader).Select(GetNumber).Where(number => number.Any(char.IsAsciiDigit));

    private IEnumerable<Match> ReadRows(TextReader reader)
    {
        var buffer = new char[MaxRowLength];
        var (text, position, hasMore) = ("", 0, true);
        while (hasMore || position < text.Length)
        {
            // A quoted column can span lines, so the text must always reach to the end of the longest possible row.
            if (hasMore && text.Length - position < MaxRowLength)
            {
                var count = reader.ReadBlock(buffer, 0, buffer.Length);
                hasMore = count == buffer.Length;
                text = string.Concat(text.AsSpan(position), buffer.AsSpan(0, count));
                position = 0;
            }

            var row = _row.Match(text, position);
            if (row.Length >= MaxRowLength)
            {
                throw new CommandException($"A row has {MaxRowLength:N0} characters or more. Export only the numbers.");
            }

            position = row.Index + row.Length;
            yield return row;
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
