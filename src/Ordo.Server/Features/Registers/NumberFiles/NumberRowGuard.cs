using System.Text;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Rejects a row that contradicts the layout of its file, so that no number is missed or misread.</summary>
/// <remarks>
/// The methods throw a <see cref="NumberFileException"/>. Their <c>shape</c> is that of the row's sequence, or null if
/// that is unknown. A number such as <c>INV-7</c> is recognized in any cell. A number of digits is not, so its rows
/// must follow the layout more strictly.
/// </remarks>
internal sealed class NumberRowGuard(NumberFileOptions options, NumberFileLayout layout, CsvHead head)
{
    private const int DigitsPerGroup = 3;

    /// <summary>Whether an unquoted <c>12,345</c> would pass as the number 12 and a last column.</summary>
    private readonly bool _mayHideThousands =
        head.Separator == ','
        && options.Column is null
        && layout.NumberIndex == layout.ColumnCount - 2
        && layout.SequenceIndex < layout.NumberIndex
        && head.Rows.Exists(row =>
            row.Line > layout.Header?.Line
            && CellText.IsInteger(row[layout.NumberIndex])
            && row[layout.NumberIndex + 1] is var next
            && !CellText.HasDigit(next)
            && !CellText.IsNull(next)
            && (!options.Shapes.ContainsKey(next) || options.Shapes.ContainsKey(row[layout.SequenceIndex]))
        );

    /// <summary>For each column, the last row without a number that can be a header with a title there.</summary>
    private readonly Dictionary<int, long> _possibleHeaderLines = [];

    private readonly TotalDetector _totals = new();

    /// <summary>The index of the cell with the sequence's name in the first row that has a number, or -1.</summary>
    private int? _nameIndex;

    public NumberFileLayout Layout => layout;

    /// <summary>The shapes of the sequences that the first rows or the user have named.</summary>
    private List<NumberShape> NamedShapes =>
        field ??= [
            .. head
                .Rows.Select(row => options.Shapes.GetValueOrDefault(row[layout.SequenceIndex]))
                .Append(options.Shape)
                .OfType<NumberShape>()
                .Distinct(),
        ];

    public NumberRowGuard With(NumberFileLayout next) => new(options, next, head);

    /// <summary>Two stray quotes can be valid CSV, but turn the rows between them into a cell.</summary>
    public void RejectSwallowedRows(CsvLine row, NumberShape? shape)
    {
        if (!row.HasQuotes || !row.Cells.Any(HasLineBreak))
        {
            return;
        }

        // These are the rows that the file would have without the quotes, apart from the cells that have been read.
        var lines = string.Join(head.Separator, row.Cells.Select(cell => HasLineBreak(cell) ? cell : ""))
            .Split('\r', '\n')
            .Select(line => row with { Cells = [.. line.Split(head.Separator).Select(CellText.Trim)] });
        if (lines.Any(IsRowWithNumber))
        {
            throw Reject(
                row,
                "has a quote that is not closed before a line that looks like a row. Close the quote. If that line "
                    + "belongs to the cell, remove its line break."
            );
        }

        static bool HasLineBreak(string cell) => cell.AsSpan().ContainsAny('\r', '\n');

        bool IsRowWithNumber(CsvLine line)
        {
            var text = line[layout.NumberIndex];
            var isNumber = layout.HasSequence ? CellText.IsValue(text) : shape!.IsCandidate(text);
            var fits = line.UsedCount <= layout.ColumnCount && line.Count >= layout.ColumnCount;
            return isNumber && (fits || options.Shapes.ContainsKey(line[layout.SequenceIndex]));
        }
    }

    /// <summary>Remembers a row that can be a draft or a header. Only the next rows show which.</summary>
    public void NotePossibleHeader(CsvLine row)
    {
        // A draft usually has a date or an amount. A header can have a year, but then it has a title for the numbers.
        var hasValue = row.FilledCells.Any(cell =>
            CellText.IsNull(cell) || (CellText.HasDigit(cell) && !IsTitle(cell))
        );
        var hasTitleForIds = options.Shape is { IsNumeric: true } && IsTitle(row[layout.NumberIndex]);
        if ((!hasValue || hasTitleForIds) && !options.Shapes.ContainsKey(row[layout.SequenceIndex]))
        {
            foreach (var index in row.FindColumns(IsTitle).Where(IsOtherColumn))
            {
                _possibleHeaderLines[index] = row.Line;
            }
        }

        static bool IsTitle(string cell) => cell == "#" || (cell.Any(char.IsLetter) && !CellText.IsNull(cell));
    }

