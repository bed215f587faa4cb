using System.Globalization;
using System.Text;
using Ordo.Server;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Import;

/// <summary>A counter of another system. The sum of its last ID and its step is a valid start.</summary>
internal sealed record OldCounter(string Name, long LastId, long Step)
{
    public long NextId => LastId + Step;
}

/// <summary>Reads rows of names and last IDs, and returns each row as soon as its line has ended.</summary>
/// <remarks>A row without a header has no third cell, because <c>a,1,234</c> could also be a formatted ID.</remarks>
/// <param name="onError">Receives one message for each bad row. The rows after it are still read.</param>
internal sealed class CounterFileReader(Action<string> onError)
{
    private const int MaxLineLength = 4096;
    private const int MaxRowsAboveHeader = 10;

    private static readonly string[] NameTitles = ["name", "sequence", "sequencename", "counter", "key"];
    private static readonly string[] LastIdTitles = ["last", "lastid", "lastvalue", "value", "number", "max"];
    private static readonly string[] StepTitles = ["step", "increment", "incrementby"];
    private static readonly Columns WithoutHeader = new(Name: 0, LastId: 1, Step: -1, Count: 2);

    private readonly Dictionary<string, (OldCounter Counter, long Line)> _earlierRows = new(StringComparer.Ordinal);

    /// <summary>The errors of the first rows, which are only titles if a header follows them.</summary>
    private readonly List<string> _pendingErrors = [];

    private Columns? _columns;
    private char? _separator;

    /// <summary>What the user should know about how the file was read. It is complete after the last row.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Returns each counter once, and closes the stream.</summary>
    /// <exception cref="NumberFileException">The input is not a table of text.</exception>
    public IEnumerable<OldCounter> Read(Stream stream)
    {
        using var text = new StreamReader(stream);
        foreach (var (number, line, hasLineBreak) in ReadLines(text))
        {
            if (number == 1)
            {
                CsvFile.RejectOtherFormat(line);
            }

            if (!hasLineBreak)
            {
                // A program that dies while it writes "a,41" can leave "a,4", and IDs from 5 would then repeat.
                Report($"Line {number} has no line break, so it may be cut off. End every row with one.");
            }
            else if (TryParse(line, number) is { } counter)
            {
                if (stream.CanSeek && IsTotal(counter))
                {
                    Report($"Line {number} looks like a total. Remove it, or move it up if it is a counter.");
                }
                else
                {
                    yield return counter;
                }
            }
        }

        _pendingErrors.ForEach(onError);
    }

    private static IEnumerable<(long Number, string Text, bool HasLineBreak)> ReadLines(TextReader text)
    {
        var line = new StringBuilder();
        var number = 1L;
        for (int previous = 0, next; (next = text.Read()) >= 0; previous = next)
        {
            if (next == '\r' || (next == '\n' && previous != '\r'))
            {
                yield return (number++, line.ToString(), true);
                line.Clear();
            }
            else if (line.Length == MaxLineLength || next == 0)
            {
                CsvFile.RejectOtherFormat(line.ToString());
                throw NumberFileException.AtLine(
                    number,
                    $"is binary, or longer than {MaxLineLength:N0} characters. {CsvFile.EncodingAdvice}"
                );
            }
            else if (next != '\n')
            {
                line.Append((char)next);
            }
        }

        if (!string.IsNullOrWhiteSpace(line.ToString()))
        {
            yield return (number, line.ToString(), false);
        }
    }

    private OldCounter? TryParse(string line, long number)
    {
        try
        {
            // No name has a separator, so the first one in a row is the right one.
            var separator = _separator ?? line.FirstOrDefault(CsvFile.Separators.Contains, ',');
            if (CsvFile.ParseLine(line, number, separator) is not { } row || IsDecoration(row))
            {
                return null;
            }

            if (FindColumns(row) is { } columns)
            {
                UseHeader(row, columns);
                _separator = separator;
                return null;
            }

            var counter = ParseCounter(row, _columns ?? WithoutHeader);
            _separator = separator;
            AssumeNoHeader();
            return IsFirstMention(counter, number) ? counter : null;
        }
        catch (NumberFileException failure)
        {
            Report(failure.Message);
            return null;
        }
    }

    /// <summary>Whether a row is a ruled line or a footer, as the shell of a database prints them.</summary>
    private static bool IsDecoration(CsvLine row) =>
        row.OnlyCell is { } cell && (CellText.IsShellFooter(cell) || cell.All(character => character is '-' or '+'));

