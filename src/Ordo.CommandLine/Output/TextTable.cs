using Spectre.Console;

namespace Ordo.CommandLine;

/// <summary>Prints a table with borders in a terminal, or as plain columns if the output is redirected.</summary>
public sealed class TextTable(params string[] columns)
{
    private readonly List<string[]> _rows = [];

    public void AddRow(params string[] row) => _rows.Add(row);

    public void WriteToConsole()
    {
        if (Console.IsOutputRedirected)
        {
            WritePlain(Console.Out);
            return;
        }

        var table = new Table().RoundedBorder();
        foreach (var column in columns)
        {
            table.AddColumn(Markup.Escape(column));
        }

        foreach (var row in _rows)
        {
            table.AddRow([.. row.Select(Markup.Escape)]);
        }

        AnsiConsole.Write(table);
    }

    internal void WritePlain(TextWriter output)
    {
        var lines = _rows.Prepend(columns).ToList();
        var widths = columns.Select((_, column) => lines.Max(line => line[column].Length)).ToList();
        foreach (var line in lines)
        {
            output.WriteLine(string.Join("  ", line.Select((text, column) => text.PadRight(widths[column]))).TrimEnd());
        }

        output.Flush();
    }
}
