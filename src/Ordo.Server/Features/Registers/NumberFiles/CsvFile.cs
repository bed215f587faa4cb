using System.Text.RegularExpressions;
using CsvHelper;

namespace Ordo.Server.Features;

/// <summary>The first records of a file, as one separator splits them.</summary>
/// <param name="Error">Why the records end early, or null.</param>
internal sealed record CsvHead(char Separator, int SeparatorCount, List<CsvLine> Rows, NumberFileException? Error);

/// <summary>Splits a stream into records. Its start can be tried with several separators, even in a pipe.</summary>
internal sealed partial class CsvFile : IDisposable
{
    public const string EncodingAdvice = "Save the file as CSV in UTF-8.";
    public const string Separators = ",;\t|";

    private const int MaxRecordBytes = 64 * 1024;
    private const int MaxHeadRows = 10_000;
    private const int MaxHeadBytes = 256 * 1024;

    private readonly ReplayingReader _text;

    /// <exception cref="NumberFileException">The file is not text.</exception>
    public CsvFile(Stream stream)
    {
        // The last record of the head must be complete. The parser can accept up to twice the maximum size.
        _text = new ReplayingReader(new StreamReader(stream), headLength: MaxHeadBytes + (2 * MaxRecordBytes));
        try
        {
            RejectOtherFormat(_text.Head);
        }
        catch (NumberFileException)
        {
            _text.Dispose();
            throw;
        }
    }

    public bool EndsWithLineBreak => _text.LastCharacter is '\n' or '\r';

    /// <exception cref="NumberFileException">The start of a file shows that it is not CSV.</exception>
    public static void RejectOtherFormat(string head)
    {
        if (OtherFormat().Match(head) is { Success: true } match)
        {
            var kind = match switch
            {
                _ when match.Groups["markup"].Success => "XML or HTML",
                _ when match.Groups["json"].Success => "JSON",
                _ when match.Groups["expanded"].Success => "expanded output with one line per column, as from psql -x",
                _ => "a workbook, an archive or a PDF file",
            };
            throw new NumberFileException($"The file is {kind}. {EncodingAdvice}");
        }
    }

    /// <summary>Parses one line of an input that cannot be read ahead. Returns null if the line is blank.</summary>
    public static CsvLine? ParseLine(string line, long number, char separator)
    {
        using var text = new StringReader(line);
        using var csv = CreateParser(text, separator);
        try
        {
            return ReadRecord(csv) is { } row ? row with { Line = number } : null;
        }
        catch (NumberFileException)
        {
            throw NumberFileException.AtLine(number, "has a quote that is not closed. Put each row on one line.");
        }
    }

    public CsvHead ReadHead(char separator)
    {
        var head = new CsvHead(separator, _text.Head.AsSpan().Count(separator), [], Error: null);
        using var text = new StringReader(_text.Head);
        using var csv = CreateParser(text, separator);
        try
        {
            while (head.Rows.Count < MaxHeadRows && ReadRecord(csv) is { } row)
            {
                head.Rows.Add(row);
                if (csv.ByteOffset + csv.RawRecord.Length > MaxHeadBytes)
                {
                    break;
                }
            }

            return head;
        }
        catch (NumberFileException failure)
        {
            return head with { Error = failure };
        }
    }

    /// <summary>Returns all records that are not blank. Call it only once.</summary>
    public IEnumerable<CsvLine> ReadAll(char separator)
    {
        using var csv = CreateParser(_text, separator);
        var row = ReadRecord(csv);
        while (row is not null)
        {
            var next = ReadRecord(csv);
            yield return next is null ? row with { HasLineBreak = EndsWithLineBreak } : row;
            row = next;
        }
    }

    public void Dispose() => _text.Dispose();

    private static CsvReader CreateParser(TextReader text, char separator) =>
        CsvReader.Create(
            text,
            new CsvReaderOptions
            {
                Separator = separator,
                HasHeader = false,
                TrimWhitespace = true,
                TrackLineNumbers = true,
                MaxRecordSize = MaxRecordBytes,
                OnMalformedRecord = record => RejectIfRowsMayBeHidden(record, separator),
            },
            leaveOpen: true
        );

    /// <summary>A misplaced quote is ordinary text, as in <c>12" pipe</c>, while it affects only one line.</summary>
    private static void RejectIfRowsMayBeHidden(CsvMalformedRecord record, char separator)
    {
        if (record.Reason != CsvMalformedReason.UnterminatedQuote && !record.RawRecord.AsSpan().ContainsAny('\r', '\n'))
        {
            return;
        }

        // The parser reports only the first problem of a record. If that is a harmless ="007", look for another.
        var options = new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrimWhitespace = true,
            MalformedData = CsvMalformedDataHandling.Throw,
        };
        using var rest = CsvReader.FromText(TextFormula().Replace(record.RawRecord, ""), options);
        try
        {
            rest.Read();
        }
        catch (CsvFormatException)
        {
            throw NumberFileException.AtLine(
                record.LineNumber,
                "has a quote that is not closed, or a stray quote in a row of several lines. Close or remove it."
            );
        }
    }

    private static CsvLine? ReadRecord(CsvReader csv)
    {
        while (Advance(csv))
        {
            if (csv.RawRecord.Contains((byte)0))
            {
                throw NumberFileException.AtLine(
                    csv.LineNumber,
                    $"is binary, or has another encoding such as UTF-16 without a byte order mark. {EncodingAdvice}"
                );
            }

            var cells = new string[csv.FieldCount];
            for (var index = 0; index < cells.Length; index++)
            {
                cells[index] = CellText.Trim(csv.GetString(index));
            }

            var row = new CsvLine(csv.LineNumber, cells, HasQuotes: csv.RawRecord.Contains((byte)'"'));
            if (row.UsedCount > 0)
            {
                return row;
            }
        }

        return null;
    }

    private static bool Advance(CsvReader csv)
    {
        try
        {
            return csv.Read();
        }
        catch (CsvFormatException failure)
        {
            throw NumberFileException.AtLine(
                failure.LineNumber,
                $"has a quote that is not closed, or is longer than {MaxRecordBytes / 1024} KiB. Correct that line."
            );
        }
    }

    [GeneratedRegex("""(?<=\A|[,;\t|])="[^",;\t|\r\n]*"(?=\z|[,;\t|])""", RegexOptions.ExplicitCapture)]
    private static partial Regex TextFormula();

    /// <summary>Matches the signatures of other text formats, ZIP (xlsx, ods), OLE (xls), gzip and PDF.</summary>
    [GeneratedRegex(
        @"\A(?:(?<markup>\s*<(?:[?!]|[A-Za-z][^<>]*>\s*<))"
            + @"|(?<json>\s*(?:\[\s*(?:[\[{""]|[0-9]+\s*,)|\{\s*""))"
            + @"|(?<expanded>(?:.*\n){0,3}(?:-\[ RECORD 1 \]|\*+ 1\. row \*))"
            + @"|PK\x03\x04|\uFFFD+\x11|\x1F\uFFFD|%PDF)",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex OtherFormat();
}
