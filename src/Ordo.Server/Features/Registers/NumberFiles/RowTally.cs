namespace Ordo.Server.Features;

/// <summary>Counts one kind of skipped row, so that the user learns of it.</summary>
internal sealed class RowTally(string label)
{
    private const int MaxListedLines = 5;

    private readonly List<long> _lines = [];

    public long Count { get; private set; }

    public void Add(CsvLine row)
    {
        if (++Count <= MaxListedLines)
        {
            _lines.Add(row.Line);
        }
    }

    public override string ToString()
    {
        var more = Count > MaxListedLines ? ", …" : "";
        return $"{label}: {Count:N0} ({(Count == 1 ? "line" : "lines")} {string.Join(", ", _lines)}{more}).";
    }
}
