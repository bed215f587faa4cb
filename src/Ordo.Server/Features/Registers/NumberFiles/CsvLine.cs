namespace Ordo.Server.Features;

/// <summary>One record of a CSV file. Its cells have neither quotes nor surrounding white space.</summary>
/// <param name="Line">The line on which the record starts, counted from 1.</param>
/// <param name="HasLineBreak">False for a last record that may have been cut off.</param>
internal sealed record CsvLine(long Line, string[] Cells, bool HasQuotes, bool HasLineBreak = true)
{
    public int Count => Cells.Length;

    /// <summary>The number of cells without the empty ones at the end, which spreadsheets add or omit.</summary>
    public int UsedCount => Array.FindLastIndex(Cells, cell => cell.Length > 0) + 1;

    public IEnumerable<string> FilledCells => Cells.Where(cell => cell.Length > 0);

    /// <summary>The only cell that is not empty, or null if there are several.</summary>
    public string? OnlyCell => FilledCells.Take(2).ToList() is [var only] ? only : null;

    /// <summary>Returns a cell, or an empty string if the record does not have it.</summary>
    public string this[int index] => index >= 0 && index < Cells.Length ? Cells[index] : "";

    /// <summary>Returns the index of the first cell with this text in any letter case, or -1.</summary>
    public int IndexOf(string? text, int start = 0)
    {
        for (var index = start; index < Cells.Length; index++)
        {
            if (Cells[index].Equals(text, StringComparison.OrdinalIgnoreCase))
            {
                return index;
            }
        }

        return -1;
    }

    public IEnumerable<int> FindColumns(Func<string, bool> predicate) =>
        Enumerable.Range(0, Count).Where(index => predicate(Cells[index]));
}
