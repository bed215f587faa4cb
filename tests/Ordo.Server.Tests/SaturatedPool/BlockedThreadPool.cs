namespace Ordo.Server.Tests.SaturatedPool;

/// <summary>Keeps the thread pool of this process from running anything, until it is disposed.</summary>
internal sealed class BlockedThreadPool : IDisposable
{
    private readonly TaskCompletionSource _released = new();

    public BlockedThreadPool()
    {
        var threadCount = Environment.ProcessorCount;
        Assert.True(ThreadPool.SetMaxThreads(threadCount, threadCount));
        var blockedCount = 0;
        for (var thread = 0; thread < threadCount; thread++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                Interlocked.Increment(ref blockedCount);
                _released.Task.Wait();
            });
        }

        SpinWait.SpinUntil(() => Volatile.Read(ref blockedCount) == threadCount);
    }

    public void Dispose() => _released.SetResult();
}
