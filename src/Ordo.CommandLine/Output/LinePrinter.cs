using System.Threading.Channels;

namespace Ordo.CommandLine;

/// <summary>What a <see cref="LinePrinter"/> does with a reader that is slow.</summary>
public sealed record LinePrinterOptions
{
    /// <summary>How many lines may wait. The default is some hundred KB.</summary>
    public int MaxWaiting { get; init; } = 4096;

    /// <summary>
    /// Whether lines that find no room are left out themselves; otherwise they push the oldest ones out.
    /// </summary>
    public bool KeepsOldest { get; init; }

    /// <summary>
    /// Makes the line that tells, once the reader takes lines again, how many were left out; null tells nothing.
    /// </summary>
    public Func<long, string>? Lost { get; init; }

    /// <summary>How long the last lines may take in the end.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>
/// Writes lines to an output that remains the caller's; for a slow reader it leaves some out, so that nobody waits.
/// </summary>
public sealed class LinePrinter : IAsyncDisposable
{
    private readonly Channel<string> _lines;
    private readonly TextWriter _output;
    private readonly LinePrinterOptions _options;
    private readonly Task _running;
    private long _lost;

    public LinePrinter(TextWriter output)
        : this(output, new LinePrinterOptions()) { }

    public LinePrinter(TextWriter output, LinePrinterOptions options)
    {
        (_output, _options) = (output, options);
        var mode = options.KeepsOldest ? BoundedChannelFullMode.DropWrite : BoundedChannelFullMode.DropOldest;
        _lines = Channel.CreateBounded<string>(
            new BoundedChannelOptions(options.MaxWaiting) { SingleReader = true, FullMode = mode },
            _ => Interlocked.Increment(ref _lost)
        );
        _running = Task.Run(RunAsync);
    }

    public void Print(string line) => _lines.Writer.TryWrite(line);

    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        await Task.WhenAny(_running, Task.Delay(_options.CloseTimeout));
    }

    private async Task RunAsync()
    {
        while (await _lines.Reader.WaitToReadAsync())
        {
            try
            {
                WriteWhatWaits();
            }
            catch (IOException)
            {
                // Nobody reads the lines any more; nothing depends on them.
            }
        }
    }

    private void WriteWhatWaits()
    {
        while (_lines.Reader.TryRead(out var line))
        {
            _output.WriteLine(line);
            if (_options.Lost is { } tell && Interlocked.Exchange(ref _lost, 0) is > 0 and var lost)
            {
                _output.WriteLine(tell(lost));
            }
        }

        _output.Flush();
    }
}
