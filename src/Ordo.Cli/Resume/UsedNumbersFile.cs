using System.Text;
using Ordo.CommandLine;
using Ordo.Server;

namespace Ordo.Cli.Resume;

/// <summary>One row of a <see cref="UsedNumbersFile"/>, without quotes.</summary>
/// <param name="HasLineBreak">False for a last row that may have been cut off.</param>
internal readonly record struct UsedNumberRow(long Line, string Sequence, string Number, bool HasLineBreak)
{
    public bool IsNone => Number == "none";
}

/// <summary>Streams a CSV file with the columns <c>sequence,number</c>.</summary>
/// <remarks>
/// Unlike in general CSV, each line is one row, because no name or number contains a line break. A stray quote
/// therefore cannot hide the rows after it. No name contains a comma, so the first comma separates the columns.
/// </remarks>
internal static class UsedNumbersFile
{
    private const int MaxLineLength = 4096;

    /// <exception cref="CommandException">A line is not a row of two columns.</exception>
    public static IEnumerable<UsedNumberRow> ReadRows(TextReader reader)
    {
        var text = new StringBuilder();
        var hasLineBreak = true;
        for (var line = 1L; hasLineBreak; line++)
        {
            int character;
            while ((character = reader.Read()) is not ('\n' or -1))
            {
                if (text.Append((char)character).Length > MaxLineLength)
                {
                    throw Reject(line, $"has more than {MaxLineLength:N0} characters");
                }
            }

            hasLineBreak = character == '\n';
            if (text.ToString().Trim() is { Length: > 0 } row)
            {
                yield return ParseRow(row, line, hasLineBreak);
            }

            text.Clear();
        }
    }

    /// <summary>Rejects the whole file, because the damage could hide the highest number of any sequence.</summary>
    public static CommandException Reject(long line, string problem) =>
        new(
            $"Line {line} of the file {problem}. Nothing was changed. Export the numbers again as CSV rows of "
                + "sequence,number."
        );

    private static UsedNumberRow ParseRow(string row, long line, bool hasLineBreak)
    {
        var comma = row.IndexOf(',', StringComparison.Ordinal);
        if (comma < 0 || row.Contains('\r', StringComparison.Ordinal))
        {
            throw Reject(
                line,
                $"is not two columns with a comma between them: {ClientInputText.QuoteAndTruncate(row)}"
            );
        }

        return new(line, Unquote(row.AsSpan(..comma), line), Unquote(row.AsSpan(comma + 1), line), hasLineBreak);
    }

    private static string Unquote(ReadOnlySpan<char> field, long line) =>
        field.Trim() switch
        {
            ['"', .. var quoted, '"'] => quoted.Trim().ToString().Replace("\"\"", "\"", StringComparison.Ordinal),
            ['"', ..] => throw Reject(line, "has a column that starts with a quote but does not end with one"),
            var plain => plain.ToString(),
        };
}
