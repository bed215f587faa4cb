using System.Collections.Concurrent;

namespace Ordo.Systems.Tests.Labs.Chord.Client;

/// <summary>Console input that a test supplies one line at a time.</summary>
internal sealed class FakeConsoleInput : TextReader, IAsyncDisposable
{
    private readonly BlockingCollection<string> _pendingInputLines = [];
    private TaskCompletionSource _readerIdleSignal = CreateCompletionSource();

    /// <summary>Supplies the next line to the reader.</summary>
    public void EnqueueLine(string line)
    {
        _readerIdleSignal = CreateCompletionSource();
        _pendingInputLines.Add(line);
    }

    public void SignalEndOfInput() => _pendingInputLines.CompleteAdding();

    /// <summary>Completes when the reader has handled all earlier lines and is waiting for another.</summary>
    public Task WaitUntilReaderIsIdleAsync() =>
        _readerIdleSignal.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

    public override string? ReadLine()
    {
        if (_pendingInputLines.Count == 0)
        {
            _readerIdleSignal.TrySetResult();
        }

        return _pendingInputLines.TryTake(out var line, Timeout.Infinite) ? line : null;
    }

    public ValueTask DisposeAsync()
    {
        SignalEndOfInput();
        return ValueTask.CompletedTask;
    }

    private static TaskCompletionSource CreateCompletionSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
