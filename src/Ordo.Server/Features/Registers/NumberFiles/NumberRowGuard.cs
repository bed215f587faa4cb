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
            && !options.Shapes.ContainsKey(next)
        );

    /// <summary>The index of the cell with the sequence's name in the first row that has a number, or -1.</summary>
    private int? _nameIndex;

    public NumberFileLayout Layout => layout;

    public NumberRowGuard With(NumberFileLayout next) => new(options, next, head);

    /// <summary>Two stray quotes can be valid CSV, but turn the rows between them into a cell.</summary>
    public void RejectSwallowedRows(CsvLine row, NumberShape? shape)
    {
        if (!row.HasQuotes)
        {
            return;
        }

        var extraCells = Math.Max(0, row.Count - layout.ColumnCount);
        foreach (var cell in row.Cells.Where(cell => cell.AsSpan().ContainsAny('\r', '\n')))
        {
            var hasRoomForRow = cell.AsSpan().Count(head.Separator) + extraCells >= layout.ColumnCount - 1;
            var hasNumber = (shape ?? options.Shape)?.IsListedIn(cell) ?? CellText.HasDigit(cell);
            if (hasRoomForRow && (hasNumber || (layout.HasSequence && MentionsSequence(cell))))
            {
                throw Reject(row, "has a quote that is not closed before the next row. Close or remove it.");
            }
        }
    }

    public void CheckRowAboveHeader(CsvLine row)
    {
        var hasFullWidth = row.Count == layout.ColumnCount;
        var text = row[layout.NumberIndex];
        var mayBeId =
            options.Shape is { IsNumeric: true }
            && (row.FilledCells.All(CellText.IsInteger) || (hasFullWidth && CellText.IsInteger(text)));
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
    }

    /// <summary>Whether a sentence may be a row whose columns are separated in an unknown way.</summary>
    public bool MentionsNumber(string sentence) =>
        (layout.HasSequence && CellText.HasDigit(sentence) && MentionsSequence(sentence))
        || (
            options.Shape is { } shape && (shape.IsNumeric ? shape.IsListedIn(sentence) : shape.IsMentionedIn(sentence))
        );

    /// <summary>Returns whether the row has a number only in a column that the user has decided against.</summary>
    public bool RejectNumbersInOtherColumns(CsvLine row, string sequence, NumberShape? shape, bool isNumber)
    {
        if (isNumber && !layout.IsInferred)
        {
            return false; // A credit note can refer to its invoice.
        }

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
            var isOther = index != layout.NumberIndex && index != layout.SequenceIndex;
            if (isOther && (shape.IsListedIn(row[index]) || (shape.IsNumeric && CellText.IsInteger(row[index]))))
            {
                (others ??= []).Add(index);
            }
        }

        if (others is null)
        {
            return false;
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

        // Below an unknown header, the numbers could be in any column.
        var wouldNoticeMove = isRecognizable && options.Column is null && layout.Header is not null;
        var isRowOfSequence = layout.HasSequence && (shape is not null || row.Count == 2);
        var isHeader = row.Count > 1 && !CellText.IsNull(text) && row.Cells.All(cell => cell.Any(char.IsLetter));
        if (isAfterNumbers && isHeader && !wouldNoticeMove && !isRowOfSequence)
        {
            throw Reject(
                row,
                "seems to be a header with other titles. Give the numbers the same title in all headers."
            );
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
            CheckUnknownName(row, sequence);
            return;
        }

        var isDamageable = !isNumber || text.Contains('\uFFFD', StringComparison.Ordinal);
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

    private void CheckUnknownName(CsvLine row, string sequence)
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
    }

    private void CheckDigitsAreNumber(CsvLine row, string text)
    {
        if (!layout.HasSequence && row.Cells.Any(CellText.IsTotal))
        {
            throw Reject(row, $"seems to be a total, so {text} may not be a number in use. Remove that line.");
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

    private bool MentionsSequence(string text) =>
        text.Split([',', ';', '\t', '|', '\r', '\n', ' ', '"']).Any(options.Shapes.ContainsKey);
}
