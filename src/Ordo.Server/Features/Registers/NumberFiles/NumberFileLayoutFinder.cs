namespace Ordo.Server.Features;

/// <summary>Proposes the separator and the layout of a file from its first rows.</summary>
/// <remarks>
/// A proposal can be wrong. <see cref="NumberFileReader"/> checks every row against it, and fails at a contradiction.
/// </remarks>
internal sealed class NumberFileLayoutFinder(NumberFileOptions options)
{
    /// <summary>Returns the rows for the separator that reveals a header, or else the most numbers.</summary>
    public CsvHead ChooseSeparator(CsvFile file) =>
        CsvFile
            .Separators.Select(file.ReadHead)
            .MaxBy(head => (FindTitledHeader(head.Rows)?.Count ?? 0, head.Rows.Count(IsData), head.SeparatorCount))!;

    /// <exception cref="NumberFileException">No column fits.</exception>
    public NumberFileLayout Find(CsvHead head)
    {
        var rows = head.Rows;
        if (FindTitledHeader(rows) is { } titled)
        {
            return FromHeader(titled, options.Title!, rows);
        }

        if (options is { Column: { } column, ColumnIndex: null })
        {
            throw head.Error ?? AskForAnyColumn($"No column has the title {Quote(column)}.", rows);
        }

        if (FindFirstNumber(rows) is not var (first, index))
        {
            throw head.Error ?? ExplainMissingNumbers(rows);
        }

        // Of several rows above the data, a title has fewer cells than the header, and a draft comes after it.
        var header = rows.TakeWhile(row => row.Line < first.Line && !IsData(row))
            .Where(row => row.Count >= first.UsedCount && CellText.IsLabel(row[index]) && !MayNameSequence(row))
            .Where(row => row.FindColumns(options.Shapes.ContainsKey).All(column => column == index))
            .MaxBy(row => row.FilledCells.Count());
        var layout = new NumberFileLayout(header, (header ?? first).Count, index, -1, options.Column is null);
        return layout with { SequenceIndex = FindSequenceIndex(layout, rows, first) };
    }

    /// <summary>Returns the layout of the rows below a header that has the title.</summary>
    /// <param name="rows">Rows that may reveal the column of the sequences.</param>
    public NumberFileLayout FromHeader(CsvLine header, string title, List<CsvLine> rows)
    {
        var index = header.IndexOf(title);
        if (header.IndexOf(title, index + 1) >= 0)
        {
            throw NumberFileLayout.AskForColumn(
                $"Line {header.Line} has several columns with the title {Quote(title)}.",
                header,
                header.FindColumns(cell => cell.Equals(title, StringComparison.OrdinalIgnoreCase))
            );
        }

        var layout = new NumberFileLayout(header, header.Count, index, SequenceIndex: -1, IsInferred: false);
        var first = rows.Find(row => row.Line > header.Line && CellText.HasDigit(row[index]));
        return layout with { SequenceIndex = FindSequenceIndex(layout, rows, first) };
    }

    /// <summary>Whether a row can be <c>sequence,number</c>, even if nothing is known about its sequence.</summary>
    public static bool IsPair(CsvLine row) =>
        row.UsedCount == 2 && CellText.IsName(row[0]) && (CellText.IsValue(row[1]) || row[1] == NumberFileReader.None);

    private static string Quote(string text) => ClientInputText.QuoteAndTruncate(text);

    /// <summary>Whether an apparent header can be a row of an unknown sequence, as <c>a,BILL1</c> can.</summary>
    private bool MayNameSequence(CsvLine row) =>
        options.ReadsAllSequences
        && IsPair(row with { Cells = [row[0], row[1]] })
        && !row[1].Contains(' ', StringComparison.Ordinal);

    private bool IsData(CsvLine row) =>
        options.FindNamedNumber(row) is not null || (options.Shape is { } shape && row.Cells.Any(shape.IsCandidate));

    /// <summary>A header below rows of a documented layout belongs to a second export in the same file.</summary>
    private CsvLine? FindTitledHeader(List<CsvLine> rows) =>
        rows.TakeWhile(row =>
                options.FindNamedNumber(row) is null && !(row.Count == 1 && options.HasCertainNumber(row))
            )
            .FirstOrDefault(row => row.IndexOf(options.Title) >= 0 && !options.HasCertainNumber(row));

