using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Tests;

public sealed class LinearizableReadQueueTests
{
    private readonly LinearizableReadQueue _queue = new(incarnation: 1, ProposalQueueTests.CreateOptions());
    private readonly MemberEffects _effects = new();

    [Fact]
    public void Barrier_does_not_confirm_a_read_that_arrived_after_it_was_requested()
    {
        var earlier = AddRead();
        var barrier = _queue.StartBarrier(now: default);
        AddRead();
        _queue.StartBarrier(now: default);

        Confirm(barrier);

        Assert.Same(earlier, Assert.Single(_effects.ReadsToRun));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_is_confirmed_by_its_late_barrier_or_by_the_retry(bool isBarrierLost)
    {
        var read = AddRead();
        var barrier = _queue.StartBarrier(now: default);
        var timeout = _queue.NextTimeoutAt;
        _queue.HandleTimeouts(timeout, _effects);
        Assert.True(_queue.CanStartBarrier);
        var retry = _queue.StartBarrier(timeout);

        Confirm(isBarrierLost ? retry : barrier);

        Assert.Same(read, Assert.Single(_effects.ReadsToRun));
    }

    private ResultRecordingCallback AddRead()
    {
        var callback = new ResultRecordingCallback();
        _queue.Add(new ReadInput(callback, IsLocal: false, Instant.DistantFuture));
        return callback;
    }

    private void Confirm(long barrier)
    {
        _queue.OnBarrierConfirmed(barrier, new LogIndex(5));
        _queue.ReleaseReadsUpToAppliedIndex(new LogIndex(5), _effects);
    }
}
