using System.Text;
using System.Text.RegularExpressions;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>One row of a file of numbers, without quotes.</summary>
/// <param name="Sequence">Null if the file has no such column, or if the row has an error.</param>
/// <param name="Error">A message that names the line, if the row cannot be split into its columns.</param>
/// <param name="HasLineBreak">False for a last row that may have been cut off.</param>
internal readonly record struct NumberRow(long Line, string? Sequence, string Number, string? Error, bool HasLineBreak);

/// <summary>Reads one file of the numbers in use. The CLI reference has the grammar.</summary>
/// <remarks>Unlike in general CSV, each line is one row. A stray quote therefore cannot hide later rows.</remarks>
/// <param name="onlySequence">
/// The sequence whose numbers to return. If it is null, all rows are returned, and each must name its sequence.
/// </param>
internal sealed partial class NumberFileReader(string? onlySequence)
{
    public const int MaxLineLength = 16_000;

    private char _separator;
    private (int Count, int Sequence, int Number) _columns;
    private bool _isRegisterExport;

    /// <summary>The first line that is not empty. It determines the separator and the columns.</summary>
    public string? FirstRow { get; private set; }

    public bool HasHeader { get; private set; }

    public long EmptyRowCount { get; private set; }

    public long OtherSequenceRowCount { get; private set; }

    public bool MayBeCutOff { get; private set; }

    /// <summary>Determines the columns. Call it only before reading a later part of a file.</summary>
    public void SetFirstRow(string row)
    {
        FirstRow = row;
        _separator = row.Skip(QuotedField().Match(row).Length).FirstOrDefault(c => c is ',' or ';' or '\t', ',');
        var fields = Split(row, int.MaxValue) ?? [""];
        var sequence = fields.FindIndex(name => name.Equals("sequence", StringComparison.OrdinalIgnoreCase));
        var number = fields.FindIndex(name => name.Equals("number", StringComparison.OrdinalIgnoreCase));
        var mayNameSequence = fields.Count > 1 && SequenceRules.ValidateName(fields[0]) is null;
        HasHeader = !fields.Take(2).Any(CanBeValue) && (sequence >= 0 || number >= 0 || !mayNameSequence);
        _isRegisterExport = fields is ["number", "period", "id", ..];
        if (HasHeader && number >= 0 && (sequence >= 0 || onlySequence is not null))
        {
            _columns = (fields.Count, sequence, number);
        }
        else
        {
            _columns = fields.Count == 1 && onlySequence is not null ? (1, -1, 0) : (2, 0, 1);
        }

        static bool CanBeValue(string text) => text is "" or "none" or "NULL" or @"\N" || text.Any(char.IsAsciiDigit);
    }

    /// <summary>Returns the rows. The caller must report the header and the counts of the skipped rows.</summary>
    /// <param name="lineOffset">How many lines of the file come before the input.</param>
    public IEnumerable<NumberRow> Read(TextReader input, long lineOffset = 0)
    {
        var buffer = new StringBuilder();
        for (var line = lineOffset + 1; ReadLine(input, buffer) is { } text; line++)
        {
            if (text.Length > MaxLineLength || text.Contains('\r', StringComparison.Ordinal))
            {
                yield return Reject(line, $"is longer than {MaxLineLength:N0} characters or has a carriage return");
                continue;
            }

            if (string.IsNullOrWhiteSpace(text))
            {
                EmptyRowCount++;
                continue;
            }

            if (FirstRow is null)
            {
                SetFirstRow(text);
            }

            // The header repeats if several exports share the file.
            if (HasHeader && text == FirstRow)
            {
                continue;
            }

            var row = ParseRow(text, line);
            if (onlySequence is null || row.Error is not null)
            {
                yield return row;
            }
            else if (row.Sequence is not null && row.Sequence != onlySequence)
            {
                OtherSequenceRowCount++;
            }
            else if (row is { Number: "" } or { Sequence: not null, Number: "none" })
            {
                EmptyRowCount++;
            }
            else
            {
                yield return row;
            }
        }
    }

    /// <summary>Returns null at the end. It keeps only enough of a long line to show that it is too long.</summary>
    private string? ReadLine(TextReader input, StringBuilder buffer)
    {
        buffer.Clear();
        int character;
        while ((character = input.Read()) is not ('\n' or -1))
        {
            if (buffer.Length <= MaxLineLength)
            {
                buffer.Append((char)character);
            }
        }

        if (character == -1 && buffer.Length == 0)
        {
            return null;
        }

        MayBeCutOff = character == -1;
        return buffer.Length > MaxLineLength ? buffer.ToString() : buffer.ToString().TrimStart('\uFEFF').TrimEnd('\r');
    }

    private NumberRow ParseRow(string text, long line)
    {
        // A separator in a number never cuts it. It stays in the last column, or the row has too many columns.
        var fields = Split(text, _columns.Number == _columns.Count - 1 ? _columns.Count : int.MaxValue);
        if (fields is null)
        {
            return Reject(line, "has a column that starts with a quote but does not end with one");
        }

        if (fields.Count != _columns.Count)
        {
            var advice = fields.Count > _columns.Count ? ". Quote values that contain a separator" : "";
            return Reject(line, $"needs {_columns.Count} columns, but has {fields.Count}{advice}");
        }

        var number = fields[_columns.Number];
        if (_isRegisterExport)
        {
            number = CsvCharacterEscaper.Unescape(CsvFormulaEscaper.Unescape(number, afterCommas: _separator == ';'));
        }

        return new(line, fields.ElementAtOrDefault(_columns.Sequence), number, Error: null, !MayBeCutOff);
    }

    private NumberRow Reject(long line, string problem) => new(line, null, "", $"Line {line} {problem}.", !MayBeCutOff);

    /// <summary>Returns null if a quote is misplaced. The last allowed field takes the rest of the line.</summary>
    private List<string>? Split(string row, int maxCount)
    {
        List<string> fields = [];
        for (int start = 0, end; start <= row.Length; start = end + 1)
        {
            var quoted = QuotedField().Match(row, start);
            end = fields.Count + 1 < maxCount ? row.IndexOf(_separator, start + quoted.Length) : -1;
            end = end < 0 ? row.Length : end;
            var plain = row[(start + quoted.Length)..end].Trim();
            if (quoted.Success ? plain.Length > 0 : plain.StartsWith('"'))
            {
                return null;
            }

            var unquoted = quoted.Groups["text"].Value.Replace("\"\"", "\"", StringComparison.Ordinal);
            fields.Add(quoted.Success ? unquoted.Trim() : plain);
        }

        return fields;
    }

    [GeneratedRegex("""\G *"(?<text>(?>(?:[^"]|"")*))" *""")]
    private static partial Regex QuotedField();
}
