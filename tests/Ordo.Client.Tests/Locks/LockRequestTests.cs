using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Locks;

/// <summary>Tests requests for a lock whose replies are late.</summary>
public sealed class LockRequestTests
{
    private const int PollSlots = 500;

    [Fact]
    public async Task Canceled_request_that_joins_the_queue_later_keeps_no_slot_for_polling()
    {
        await using var harness = await ClientHarness.StartAsync();
        var (member, client) = (harness.FakeMembers[0], harness.Client);
        var attemptCount = 0;
        member.NextIdHandlingSelector = _ =>
            Interlocked.Increment(ref attemptCount) == 1
                ? NextIdRequestHandling.ApplyWithoutReply
                : NextIdRequestHandling.Apply;
        member.NextIdReplyOverride = item =>
            attemptCount == 1 ? null : new() { RequestNumber = item.RequestNumber, AcquireLock = new LockGrant() };
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        member.OnNextIdRequestReceived = _ => received.TrySetResult();
        using var cancellation = new CancellationTokenSource();
        var acquisition = client.GetLock("job").AcquireAsync(cancellation.Token);
        await received.Task.WaitAsync(Eventually.DefaultTimeout);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await acquisition);

        member.AbortConnections();
        await client.SkipBackoffsAsync(Wait.UntilTrueAsync(() => harness.PendingWriteCount == 0));

        var slots = Enumerable.Range(0, PollSlots).Select(_ => client.LongPollInvoker.RequestSlot()).ToList();
        await Task.WhenAll(slots.Select(slot => slot.Granted)).WaitAsync(Eventually.DefaultTimeout);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2000)]
    public async Task Release_without_a_reply_ends_at_the_stall_timeout_and_closes_the_lease(int earlierRequestCount)
    {
        await using var harness = await ClientHarness.StartAsync(configure: options =>
            options.StallTimeout = TimeSpan.FromSeconds(2)
        );
        var member = harness.FakeMembers[0];
        var held = await harness.Client.GetLock("job").AcquireAsync(TestContext.Current.CancellationToken);
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        for (var i = 0; i < earlierRequestCount; i++)
        {
            _ = harness.Client.GetSequence("orders").NextUnmergedAsync();
        }

        var lease = Assert.Single(harness.Client.Leases.CopyLeases());

        var release = held.DisposeAsync().AsTask();
        Assert.False(release.IsCompleted);
        harness.Clock.Advance(TimeSpan.FromSeconds(2));

        await Wait.UntilTrueAsync(() => !lease.IsValid);
        await harness.Client.SkipBackoffsAsync(release);
    }
}