    /// <summary>A word is a title if numbers follow in its column. Below it, the layout is unknown.</summary>
    public void RejectNumbersBelowUnknownHeader(CsvLine row, NumberShape? shape)
    {
        foreach (var (index, line) in _possibleHeaderLines)
        {
            if (shape?.IsCandidate(row[index]) == true)
            {
                throw CreateUnknownHeaderError(line);
            }
        }
    }

    public void CheckRowAboveHeader(CsvLine row)
    {
        var hasFullWidth = row.Count == layout.ColumnCount;
        var text = row[layout.NumberIndex];
        var mayBeId =
            options.Shape is { IsNumeric: true }
            && (row.FilledCells.All(StartsWithInteger) || (hasFullWidth && CellText.IsInteger(text)));
        var mayNameSequence =
            options.ReadsAllSequences
            && layout.HasSequence
            && (
                NumberFileLayoutFinder.IsPair(row)
                || (CellText.IsName(row[layout.SequenceIndex]) && CellText.IsValue(text))
            );
        if (mayBeId || mayNameSequence || options.HasCertainNumber(row))
        {
            throw Reject(
                row,
                $"seems to have a number, but is above the header in line {layout.Header!.Line}. Move or remove it."
            );
        }

        static bool StartsWithInteger(string cell) =>
            CellText.IsInteger(cell) || CellText.IsInteger(cell.Split(' ')[0]);
    }

    /// <summary>Returns whether the row has a number in a column that a title or the user has ruled out.</summary>
    public bool RejectNumbersInOtherColumns(CsvLine row, string sequence, NumberShape? shape, bool isNumber)
    {
        if (shape is null && layout.HasSequence)
        {
            var isSwapped =
                options.Shapes.ContainsKey(row[layout.NumberIndex])
                || (options.Shape is { IsNumeric: false } && options.Shape.IsListedIn(sequence));
            if (isSwapped && row.OnlyCell is null)
            {
                throw Reject(row, "has its columns in another order. Put a header above it, with the title 'number'.");
            }

            if (CellText.IsName(sequence))
            {
                return false;
            }
        }

        shape ??= options.Shape;
        if (shape is null || (shape.IsNumeric && !layout.IsInferred))
        {
            return false;
        }

        List<int>? others = null;
        for (var index = 0; index < row.Count; index++)
        {
            if (IsOtherColumn(index) && MayHoldNumber(row[index], shape))
            {
                (others ??= []).Add(index);
            }
        }

        // A credit note can refer to its invoice.
        if (others is null || (isNumber && !layout.IsInferred))
        {
            return others is not null;
        }

        RequireColumnCount(row, mayBeShort: isNumber);
        return options.Column is not null
            ? true
            : throw NumberFileLayout.AskForColumn(
                $"Line {row.Line} shows that several columns can have the numbers.",
                layout.Header,
                [layout.NumberIndex, .. others]
            );
    }

    public void CheckRowWithoutNumber(CsvLine row, string sequence, NumberShape? shape, bool isAfterNumbers)
    {
        var isRecognizable = shape is { IsNumeric: false };
        if (row.Cells.Any(CellText.HasDigit) && (!isRecognizable || row.Cells.Any(shape!.IsMentionedIn)))
        {
            RequireColumnCount(row, mayBeShort: false);
        }

        var text = row[layout.NumberIndex];
        if (options.ReadsAllSequences && layout.HasSequence && CellText.IsName(sequence))
        {
            RequireColumnCount(row, mayBeShort: IsPairAmongWiderRows(row));
            if (!row.HasLineBreak && (text.Length == 0 || !CellText.IsNull(text)))
            {
                throw Reject(row, "has no number and no line break, so the file seems cut off. Export it again.");
            }
        }

        // Two rows of a header can precede the numbers, but only one of them has a title for the numbers.
        if (isAfterNumbers || text.Length > 0)
        {
            NotePossibleHeader(row);
        }

        // Below an unknown header, any quantity would pass as a number of digits.
        var isRowOfSequence = layout.HasSequence && (shape is not null || row.Count == 2);
        var isHeader = row.Count > 1 && !CellText.IsNull(text) && row.Cells.All(cell => cell.Any(char.IsLetter));
        if (isAfterNumbers && isHeader && !isRecognizable && !isRowOfSequence)
        {
            throw CreateUnknownHeaderError(row.Line);
        }
    }

