namespace Ordo.Server.Features;

/// <summary>Decides which rows of one file are titles, totals or footers, and can be skipped.</summary>
internal sealed class TextRowClassifier(NumberFileOptions options)
{
    /// <summary>The last line of unknown text that follows a number and precedes none.</summary>
    private CsvLine? _trailingText;

    /// <summary>An export that has failed lacks rows, even if another export follows it.</summary>
    public static void RejectFailure(CsvLine row)
    {
        if (CellText.IsFailure(row[0]))
        {
            throw CreateFailureError(row);
        }
    }

    /// <param name="text">The row's cell in the column of the numbers, which is not a number of the sequence.</param>
    /// <exception cref="NumberFileException">The row is a sentence that can have an ID.</exception>
    public bool IsTitleOrTotal(CsvLine row, string text, NumberFileLayout layout, bool isAfterNumbers)
    {
        if (row.OnlyCell is { } footer && CellText.IsShellFooter(footer))
        {
            return !MentionsNumber(footer, layout);
        }

        if (IsTotal(row, text, layout))
        {
            return true;
        }

        if (row.OnlyCell is not { } cell || !CellText.IsSentence(cell) || (cell == text && NumbersHaveWords))
        {
            return false;
        }

        if (MentionsNumber(cell, layout))
        {
            return false;
        }

        var undated = CellText.RemoveDatesAndTimes(cell);
        var mayHaveIds = options.Shape?.IsNumeric != false && (isAfterNumbers || !layout.HasSequence);
        var isDraft = row.Count == layout.ColumnCount && cell != text;
        if (mayHaveIds && !isDraft && CellText.HasDigit(undated))
        {
            throw NumberFileException.AtLine(
                row.Line,
                $"has {ClientInputText.QuoteAndTruncate(cell)}, which can be a title or a row with a number. Remove a "
                    + "title, and put a number in a cell of its own."
            );
        }

        // A spreadsheet pads a footer with separators, and a dated one says when the export was made.
        if (isAfterNumbers && row.Count == 1 && undated == cell)
        {
            _trailingText = row;
        }

        return true;
    }

    public void OnNumber() => _trailingText = null;

    /// <summary>Error messages have too many forms to know them all, but each one ends its export.</summary>
    public void RejectTrailingText()
    {
        if (_trailingText is { } row)
        {
            throw CreateFailureError(row);
        }
    }

    /// <summary>If the numbers have words, as in "Invoice 7", then so can a foreign number.</summary>
    private bool NumbersHaveWords => options.Shape?.Format.Contains(' ', StringComparison.Ordinal) == true;

    private static NumberFileException CreateFailureError(CsvLine row) =>
        NumberFileException.AtLine(
            row.Line,
            $"has {ClientInputText.QuoteAndTruncate(row[0])}, so the export may have failed. Export the numbers "
                + "again. If the export is complete, remove that line."
        );

    private bool IsTotal(CsvLine row, string text, NumberFileLayout layout)
    {
        // A sequence can be named "total", and "1099 paid" looks like "9 invoices".
        var mayNameSequence = layout.HasSequence && row.OnlyCell is null && CellText.HasDigit(text);
        var isCount = options.Shape is { IsNumeric: false } && !NumbersHaveWords && CellText.IsCount(text);

        // With plain IDs, the count or the year of a group looks like a number.
        var isGroup =
            !NumbersHaveWords
            && CellText.IsGroupLabel(text)
            && options.Shape is { } shape
            && !row.Cells.Any(shape.IsMentionedIn);
        return !mayNameSequence
            && (isCount || isGroup || CellText.StartsWithTotal(text) || CellText.IsTotal(row.FilledCells.First()))
            && !options.HasCertainNumber(row)
            && !MentionsNumber(row.OnlyCell ?? text, layout);
    }

    /// <summary>Whether a text may be a row whose columns are separated in an unknown way.</summary>
    private bool MentionsNumber(string text, NumberFileLayout layout) =>
        (options.Shape is { IsNumeric: false } shape && shape.IsMentionedIn(text))
        || (
            layout.HasSequence
            && CellText.HasDigit(text)
            && text.Split([',', ';', '\t', '|', '\r', '\n', ' ', '"']).Any(options.Shapes.ContainsKey)
        );
}
