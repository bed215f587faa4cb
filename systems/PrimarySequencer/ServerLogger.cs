using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>
/// Writes log lines to the console, in the format of the original course project. The controller's logger also writes
/// them to a file.
/// </summary>
internal sealed class ServerLogger : IAsyncDisposable
{
    private static readonly LinePrinterOptions PrinterOptions = new() { MaxQueuedLines = 100_000 };

    private readonly StreamWriter? _fileWriter;
    private readonly LinePrinter[] _printers;
    private FormattedTime _lastTime = new(UnixSeconds: 0, Text: "");

    public ServerLogger(string? path = null)
    {
        // Each ID causes several lines. With a buffer, all waiting lines cost one system call.
        var console = StandardOutput.OpenBuffered();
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

    private void Print(string level, string line) => WritePreformattedLine($"[{FormatCurrentTime()}] [{level}] {line}");

    private string FormatCurrentTime()
    {
        var now = DateTimeOffset.UtcNow;
        var time = _lastTime;
        if (time.UnixSeconds != now.ToUnixTimeSeconds())
        {
            var text = now.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
            time = new FormattedTime(now.ToUnixTimeSeconds(), text);
            _lastTime = time;
        }

        return time.Text;
    }

    /// <summary>The timestamp that all lines of one second share.</summary>
    private sealed record FormattedTime(long UnixSeconds, string Text);
}
