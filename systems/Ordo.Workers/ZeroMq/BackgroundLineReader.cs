using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.ZeroMq;

/// <summary>Reads lines on a thread of its own, since reading waits; the loop takes them.</summary>
internal sealed class BackgroundLineReader
{
    /// <summary>How many lines wait for a broker; then the input is not read any further.</summary>
    private const int MaxQueuedLines = 10_000;

    private readonly object _lock = new(); // A Lock cannot be waited on.
    private readonly Queue<string> _lines = new();
    private bool _isAtEnd;
    private long _lineCount;

    /// <summary>Begins to read; the thread ends with the input, or with the process.</summary>
    /// <param name="onLineRead">Is called by that thread after each line, and after the last.</param>
    public BackgroundLineReader(TextReader input, Action onLineRead)
    {
        var thread = new Thread(() => ReadAll(input, onLineRead)) { IsBackground = true, Name = "stdin reader" };
        thread.Start();
    }

    /// <summary>How many lines were read.</summary>
    public long LineCount => Interlocked.Read(ref _lineCount);

    /// <summary>Whether the last line was read.</summary>
    public bool IsAtEnd
    {
        get
        {
            lock (_lock)
            {
                return _isAtEnd;
            }
        }
    }

    /// <summary>Whether no line that was read waits.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_lock)
            {
                return _lines.Count == 0;
            }
        }
    }

    public bool TryDequeue([NotNullWhen(true)] out string? line)
    {
        lock (_lock)
        {
            var hasLine = _lines.TryDequeue(out line);
            Monitor.Pulse(_lock);
            return hasLine;
        }
    }

    private void ReadAll(TextReader input, Action onLineRead)
    {
        string? line;
        do
        {
            line = input.ReadLine();
            Enqueue(line);
            onLineRead();
        } while (line is not null);
    }

    private void Enqueue(string? line)
    {
        lock (_lock)
        {
            while (_lines.Count >= MaxQueuedLines)
            {
                Monitor.Wait(_lock);
            }

            if (line is null)
            {
                _isAtEnd = true;
            }
            else
            {
                _lines.Enqueue(line);
                _lineCount++;
            }
        }
    }
}
