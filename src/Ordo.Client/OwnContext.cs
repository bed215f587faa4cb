namespace Ordo.Client;

/// <summary>Starts what lives longer than the call that starts it, outside that call's execution context.</summary>
/// <remarks>
/// Otherwise the call's traces and its <see cref="AsyncLocal{T}"/> values stay with all that the client does later.
/// </remarks>
internal static class OwnContext
{
    public static Task<T> RunAsync<T>(Func<Task<T>> work) => Start(() => Task.Run(work));

    public static Task RunAsync(Func<Task> work) => Start(() => Task.Run(work));

    public static T Start<T>(Func<T> start)
    {
        if (ExecutionContext.IsFlowSuppressed())
        {
            return start();
        }

        using (ExecutionContext.SuppressFlow())
        {
            return start();
        }
    }
}
