using System.Diagnostics.CodeAnalysis;

namespace Ordo.Systems.Labs.Broker;

/// <summary>Reads lines on a dedicated thread, so that the event loop never blocks on input.</summary>
internal sealed class BackgroundLineReader
{
    /// <summary>Reading pauses while this many lines are queued.</summary>
    private const int MaxQueuedLines = 10_000;

    private readonly object _lock = new(); // Monitor.Wait does not work with System.Threading.Lock.
    private readonly Queue<string> _queuedLines = new();
    private bool _hasInputEnded;
    private long _totalLinesRead;

    /// <summary>Starts a background thread that reads until the input ends.</summary>
    /// <param name="onLineRead">Called on that thread after each line, and at the end of the input.</param>
    public BackgroundLineReader(TextReader input, Action onLineRead)
    {
        var thread = new Thread(() => ReadAndEnqueueAllLines(input, onLineRead))
        {
            IsBackground = true,
            Name = "stdin reader",
        };
        thread.Start();
    }

    public long TotalLinesRead => Interlocked.Read(ref _totalLinesRead);

    public bool HasInputEnded
    {
        get
        {
            lock (_lock)
            {
                return _hasInputEnded;
            }
        }
    }

    public bool IsQueueEmpty
    {
        get
        {
            lock (_lock)
            {
                return _queuedLines.Count == 0;
            }
        }
    }

    public bool TryDequeue([NotNullWhen(true)] out string? line)
    {
        lock (_lock)
        {
            var hasLine = _queuedLines.TryDequeue(out line);
            Monitor.Pulse(_lock);
            return hasLine;
        }
    }

    private void ReadAndEnqueueAllLines(TextReader input, Action onLineRead)
    {
        string? line;
        do
        {
            line = input.ReadLine();
            EnqueueLineOrMarkEnd(line);
            onLineRead();
        } while (line is not null);
    }

    private void EnqueueLineOrMarkEnd(string? line)
    {
        lock (_lock)
        {
            while (_queuedLines.Count >= MaxQueuedLines)
            {
                Monitor.Wait(_lock);
            }

            if (line is null)
            {
                _hasInputEnded = true;
            }
            else
            {
                _queuedLines.Enqueue(line);
                _totalLinesRead++;
            }
        }
    }
}
