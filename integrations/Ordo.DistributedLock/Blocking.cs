namespace Ordo.DistributedLock;

/// <summary>Implements the library's synchronous methods, for which the Ordo client has no equivalent.</summary>
/// <remarks>The call runs on the thread pool, so it cannot deadlock on the caller's synchronization context.</remarks>
internal static class Blocking
{
    public static T Run<T>(Func<ValueTask<T>> call) => Task.Run(() => call().AsTask()).GetAwaiter().GetResult();

    public static void Run(Func<ValueTask> call) => Task.Run(() => call().AsTask()).GetAwaiter().GetResult();
}
