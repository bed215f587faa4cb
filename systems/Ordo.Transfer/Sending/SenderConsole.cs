using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Prints the published client's lines and the results on standard output, and progress on a terminal's standard error.
/// </summary>
/// <param name="showClassicOutput">Whether those lines are printed.</param>
/// <param name="output">Stands for standard output when there is one.</param>
internal sealed class SenderConsole(bool showClassicOutput, TextWriter? output = null) : ISenderReporter, IDisposable
{
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromSeconds(0.1);

    private readonly ProgressLine _progress = new();
    private string? _name;
    private Instant _startedAt;
    private long _initialBytes;
    private Instant _nextDrawAt = Instant.DistantPast;
    private bool _isDrawn;

    public void WriteClassicLine(string line)
    {
        if (showClassicOutput)
        {
            WriteLine(line);
        }
    }

    /// <summary>Prints a line that is always shown.</summary>
    public void WriteLine(string line)
    {
        ClearProgress();
        (output ?? Console.Out).WriteLine(LineSanitizer.Sanitize(line));
    }

    public void ReportProgress(string name, long ackedBytes, long size)
    {
        var now = MonotonicClock.Now;
        if (name != _name)
        {
            (_name, _startedAt, _initialBytes) = (name, now, ackedBytes);
        }

        if (now < _nextDrawAt)
        {
            return;
        }

        _nextDrawAt = now + RedrawInterval;
        _isDrawn = true;
        var seconds = (now - _startedAt).TotalSeconds;
        _progress.Show(
            ProgressBar.Format(
                name,
                ackedBytes,
                size,
                seconds > 0 ? (ackedBytes - _initialBytes) / seconds : 0,
                GetWidth()
            )
        );
    }

    public void ClearProgress()
    {
        if (_isDrawn)
        {
            _progress.Clear();
            _isDrawn = false;
        }
    }

    public void Dispose() => _progress.Dispose();

    private static int GetWidth()
    {
        const int DefaultWidth = 80;
        return Console.IsErrorRedirected || Console.IsOutputRedirected || Console.WindowWidth <= 0
            ? DefaultWidth
            : Console.WindowWidth;
    }
}
