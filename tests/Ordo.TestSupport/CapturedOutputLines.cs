namespace Ordo.TestSupport;

/// <summary>The lines that a program prints on one of its outputs, for those who wait for one of them.</summary>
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

    /// <summary>Takes the next line; null is the end.</summary>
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
    /// The first line that is meant, from a place on, and the place behind it; waits for it. Null when the output ends
    /// without one.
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
