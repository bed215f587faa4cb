using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>One number of a file. It need not be valid for its sequence.</summary>
/// <param name="Number">Null if the row states that the sequence has no numbers.</param>
/// <param name="HasLineBreak">False for a last row that may have been cut off.</param>
internal readonly record struct NumberRow(long Line, string Sequence, string? Number, bool HasLineBreak);

/// <summary>Reads one file of the numbers in use, in one pass. The CLI reference describes such files.</summary>
/// <remarks>
/// Each row is returned, is counted in the <see cref="Notes"/>, or fails the whole file. A row is skipped only after
/// <see cref="NumberRowGuard"/> has found no sign that it hides a number.
/// </remarks>
/// <param name="onStrayNumber">Receives each number that is not returned, because it is in another cell.</param>
internal sealed class NumberFileReader(NumberFileOptions options, Action<NumberRow>? onStrayNumber = null)
{
    /// <summary>In the row <c>NAME,none</c>, this word states that the sequence has never issued a number.</summary>
    public const string None = "none";

    private readonly NumberFileLayoutFinder _finder = new(options);
    private readonly TextRowClassifier _classifier = new(options);
    private readonly RowTally _textRows = new("Rows that are titles or totals");
    private readonly RowTally _emptyRows = new("Rows without a number");
    private readonly RowTally _referringRows = new("Rows that have a number of the sequence in another column");
    private readonly RowTally _otherRows = new("Rows of other sequences");
    private readonly RowTally _similarRows = new("Rows of other sequences whose numbers have the same format");

    private NumberRowGuard _guard = null!;
    private char _separator;
    private bool _hasNumbers;
    private CsvLine? _lastRowWithNumber;
    private NumberRow? _firstForeignRow;

    /// <summary>What the user should know about how the file was read. It is complete after the last row.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The layout, if only their values have shown which of several columns has the numbers.</summary>
    public NumberFileLayout? InferredLayout { get; private set; }

    private NumberFileLayout Layout => _guard.Layout;

    private NumberPrefixIndex Prefixes => field ??= new(options.Shapes);

    /// <summary>Returns the numbers, and closes the stream. Act on none before the enumeration has ended.</summary>
    /// <exception cref="NumberFileException">The file cannot be read with certainty.</exception>
    public IEnumerable<NumberRow> Read(Stream stream)
    {
        using var file = new CsvFile(stream);
        var head = _finder.ChooseSeparator(file);
        _separator = head.Separator;
        _guard = new NumberRowGuard(options, _finder.Find(head), head);
        if (Layout is { IsInferred: true, ColumnCount: > 1, HasSequence: false })
        {
            InferredLayout = Layout;
            var column = NumberFileLayout.GetColumnName(Layout.Header, Layout.NumberIndex);
            Notes.Add($"Read the numbers from column {ClientInputText.QuoteAndTruncate(column)}.");
        }

        foreach (var row in file.ReadAll(_separator))
        {
            if (ParseRow(row) is { } number)
            {
                yield return number;
            }
        }

        if (!_hasNumbers && !options.ReadsAllSequences)
        {
            throw ExplainMissingNumbers();
        }

        if (options.ReadsAllSequences)
        {
            _classifier.RejectTrailingText();
        }

        RowTally[] tallies = [_textRows, _emptyRows, _referringRows, _otherRows, _similarRows];
        Notes.AddRange(tallies.Where(tally => tally.Count > 0).Select(tally => tally.ToString()));
        if (!file.EndsWithLineBreak)
        {
            Notes.Add("The file does not end with a line break. Check that it was not cut off.");
        }
    }

    private NumberRow? ParseRow(CsvLine row)
    {
        var sequence = Layout.HasSequence ? CellText.Unwrap(row[Layout.SequenceIndex]) : options.Sequence!;
        var shape = options.Shapes.GetValueOrDefault(sequence);
        var text = GetNumberText(row, shape);
        var isNumber = shape?.IsMatch(text) == true;
        _guard.RejectSwallowedRows(row, shape);
        if (onStrayNumber is not null)
        {
            ReportStrayNumbers(row, sequence, shape, isNumber ? text : null);
            ReportNumbersOfOtherSequences(row, sequence, text);
        }

        if (!isNumber)
        {
            TextRowClassifier.RejectFailure(row);
        }

        if (IsHeaderOrAbove(row, isNumber) || (!isNumber && IsTitleOrTotal(row, text)))
        {
            if (row.Line != Layout.Header?.Line || Layout.IsInferred)
            {
                _textRows.Add(row);
            }

            return null;
        }

        _guard.RejectNumbersBelowUnknownHeader(row, shape);
        var refersToNumber = _guard.RejectNumbersInOtherColumns(row, sequence, shape, isNumber);
        if (refersToNumber)
        {
            _referringRows.Add(row);
        }

        if (text == None && Layout.HasSequence && options.ReadsAllSequences && CellText.IsName(sequence))
        {
            return new NumberRow(row.Line, sequence, Number: null, row.HasLineBreak);
        }

        if (!CellText.HasDigit(text))
        {
            _guard.CheckRowWithoutNumber(row, sequence, shape, isAfterNumbers: _hasNumbers);
            ReportShiftedIds(row, sequence, shape);
            _emptyRows.Add(row);
            return null;
        }

        _guard.CheckRowWithNumber(row, sequence, shape, text, isNumber);
        _classifier.OnNumber();
        _lastRowWithNumber = row;
        if (shape is null && !options.ReadsAllSequences)
        {
            (options.Shape!.IsMatch(text) ? _similarRows : _otherRows).Add(row);
            return null;
        }

        var number = new NumberRow(row.Line, sequence, text, row.HasLineBreak);
        _hasNumbers |= isNumber || options.ReadsAllSequences;
        _firstForeignRow ??= isNumber ? null : number;
        return number;
    }

