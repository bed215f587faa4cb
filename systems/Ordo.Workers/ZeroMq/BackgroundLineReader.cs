using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.ZeroMq;

/// <summary>Reads lines on a thread of its own, since reading waits; the loop takes them.</summary>
internal sealed class BackgroundLineReader
{
    /// <summary>How many lines wait for a broker; then the input is not read any further.</summary>
    private const int MaxQueuedLines = 10_000;

    private readonly object _lock = new(); // A Lock cannot be waited on.
    private readonly Queue<string> _queuedLines = new();
    private bool _hasInputEnded;
    private long _totalLinesRead;

    /// <summary>Begins to read; the thread ends with the input, or with the process.</summary>
    /// <param name="onLineRead">Is called by that thread after each line, and after the last.</param>
    public BackgroundLineReader(TextReader input, Action onLineRead)
    {
        var thread = new Thread(() => ReadAndEnqueueAllLines(input, onLineRead))
        {
            IsBackground = true,
            Name = "stdin reader",
        };
        thread.Start();
    }

    /// <summary>How many lines were read.</summary>
    public long TotalLinesRead => Interlocked.Read(ref _totalLinesRead);

    /// <summary>Whether the last line was read.</summary>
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

    /// <summary>Whether no line that was read waits.</summary>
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
