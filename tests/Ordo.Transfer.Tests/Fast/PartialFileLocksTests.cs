using Ordo.Transfer.Receiving.Fast;

namespace Ordo.Transfer.Tests.Fast;

public sealed class PartialFileLocksTests
{
    [Fact]
    public void WakeAll_unblocks_a_stopped_waiter()
    {
        var locks = new PartialFileLocks(TimeSpan.FromDays(1));
        Assert.True(locks.TryAcquire("file", () => false));
        using var stopChecked = new ManualResetEventSlim();
        var (isStopped, isAcquired) = (false, true);
        var waiter = new Thread(() => isAcquired = locks.TryAcquire("file", () =>
            {
                stopChecked.Set();
                return Volatile.Read(ref isStopped);
            }));
        waiter.Start();
        stopChecked.Wait(TestContext.Current.CancellationToken);
        Volatile.Write(ref isStopped, true);
        locks.WakeAllWaiters();
        waiter.Join();
        Assert.False(isAcquired);
    }

    [Fact]
    public void Waiter_acquires_a_released_lock()
    {
        var locks = new PartialFileLocks(TimeSpan.FromDays(1));
        Assert.True(locks.TryAcquire("file", () => false));
        var isAcquired = false;
        var waiter = new Thread(() => isAcquired = locks.TryAcquire("file", () => false));
        waiter.Start();
        locks.Release("file");
        waiter.Join();
        Assert.True(isAcquired);
    }
}
