using System.Threading.Channels;

namespace Ordo.Systems;

/// <summary>What a <see cref="LinePrinter"/> does with a reader that is slow.</summary>
public sealed record LinePrinterOptions
{
    /// <summary>How many lines may wait. The default is some hundred KB.</summary>
    public int MaxQueuedLines { get; init; } = 4096;

    /// <summary>
    /// Whether lines that find no room are left out themselves; otherwise they push the oldest ones out.
    /// </summary>
    public bool DropNewest { get; init; }

    /// <summary>
    /// Makes the line that tells, once the reader takes lines again, how many were left out; null tells nothing.
    /// </summary>
    public Func<long, string>? FormatDropNotice { get; init; }

    /// <summary>How long the last lines may take in the end.</summary>
    public TimeSpan FlushOnDisposeTimeout { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>
/// Writes lines to an output that remains the caller's; for a slow reader it leaves some out, so that nobody waits.
/// </summary>
public sealed class LinePrinter : IAsyncDisposable
{
    private readonly Channel<string> _lineQueue;
    private readonly TextWriter _output;
    private readonly LinePrinterOptions _options;
    private readonly Task _writeLoopTask;
    private long _unreportedDroppedLineCount;

    public LinePrinter(TextWriter output)
        : this(output, new LinePrinterOptions()) { }

    public LinePrinter(TextWriter output, LinePrinterOptions options)
    {
        (_output, _options) = (output, options);
        var mode = options.DropNewest ? BoundedChannelFullMode.DropWrite : BoundedChannelFullMode.DropOldest;
        _lineQueue = Channel.CreateBounded<string>(
            new BoundedChannelOptions(options.MaxQueuedLines) { SingleReader = true, FullMode = mode },
            _ => Interlocked.Increment(ref _unreportedDroppedLineCount)
        );
        _writeLoopTask = Task.Run(RunWriteLoopAsync);
    }

    public void EnqueueLine(string line) => _lineQueue.Writer.TryWrite(line);

    public async ValueTask DisposeAsync()
    {
        _lineQueue.Writer.TryComplete();
        await Task.WhenAny(_writeLoopTask, Task.Delay(_options.FlushOnDisposeTimeout));
    }

    private async Task RunWriteLoopAsync()
    {
        while (await _lineQueue.Reader.WaitToReadAsync())
        {
            try
            {
                WriteQueuedLines();
            }
            catch (IOException)
            {
                // Nobody reads the lines any more; nothing depends on them.
            }
        }
    }

    private void WriteQueuedLines()
    {
        while (_lineQueue.Reader.TryRead(out var line))
        {
            _output.WriteLine(line);
            if (
                _options.FormatDropNotice is { } formatNotice
                && Interlocked.Exchange(ref _unreportedDroppedLineCount, 0) is > 0 and var droppedCount
            )
            {
                _output.WriteLine(formatNotice(droppedCount));
            }
        }

        _output.Flush();
    }
}
