using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Prints status lines and results to standard output. Shows progress on standard error if it is a terminal.
/// </summary>
/// <param name="showStopAndWaitOutput">Whether to print the status lines of stop-and-wait transfers.</param>
/// <param name="output">An optional replacement for standard output.</param>
internal sealed class SenderConsole(bool showStopAndWaitOutput, TextWriter? output = null)
    : ISenderReporter,
        IDisposable
{
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromSeconds(0.1);

    private readonly ProgressLine _progressLine = new();
    private string? _currentFileName;
    private Instant _currentFileStartedAt;
    private long _initialAckedBytes;
    private Instant _nextDrawAt = Instant.DistantPast;
    private bool _isProgressVisible;

    public void WriteStopAndWaitStatusLine(string line)
    {
        if (showStopAndWaitOutput)
        {
            WriteLine(line);
        }
    }

    /// <summary>Prints a line, even if stop-and-wait status lines are turned off.</summary>
    public void WriteLine(string line)
    {
        ClearProgress();
        (output ?? Console.Out).WriteLine(LineSanitizer.Sanitize(line));
    }

    public void ReportProgress(string name, long ackedBytes, long size)
    {
        var now = MonotonicClock.Now;
        if (name != _currentFileName)
        {
            (_currentFileName, _currentFileStartedAt, _initialAckedBytes) = (name, now, ackedBytes);
        }

        if (now < _nextDrawAt)
        {
            return;
        }

        _nextDrawAt = now + RedrawInterval;
        _isProgressVisible = true;
        var seconds = (now - _currentFileStartedAt).TotalSeconds;
        _progressLine.Show(
            ProgressBar.Format(
                name,
                ackedBytes,
                size,
                seconds > 0 ? (ackedBytes - _initialAckedBytes) / seconds : 0,
                GetTerminalWidth()
            )
        );
    }

    public void ClearProgress()
    {
        if (_isProgressVisible)
        {
            _progressLine.Clear();
            _isProgressVisible = false;
        }
    }

    public void Dispose() => _progressLine.Dispose();

    private static int GetTerminalWidth()
    {
        const int DefaultWidth = 80;
        return Console.IsErrorRedirected || Console.IsOutputRedirected || Console.WindowWidth <= 0
            ? DefaultWidth
            : Console.WindowWidth;
    }
}
