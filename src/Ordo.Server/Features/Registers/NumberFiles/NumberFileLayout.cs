namespace Ordo.Server.Features;

/// <summary>Where the rows of a file have their numbers and sequences.</summary>
/// <param name="Header">Null if the file has none.</param>
/// <param name="SequenceIndex">-1 if the rows do not name their sequence.</param>
/// <param name="IsInferred">Whether only its values have identified the column of the numbers.</param>
internal sealed record NumberFileLayout(
    CsvLine? Header,
    int ColumnCount,
    int NumberIndex,
    int SequenceIndex,
    bool IsInferred
)
{
    public bool HasSequence => SequenceIndex >= 0;

    /// <summary>Whether the column of the sequences has neither its title nor its documented position.</summary>
    public bool IsSequenceInferred =>
        HasSequence && SequenceIndex != (Header?.IndexOf(NumberFileOptions.SequenceTitle) ?? 0);

    /// <summary>Whether Ordo has exported the file from a register, so that its cells are escaped.</summary>
    public bool IsRegisterExport => Header?.Cells is ["number", "period", "id", ..];

    /// <summary>Returns what selects a column. That is its title if it is unique and can be typed.</summary>
    public static string GetColumnName(CsvLine? header, int index)
    {
        var title = header?[index] ?? "";
        var isUsable =
            title.Any(char.IsLetter)
            && !title.Any(character => char.IsControl(character) || character == '\uFFFD')
            && header!.IndexOf(title, header.IndexOf(title) + 1) < 0;
        return isUsable ? title : $"{index + 1}";
    }

    /// <summary>Creates the error that asks the user to choose a column.</summary>
    public static NumberFileException AskForColumn(string problem, CsvLine? header, IEnumerable<int> candidates)
    {
        const int maxListedColumns = 100;
        var names = candidates.Order().Take(maxListedColumns).Select(index => GetColumnName(header, index)).ToList();
        var list = string.Join(", ", names.Select(ClientInputText.QuoteAndTruncate));
        return new NumberFileException($"{problem} Choose the column with --column: {list}.") { Columns = names };
    }
}
