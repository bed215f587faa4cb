using System.Runtime.CompilerServices;
using Ordo.Server.Runtime;

namespace Ordo.Server.Admission;

/// <summary>The share of CPU time in which Kestrel processes the input of a group of connections.</summary>
/// <remarks>
/// Kestrel does much of that work on the thread pool, where the scheduler cannot measure it. Connections therefore add
/// estimates to a debt, which their next turn pays. A user's input has a different flow than the user's calls, so that
/// pings and lease renewals do not wait behind expensive calls.
/// </remarks>
internal sealed class InputFlow(Flow flow)
{
    private static readonly TimeSpan MaxDebt = TimeSpan.FromMilliseconds(5);

    private readonly Flow _flow = flow;
    private long _debtTicks;

    /// <summary>Whether the connections must wait for a turn before they read more.</summary>
    public bool IsOverdrawn => Volatile.Read(ref _debtTicks) >= MaxDebt.Ticks;

    public void AddCost(TimeSpan cost) => Interlocked.Add(ref _debtTicks, cost.Ticks);

    public TurnAwaitable WaitForTurn() => new(this);

    internal readonly struct TurnAwaitable(InputFlow input) : INotifyCompletion
    {
        public bool IsCompleted => input._flow.WaitForTurn().IsCompleted;

        public TurnAwaitable GetAwaiter() => this;

        public void OnCompleted(Action continuation) => input._flow.WaitForTurn().OnCompleted(continuation);

        public void GetResult()
        {
            FairScheduler.ChargeCurrentTurn(TimeSpan.FromTicks(Interlocked.Exchange(ref input._debtTicks, 0)));

            // With a context, .NET would move the continuations of TLS out of the turn and onto the thread pool.
            SynchronizationContext.SetSynchronizationContext(null);
        }
    }
}