    private (CsvLine Row, int Index)? FindFirstNumber(List<CsvLine> rows)
    {
        if (options.ColumnIndex is { } index)
        {
            var filled = rows.FindAll(row => CellText.HasDigit(row[index]));
            return (filled.Find(IsData) ?? filled.Find(IsPair)) is { } first ? (first, index) : null;
        }

        if (rows.Find(row => options.FindNamedNumber(row) is not null) is { } named)
        {
            return (named, options.FindNamedNumber(named)!.Value);
        }

        // Any integer can be a damaged number of digits, even the page number in a title. An intact number comes first.
        if (options.Shape is { } shape && (FindCell(shape.IsMatch) ?? FindCell(shape.IsCandidate)) is { } cell)
        {
            return cell;
        }

        // The file may start with the rows of other sequences.
        var isPairs = rows.Count(IsPair) >= rows.Count(row => row.UsedCount > 2);
        return isPairs && rows.Find(IsPair) is { } pair ? (pair, 1) : null;

        (CsvLine, int)? FindCell(Func<string, bool> predicate) =>
            rows.Find(row => row.Cells.Any(predicate)) is { } found
                ? (found, found.FindColumns(predicate).First())
                : null;
    }

    private int FindSequenceIndex(NumberFileLayout layout, List<CsvLine> rows, CsvLine? first)
    {
        var header = layout.Header;
        if (header?.IndexOf(NumberFileOptions.SequenceTitle) is >= 0 and var titled)
        {
            return header.IndexOf(NumberFileOptions.SequenceTitle, titled + 1) < 0
                ? titled
                : throw NumberFileException.AtLine(header.Line, "has several columns 'sequence'. Keep only one.");
        }

        // Under another title, a word such as "invoice" is more likely the type of the document.
        var isTitledPair = layout.ColumnCount == 2 && header?.IndexOf(NumberFileOptions.NumberTitle) < 0;
        if (options.Sequence is not null && header is not null && !isTitledPair)
        {
            return -1;
        }

        var nameColumns = rows.Where(row =>
                row.Line > (header?.Line ?? 0) && CellText.HasDigit(row[layout.NumberIndex])
            )
            .SelectMany(row => row.FindColumns(options.Shapes.ContainsKey))
            .Where(index => index != layout.NumberIndex)
            .Distinct();
        if (nameColumns.ToList() is [var only])
        {
            return only;
        }

        var mayBePair = options.Sequence is null || (header is null && options.Column is null);
        if (mayBePair && layout.NumberIndex == 1 && (first is null || IsPair(first)))
        {
            return 0;
        }

        return options.Sequence is not null ? -1 : throw CreateMissingSequenceError();
    }

    private static NumberFileException CreateMissingSequenceError() =>
        new(
            "The file does not say which sequence its numbers belong to. Name it with --sequence, or give the "
                + "columns the titles 'sequence' and 'number'."
        );

    private NumberFileException ExplainMissingNumbers(List<CsvLine> rows)
    {
        if (!rows.Exists(row => row.Cells.Any(CellText.HasDigit)))
        {
            return new NumberFileException("The file has no numbers. Check the query that wrote it.");
        }

        if (options.Shape is not { } shape)
        {
            return CreateMissingSequenceError();
        }

        if (!shape.IsNumeric && rows.Find(row => row.Cells.Any(shape.IsMentionedIn)) is { } damaged)
        {
            var cell = damaged.Cells.First(shape.IsMentionedIn);
            return NumberFileException.AtLine(damaged.Line, $"has {Quote(cell)}, which {shape.FindDamage(cell)}");
        }

        var problem = $"No column of the first {rows.Count:N0} rows has a number in the format {shape.Format}.";
        return AskForAnyColumn(problem, rows);
    }

    private static NumberFileException AskForAnyColumn(string problem, List<CsvLine> rows)
    {
        if (rows.MaxBy(row => row.FilledCells.Count()) is not { } widest)
        {
            return new NumberFileException($"{problem} The file is empty.");
        }

        var header = widest.FilledCells.Any(cell => char.IsAsciiDigit(cell[0])) ? null : widest;
        return NumberFileLayout.AskForColumn(problem, header, widest.FindColumns(cell => cell.Length > 0));
    }
}