    /// <param name="isNumber">Whether the text has the shape.</param>
    public void CheckRowWithNumber(CsvLine row, string sequence, NumberShape? shape, string text, bool isNumber)
    {
        var isRecognized = isNumber && !shape!.IsNumeric;
        if (!isRecognized || row.UsedCount > layout.ColumnCount)
        {
            RequireColumnCount(row, mayBeShort: IsPairAmongWiderRows(row));
        }

        if (shape is null)
        {
            CheckUnknownName(row, sequence, text);
            return;
        }

        var isDamageable = !isNumber || !Ascii.IsValid(text);
        if (isDamageable && shape.FindDamage(text) is { } damage)
        {
            throw Reject(row, $"has {ClientInputText.QuoteAndTruncate(text)}, which {damage}");
        }

        if (isNumber && shape.IsNumeric)
        {
            CheckDigitsAreNumber(row, text);
        }

        if (layout is { IsInferred: true, HasSequence: false })
        {
            var nameIndex = row.IndexOf(sequence);
            if ((_nameIndex ??= nameIndex) != nameIndex)
            {
                throw NumberFileLayout.AskForColumn(
                    $"Only some rows have the word '{sequence}', as line {row.Line} shows. If its column names the "
                        + "sequence, give it the title 'sequence'. Otherwise, all rows count.",
                    layout.Header,
                    [layout.NumberIndex]
                );
            }
        }
    }

    private static NumberFileException Reject(CsvLine row, string problem) =>
        NumberFileException.AtLine(row.Line, problem);

    private static NumberFileException CreateUnknownHeaderError(long line) =>
        NumberFileException.AtLine(
            line,
            "seems to be a header with other titles. Give the numbers the same title in all headers. If the line is "
                + "a draft or a title, remove it."
        );

    private bool IsOtherColumn(int index) => index != layout.NumberIndex && index != layout.SequenceIndex;

    /// <summary>Values identify a column only if no other could have the numbers, even in another notation.</summary>
    private bool MayHoldNumber(string cell, NumberShape shape) =>
        shape.IsNumeric
            ? CellText.IsValue(cell)
            : shape.IsListedIn(cell) || (shape.IsGeneric && layout.IsInferred && CellText.IsInteger(cell));

    private void CheckUnknownName(CsvLine row, string sequence, string text)
    {
        if (SequenceRules.ValidateName(sequence) is { } error)
        {
            throw Reject(
                row,
                $"has a number, but {ClientInputText.QuoteAndTruncate(sequence)} is not a sequence. {error}"
            );
        }

        // A resume reports this itself, because it knows whether both names exist.
        var isSimilar = sequence.TrimEnd('.').Equals(options.Sequence, StringComparison.OrdinalIgnoreCase);
        if (isSimilar && !options.ReadsAllSequences)
        {
            throw Reject(
                row,
                $"names '{sequence}', which differs from '{options.Sequence}' only in letter case or a period. "
                    + "Correct those rows, or remove them if they belong to another sequence."
            );
        }

        // A word such as "invoice" can also be the type of the document.
        if (layout.IsSequenceInferred && NamedShapes.Exists(shape => shape.IsMatch(text)))
        {
            throw Reject(
                row,
                $"has '{sequence}' in column {layout.SequenceIndex + 1}. If that column names the sequence, give it "
                    + "the title 'sequence'. Otherwise, remove that column."
            );
        }
    }

    private void CheckDigitsAreNumber(CsvLine row, string text)
    {
        if (!layout.HasSequence)
        {
            _totals.RejectPossibleTotal(row, text);
        }

        var next = row[layout.NumberIndex + 1];
        var mayBeGroups = text.Length <= DigitsPerGroup && next.Length == DigitsPerGroup && next.All(char.IsAsciiDigit);
        if (_mayHideThousands && mayBeGroups && !row.HasQuotes)
        {
            throw NumberFileLayout.AskForColumn(
                $"The number in line {row.Line} can be {text} or {text},{next}. Remove any thousands separators. If "
                    + $"{text} is right, confirm it.",
                layout.Header,
                [layout.NumberIndex]
            );
        }
    }

    /// <summary>Rows of <c>sequence,number</c> can be appended to an export that starts with these columns.</summary>
    private bool IsPairAmongWiderRows(CsvLine row) => row.Count == 2 && layout is { SequenceIndex: 0, NumberIndex: 1 };

    private void RequireColumnCount(CsvLine row, bool mayBeShort)
    {
        if (row.Count > layout.ColumnCount || (row.Count < layout.ColumnCount && !mayBeShort))
        {
            var advice =
                row.Count > layout.ColumnCount
                    ? "Quote values that contain a separator"
                    : "Use the same separator and columns in all rows";
            throw Reject(row, $"has {row.Count} instead of {layout.ColumnCount} columns. {advice}.");
        }
    }
}