    /// <summary>Whether the latest row is a spreadsheet's sum of the rows above it.</summary>
    private bool IsTotal(OldCounter counter)
    {
        var others = _earlierRows.Values.Select(row => row.Counter).Where(other => other != counter);
        return _earlierRows.Count > 1
            && CellText.IsTotal(counter.Name)
            && others.Sum(other => (decimal)other.LastId) == counter.LastId;
    }

    private static Columns? FindColumns(CsvLine row)
    {
        var titles = Array.ConvertAll(row.Cells, cell => string.Concat(cell.Where(char.IsLetterOrDigit)));
        var columns = new Columns(Find(NameTitles), Find(LastIdTitles), Find(StepTitles), row.UsedCount);
        return columns is { Name: >= 0, LastId: >= 0 } ? columns : null;

        int Find(string[] known)
        {
            var matches = titles.Index().Where(title => known.Contains(title.Item, StringComparer.OrdinalIgnoreCase));
            return matches.ToList() switch
            {
                [] => -1,
                [var only] => only.Index,
                _ when row.Cells.Any(CellText.IsInteger) => -1,
                var several => throw NumberFileException.AtLine(
                    row.Line,
                    $"has the titles '{several[0].Item}' and '{several[1].Item}', which mean the same. Rename one."
                ),
            };
        }
    }

    private void UseHeader(CsvLine row, Columns columns)
    {
        if (ReferenceEquals(_columns, WithoutHeader))
        {
            throw NumberFileException.AtLine(row.Line, "is a header below other rows. Remove the rows above it.");
        }

        if (_pendingErrors.Count > 0)
        {
            Notes.Add($"Skipped the rows above the header in line {row.Line}.");
            _pendingErrors.Clear();
        }

        _columns = columns;
    }

    private void AssumeNoHeader()
    {
        _columns ??= WithoutHeader;
        _pendingErrors.ForEach(onError);
        _pendingErrors.Clear();
    }

    private void Report(string error)
    {
        _pendingErrors.Add(error);
        if (_columns is not null || _pendingErrors.Count > MaxRowsAboveHeader)
        {
            AssumeNoHeader();
        }
    }

    private static OldCounter ParseCounter(CsvLine row, Columns columns)
    {
        if (row.Count == 1 || row.UsedCount > columns.Count)
        {
            var text = ClientInputText.QuoteAndTruncate(string.Join(',', row.Cells));
            var advice = ReferenceEquals(columns, WithoutHeader)
                ? "Write a name and a last ID, as in 'tickets,41'. More columns need a header, such as "
                    + "'name,last,step'."
                : "Give it the columns of the header.";
            throw NumberFileException.AtLine(row.Line, $"has the wrong number of cells: {text}. {advice}");
        }

        var name = CellText.Unwrap(row[columns.Name]);
        if (ResourceNameRules.Validate(name, "sequence") is { } error)
        {
            throw NumberFileException.AtLine(
                row.Line,
                $"has the name {ClientInputText.QuoteAndTruncate(name)}. {error}"
            );
        }

        var step = columns.Step < 0 ? 1 : ParseInteger(columns.Step, "step", 1, SequenceRules.MaxStep);

        // An unused counter has the last ID start - step, which can be negative.
        return new OldCounter(name, ParseInteger(columns.LastId, "last ID", -step, long.MaxValue - step), step);

        long ParseInteger(int column, string subject, long min, long max)
        {
            var text = CellText.Unwrap(row[column]);
            var isInteger = long.TryParse(
                text,
                NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture,
                out var value
            );
            if (isInteger && value >= min && value <= max)
            {
                return value;
            }

            throw NumberFileException.AtLine(
                row.Line,
                $"has {ClientInputText.QuoteAndTruncate(text)} as the {subject} of '{name}'. Use an integer from {min} "
                    + $"to {max}, without separators or an exponent."
            );
        }
    }

    private bool IsFirstMention(OldCounter counter, long line)
    {
        if (_earlierRows.TryAdd(counter.Name, (counter, line)))
        {
            return true;
        }

        var earlier = _earlierRows[counter.Name];
        if (earlier.Counter != counter)
        {
            throw NumberFileException.AtLine(
                line,
                $"has other values for '{counter.Name}' than line {earlier.Line}. Keep only the highest ID."
            );
        }

        return false; // A scan of Redis can return a key twice.
    }

    /// <summary>The index of each column, or -1 if it is missing.</summary>
    private sealed record Columns(int Name, int LastId, int Step, int Count);
}
