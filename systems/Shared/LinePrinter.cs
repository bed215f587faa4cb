using System.Threading.Channels;

namespace Ordo.Systems.Shared;

/// <summary>Controls how a <see cref="LinePrinter"/> behaves when its output is slow.</summary>
internal sealed record LinePrinterOptions
{
    /// <summary>The capacity of the queue. The default amounts to a few hundred KB.</summary>
    public int MaxQueuedLines { get; init; } = 4096;

    /// <summary>
    /// Formats a notice with the number of dropped lines. If this is null, lines are dropped silently.
    /// </summary>
    public Func<long, string>? FormatDropNotice { get; init; }

    /// <summary>How long disposal waits for the queued lines to be written.</summary>
    public TimeSpan FlushOnDisposeTimeout { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>
/// Writes lines in the background. If the output is slow, the printer drops lines instead of blocking its callers. It
/// does not dispose the output.
/// </summary>
internal sealed class LinePrinter : IAsyncDisposable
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
        _lineQueue = Channel.CreateBounded<string>(
            new BoundedChannelOptions(options.MaxQueuedLines)
            {
                SingleReader = true,
                FullMode = BoundedChannelFullMode.DropOldest,
            },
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
                // The output is closed. The lines are only informational, so the server keeps running.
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
