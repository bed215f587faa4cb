namespace Ordo.TestKit;

/// <summary>Collects the lines of one output stream of a process, and lets callers wait for a line.</summary>
public sealed class CapturedOutputLines
{
    private readonly Lock _lock = new();
    private readonly List<string> _lines = [];
    private TaskCompletionSource _lineAddedOrEndedSignal = CreateSignal();
    private bool _hasOutputEnded;

    /// <summary>The lines so far.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lock)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>Adds a line. Null marks the end of the stream.</summary>
    public void AddLineOrMarkEnd(string? line)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            if (line is null)
            {
                _hasOutputEnded = true;
            }
            else
            {
                _lines.Add(line);
            }

            (changed, _lineAddedOrEndedSignal) = (_lineAddedOrEndedSignal, CreateSignal());
        }

        changed.SetResult();
    }

    /// <summary>
    /// Waits for a line that satisfies <paramref name="predicate"/>, starting at <paramref name="startIndex"/>. Returns
    /// that line and the index of the next line. Returns null if the stream ends first.
    /// </summary>
    public async Task<(string Line, int NextIndex)?> WaitForLineAsync(int startIndex, Func<string, bool> predicate)
    {
        for (var index = startIndex; ; )
        {
            var (line, isComplete, changed) = PeekLine(index);
            if (line is null && isComplete)
            {
                return null;
            }

            if (line is null)
            {
                await changed;
                continue;
            }

            index++;
            if (predicate(line))
            {
                return (line, index);
            }
        }
    }

    private (string? Line, bool IsComplete, Task Changed) PeekLine(int index)
    {
        lock (_lock)
        {
            return (index < _lines.Count ? _lines[index] : null, _hasOutputEnded, _lineAddedOrEndedSignal.Task);
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
