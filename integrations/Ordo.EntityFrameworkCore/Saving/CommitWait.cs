namespace Ordo.EntityFrameworkCore;

/// <summary>Limits how long commits wait for their numbers.</summary>
/// <remarks>
/// If no number at all is stored during a whole wait, numbering has stalled. Later commits then do not wait, until a
/// number is stored or the stalled run gives up. Otherwise, every save would take the whole limit during an outage, and
/// a burst of synchronous saves would keep blocking the threads that the runs need. The limit uses real time, so that
/// an application's fake clock cannot make a commit hang.
/// </remarks>
internal sealed class CommitWait(TimeSpan limit)
{
    private readonly AsyncLocal<bool> _isDisabled = new();
    private long _progress;
    private volatile Stall? _stall;

    private long Progress => Interlocked.Read(ref _progress);

    private bool IsStalled => _stall is { Run.IsCompleted: false } stall && stall.Progress == Progress;

    /// <summary>Keeps a worker whose callback adds a document from waiting for its own queue.</summary>
    public void DisableInCurrentFlow() => _isDisabled.Value = true;

    /// <summary>Notes that a run has stored numbers.</summary>
    public void RecordProgress() => Interlocked.Increment(ref _progress);

#pragma warning disable VSTHRD002 // A run uses no synchronization context, and the wait is bounded.
    public void Wait(Task run)
    {
        var progress = Progress;
        if (!_isDisabled.Value && !IsStalled && !run.Wait(limit))
        {
            _stall = new Stall(run, progress);
        }
    }

    /// <summary>Cancellation ends the wait without an exception, because the transaction has committed.</summary>
    public async Task WaitAsync(Task run, CancellationToken cancellationToken)
    {
        if (_isDisabled.Value || IsStalled)
        {
            return;
        }

        var progress = Progress;
        await run.WaitAsync(limit, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!run.IsCompleted && !cancellationToken.IsCancellationRequested)
        {
            _stall = new Stall(run, progress);
        }
    }
#pragma warning restore VSTHRD002

    /// <param name="Progress">The progress when the wait for the run began.</param>
    private sealed record Stall(Task Run, long Progress);
}
