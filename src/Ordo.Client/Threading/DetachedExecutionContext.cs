namespace Ordo.Client;

/// <summary>Starts background work without the caller's execution context.</summary>
/// <remarks>
/// Background work can outlive the call that started it. If the work inherited the execution context, it would keep
/// that call's trace and <see cref="AsyncLocal{T}"/> values.
/// </remarks>
internal static class DetachedExecutionContext
{
    public static Task<T> RunAsync<T>(Func<Task<T>> work) => Run(() => Task.Run(work));

    public static Task RunAsync(Func<Task> work) => Run(() => Task.Run(work));

    /// <summary>Creates a timer that does not fire until it is changed.</summary>
    public static ITimer CreateTimer(TimeProvider clock, Action callback) =>
        Run(() => clock.CreateTimer(_ => callback(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));

    public static T Run<T>(Func<T> work)
    {
        if (ExecutionContext.IsFlowSuppressed())
        {
            return work();
        }

        using (ExecutionContext.SuppressFlow())
        {
            return work();
        }
    }
}
