using System.Runtime.CompilerServices;

namespace Ordo.Server.FlowControl;

/// <summary>Requests that get one fair share together, usually those of one user.</summary>
/// <remarks>
/// A flow is a synchronization context. Once a method has awaited <see cref="WaitForTurn"/>, it resumes in a turn of
/// the flow after each later <c>await</c>, and so do the methods that it calls. <see cref="Task.Yield"/> ends a turn.
/// Kestrel's pipes ignore the context, so await them only in a small method of their own.
/// </remarks>
internal sealed class Flow(FairScheduler scheduler, FairPool memory) : SynchronizationContext
{
    private static readonly TimeSpan MaxDebt = TimeSpan.FromMilliseconds(5);

    private long _debtTicks;

    /// <summary>The pool from which the flow's requests reserve bytes.</summary>
    public FairPool Memory => memory;

    /// <summary>The work that waits for a turn. Only the scheduler uses it, under its lock.</summary>
    /// <remarks>The pool limits the length, because each item belongs to a call or connection.</remarks>
    public Queue<(SendOrPostCallback Callback, object? State)> Items { get; } = [];

    /// <summary>Grows with the time that the flow uses. Only the scheduler uses it, under its lock.</summary>
    public TimeSpan VirtualTime { get; set; }

    /// <summary>Whether the flow must wait for a turn before it takes on more debt.</summary>
    public bool IsOverdrawn => Volatile.Read(ref _debtTicks) >= MaxDebt.Ticks;

    /// <summary>Records the estimated time of work that runs outside of a turn. The next turn pays for it.</summary>
    public void AddDebt(TimeSpan time) => Interlocked.Add(ref _debtTicks, time.Ticks);

    public TimeSpan TakeDebt() => TimeSpan.FromTicks(Interlocked.Exchange(ref _debtTicks, 0));

    /// <summary>Opens an empty reservation of memory, which counts against this flow's share.</summary>
    public FairPool.Reservation OpenReservation() => memory.Open(this);

    /// <summary>Moves the awaiting method to the end of this flow's queue.</summary>
    public TurnAwaitable WaitForTurn() => new(this);

    /// <summary>Joins the flow without waiting, which saves a thread switch.</summary>
    /// <remarks>Call it only from an async method, and only if little work precedes the next <c>await</c>.</remarks>
    public void Join() => SetSynchronizationContext(this);

    public override void Post(SendOrPostCallback d, object? state) => scheduler.Enqueue(this, d, state);

    public override SynchronizationContext CreateCopy() => this;

    internal readonly struct TurnAwaitable(Flow flow) : INotifyCompletion
    {
#pragma warning disable CA1822 // The compiler requires instance members on an awaiter.
        public bool IsCompleted => false;

        public void GetResult() { }
#pragma warning restore CA1822

        public TurnAwaitable GetAwaiter() => this;

#pragma warning disable VSTHRD001 // This context is not a UI thread.
        public void OnCompleted(Action continuation) => flow.Post(static state => ((Action)state!)(), continuation);
#pragma warning restore VSTHRD001
    }
}
