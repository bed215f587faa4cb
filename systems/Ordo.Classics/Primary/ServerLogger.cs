using System.Globalization;
using Ordo.Systems;

namespace Ordo.Classics.Primary;

/// <summary>
/// Writes log lines to the console, in the format of the original course project. The controller's logger also writes
/// them to a file.
/// </summary>
internal sealed class ServerLogger : IAsyncDisposable
{
    private static readonly LinePrinterOptions PrinterOptions = new() { MaxQueuedLines = 100_000 };

    private readonly StreamWriter? _fileWriter;
    private readonly LinePrinter[] _printers;

    public ServerLogger(TextWriter console, string? path = null)
    {
        _fileWriter = path is null ? null : new StreamWriter(path, append: true);
        _printers =
        [
            .. new[] { console, _fileWriter }
                .OfType<TextWriter>()
                .Select(output => new LinePrinter(output, PrinterOptions)),
        ];
    }

    public void Info(string line) => Print("INFO ", line);

    public void Error(string line) => Print("ERROR", line);

    /// <summary>Writes a line that is already formatted, such as one from a server's process.</summary>
    public void WritePreformattedLine(string line)
    {
        lock (_printers) // The lock keeps the lines in the same order on the console and in the file.
        {
            foreach (var printer in _printers)
            {
                printer.EnqueueLine(line);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var printer in _printers)
        {
            await printer.DisposeAsync();
        }

        await (_fileWriter?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private void Print(string level, string line) =>
        WritePreformattedLine(
            string.Create(CultureInfo.InvariantCulture, $"[{DateTime.Now:yyyy-MM-dd HH:mm:ss}] [{level}] {line}")
        );
}
