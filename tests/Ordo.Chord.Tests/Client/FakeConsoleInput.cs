using System.Collections.Concurrent;

namespace Ordo.Chord.Tests.Client;

/// <summary>Somebody who types a line when the test says so.</summary>
internal sealed class FakeConsoleInput : TextReader, IAsyncDisposable
{
    private readonly BlockingCollection<string> _lines = [];
    private TaskCompletionSource _readerIdleSignal = CreateCompletionSource();

    /// <summary>Types a line; the reader waits for it.</summary>
    public void EnqueueLine(string line)
    {
        _readerIdleSignal = CreateCompletionSource();
        _lines.Add(line);
    }

    public void SignalEndOfInput() => _lines.CompleteAdding();

    /// <summary>Completes when the reader waits for the next line: it has answered all before.</summary>
    public Task WaitUntilIdleAsync() =>
        _readerIdleSignal.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

    public override string? ReadLine()
    {
        if (_lines.Count == 0)
        {
            _readerIdleSignal.TrySetResult();
        }

        return _lines.TryTake(out var line, Timeout.Infinite) ? line : null;
    }

    public ValueTask DisposeAsync()
    {
        SignalEndOfInput();
        return ValueTask.CompletedTask;
    }

    private static TaskCompletionSource CreateCompletionSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
