namespace Ordo.Client;

/// <summary>Starts what lives longer than the call that starts it, outside that call's execution context.</summary>
/// <remarks>
/// Otherwise the call's traces and its <see cref="AsyncLocal{T}"/> values stay with all that the client does later.
/// </remarks>
internal static class DetachedExecutionContext
{
    public static Task<T> RunAsync<T>(Func<Task<T>> work) => Run(() => Task.Run(work));

    public static Task RunAsync(Func<Task> work) => Run(() => Task.Run(work));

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
