using System.Collections.Concurrent;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>Console input that blocks until the test enters a line.</summary>
internal sealed class FakeConsoleInput : TextReader
{
    private readonly Lock _lock = new();
    private readonly BlockingCollection<string> _pendingInputLines = [];
    private TaskCompletionSource _allLinesProcessedSignal = CreateCompletionSource();
    private int _enteredLineCount;
    private int _readCallCount;

    public void EnterLine(string line)
    {
        lock (_lock)
        {
            _enteredLineCount++;
            _allLinesProcessedSignal = CreateCompletionSource();
        }

        _pendingInputLines.Add(line);
    }

    public Task EnterLineAndWaitAsync(string line)
    {
        EnterLine(line);
        return WaitUntilAllLinesProcessedAsync();
    }

    public void SignalEndOfInput() => _pendingInputLines.CompleteAdding();

    /// <summary>Completes when the client has processed all entered lines and tries to read another.</summary>
    public Task WaitUntilAllLinesProcessedAsync()
    {
        lock (_lock)
        {
            return _allLinesProcessedSignal.Task.WaitAsync(
                Eventually.DefaultTimeout,
                TestContext.Current.CancellationToken
            );
        }
    }

    /// <inheritdoc/>
    public override string? ReadLine()
    {
        lock (_lock)
        {
            _readCallCount++;
            if (_readCallCount > _enteredLineCount)
            {
                _allLinesProcessedSignal.TrySetResult();
            }
        }

        return _pendingInputLines.TryTake(out var line, Timeout.Infinite) ? line : null;
    }

    private static TaskCompletionSource CreateCompletionSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