    /// <summary>Reports the numbers that are recognizable anywhere, whatever kind of row this is.</summary>
    private void ReportStrayNumbers(CsvLine row, string sequence, NumberShape? shape, string? ownNumber)
    {
        if (shape is not { IsNumeric: false })
        {
            return;
        }

        foreach (var cell in row.Cells)
        {
            foreach (var number in cell == ownNumber || cell == sequence ? [] : shape.FindMentions(cell))
            {
                onStrayNumber!(new NumberRow(row.Line, sequence, number, row.HasLineBreak));
            }
        }
    }

    /// <summary>The row of an invoice can also have the number of its credit note, from another sequence.</summary>
    private void ReportNumbersOfOtherSequences(CsvLine row, string sequence, string text)
    {
        foreach (var name in Prefixes.FindSequences(row, sequence, text).Append(options.Sequence))
        {
            // If the row's own number has this format too, its other cells refer to the row's sequence.
            if (name is not null && name != sequence && options.Shapes[name] is var shape && !shape.IsMatch(text))
            {
                ReportStrayNumbers(row, name, shape, ownNumber: null);
            }
        }
    }

    /// <summary>A draft can have amounts, but an integer where other rows have none can be a misplaced ID.</summary>
    private void ReportShiftedIds(CsvLine row, string sequence, NumberShape? shape)
    {
        if (shape is { IsNumeric: true } && options.Column is null && _lastRowWithNumber is { } model)
        {
            foreach (var index in row.FindColumns(shape.IsMatch).Where(index => !CellText.HasDigit(model[index])))
            {
                onStrayNumber?.Invoke(new NumberRow(row.Line, sequence, shape.Unwrap(row[index]), row.HasLineBreak));
            }
        }
    }

    private string GetNumberText(CsvLine row, NumberShape? shape)
    {
        var cell = row[Layout.NumberIndex];
        return Layout.IsRegisterExport
            ? CsvCharacterEscaper.Unescape(CsvFormulaEscaper.Unescape(cell, afterCommas: _separator == ';'))
            : shape?.Unwrap(cell) ?? CellText.Unwrap(cell);
    }

    /// <summary>Several exports can share a file, so a later header replaces the layout.</summary>
    private bool IsHeaderOrAbove(CsvLine row, bool isNumber)
    {
        var header = Layout.Header;
        if (row.Line < header?.Line)
        {
            _guard.CheckRowAboveHeader(row);
            return true;
        }

        if (header is not null && row.Cells.SequenceEqual(header.Cells, StringComparer.OrdinalIgnoreCase))
        {
            return true;
        }

        if (FindTitle(row) is not { } title || options.HasCertainNumber(row))
        {
            return false;
        }

        if (isNumber)
        {
            throw NumberFileException.AtLine(row.Line, "can be a header or a row. Put each export in its own file.");
        }

        var isInferred = Layout.IsInferred && !title.Equals(options.Title, StringComparison.Ordinal);
        var next = _finder.FromHeader(row, title, rows: []) with { IsInferred = isInferred };
        if (Layout.HasSequence && !next.HasSequence)
        {
            throw NumberFileException.AtLine(row.Line, "is a header without the title 'sequence'. Add that column.");
        }

        _guard = _guard.With(next);
        return true;
    }

    /// <summary>Returns the title of the numbers' column if the row is a header.</summary>
    private string? FindTitle(CsvLine row)
    {
        if (options.Column is null && row.IndexOf(NumberFileOptions.NumberTitle) >= 0)
        {
            return NumberFileOptions.NumberTitle;
        }

        // Another title, such as "Invoice", can also be a value. It needs a second title as evidence.
        var title = Layout.Header?[Layout.NumberIndex];
        var isHeader = row.IndexOf(title) >= 0 && row.FilledCells.Count(cell => Layout.Header!.IndexOf(cell) >= 0) > 1;
        return isHeader ? title : null;
    }

    private bool IsTitleOrTotal(CsvLine row, string text)
    {
        var isText = _classifier.IsTitleOrTotal(row, text, Layout, isAfterNumbers: _hasNumbers);
        if (isText && _hasNumbers && row.Count > 1 && row.OnlyCell is { } cell && !CellText.IsTotal(cell))
        {
            _guard.NotePossibleHeader(row);
        }

        return isText;
    }

    private NumberFileException ExplainMissingNumbers()
    {
        var cause = "Check the query that wrote it.";
        if (_firstForeignRow is { } foreign)
        {
            var text = ClientInputText.QuoteAndTruncate(foreign.Number);
            cause = $"Its format is {options.Shape!.Format}, but line {foreign.Line} has {text}.";
        }
        else if (_otherRows.Count + _similarRows.Count > 0)
        {
            cause =
                $"Column {Layout.SequenceIndex + 1} names only other sequences. If it has something else, add a "
                + "header that gives the numbers the title 'number'.";
        }

        return new NumberFileException($"The file has no number of '{options.Sequence}'. {cause}");
    }
}
