using Ordo.Client.Requests;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>A client uses little of the session quotas, waits when they are full, and leaves nothing behind.</summary>
public sealed class SessionQuotaTests
{
    [Fact]
    public async Task A_burst_uses_one_session_and_keeps_its_order()
    {
        await using var harness = await ClientHarness.StartAsync();
        var mayConnect = new TaskCompletionSource();
        harness.FakeMembers[0].BeforeUnaryCallHook = _ => mayConnect.Task;
        var calls = StartCalls(harness, 3000);
        using var cancellation = new CancellationTokenSource();
        var canceled = harness.Client.GetSequence("orders").NextAsync(cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => canceled);
        mayConnect.SetResult();

        AssertConsecutive(await Task.WhenAll(calls));
        Assert.Equal((1, 3000), (harness.Cluster.OpenSessionCount, harness.Cluster.GetIssuedIdCount("orders")));
    }

    [Fact]
    public async Task A_burst_of_large_messages_waits_in_the_client()
    {
        await using var harness = await ClientHarness.StartAsync();
        var receivedCount = 0;
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
        harness.FakeMembers[0].OnNextIdRequestReceived = _ => Interlocked.Increment(ref receivedCount);
        var topic = harness.Client.GetTopic("events");
        var calls = Enumerable.Range(0, 6).Select(_ => topic.PublishAsync(new byte[1_000_000], "").AsTask()).ToList();

        await Wait.UntilTrueAsync(() => Volatile.Read(ref receivedCount) >= 5);
        await harness.Client.DisposeAsync();

        await Assert.ThrowsAsync<OrdoUnavailableException>(() => calls[5]);
    }

    [Fact]
    public async Task A_throttled_burst_keeps_its_order()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        HashSet<ulong> numbersToReject = [1, 10, 11, 1500];
        ulong? throttled = null;
        member.NextIdHandlingSelector = item =>
        {
            if (throttled is null || throttled == item.RequestNumber)
            {
                throttled = numbersToReject.Remove(item.RequestNumber) ? item.RequestNumber : null;
            }

            return throttled is null ? NextIdRequestHandling.Apply : NextIdRequestHandling.Drop;
        };
        member.NextIdReplyOverride = item =>
            throttled is null ? null : FakeCluster.CreateErrorReply(item, OrdoErrorCode.ResponseQuotaExceeded);

        AssertConsecutive(await harness.Client.SkipBackoffsAsync(Task.WhenAll(StartCalls(harness, 2000))));
        Assert.Empty(numbersToReject);
    }

    [Fact]
    public async Task A_waiting_call_times_out_only_if_no_earlier_call_completes()
    {
        var timeout = TimeSpan.FromSeconds(10);
        await using var harness = await ClientHarness.StartAsync(configure: options => options.Timeout = timeout);
        var member = harness.FakeMembers[0];
        var mayConnect = new TaskCompletionSource();
        member.BeforeUnaryCallHook = _ => mayConnect.Task;
        member.NextIdHandlingSelector = item =>
            item.RequestNumber == 1 ? NextIdRequestHandling.Apply : NextIdRequestHandling.Drop;
        var calls = StartCalls(harness, 3 * RequestWindow.Capacity);
        harness.Clock.Advance(timeout / 2);
        mayConnect.SetResult();
        await calls[0];

        harness.Clock.Advance(timeout * 0.75);
        Assert.Equal(2 * RequestWindow.Capacity, harness.PendingWriteCount);

        harness.Clock.Advance(timeout / 2);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => calls[^1]);
    }

    [Fact]
    public async Task A_unary_write_waits_for_the_response_quota()
    {
        await using var harness = await ClientHarness.StartAsync();
        var attempts = 0;
        harness.FakeMembers[0].UnaryCallErrorSelector = method =>
            method == "CreateSequence" && ++attempts == 1
                ? FakeCluster.CreateRpcException(OrdoErrorCode.ResponseQuotaExceeded)
                : null;

        await harness.Client.SkipBackoffsAsync(harness.Client.GetSequence("orders").CreateAsync());

        Assert.Equal(2, attempts);
    }

    [Fact]
    public async Task An_idle_client_acknowledges_the_responses_of_calls_and_of_the_stream()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.Client.GetSequence("other").CreateAsync();
        await Task.WhenAll(StartCalls(harness, 5));

        harness.Clock.Advance(ClientHarness.TickInterval);
        harness.Clock.Advance(WriteMachine<object>.AcknowledgmentDelay);

        var acknowledged = harness.Cluster.AcknowledgedNumbersBySessionId;
        await Wait.UntilTrueAsync(() => !acknowledged.IsEmpty);
        Assert.Equal(7UL, acknowledged[1]);
    }

    [Fact]
    public async Task Dispose_closes_sessions_and_idle_leases_without_the_synchronization_context()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.Client.GetSequence("other").CreateAsync();
        await harness.Client.GetSequence("orders").NextAsync();
        var leases = harness.Client.Leases;
        await leases.ReturnAsync(await leases.RentAsync(TimeSpan.FromMinutes(1), CancellationToken.None));

        DisposeInBlockedContext(harness.Client);

        Assert.Equal(0, harness.Cluster.OpenSessionCount);
        Assert.Empty(harness.Cluster.Leases);
    }

    [Fact]
    public async Task Dispose_returns_although_the_member_does_not_answer()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        var settings = ClientHarness.CreateSettings(ClientHarness.CreateClientOptions(member));
        await using var client = new OrdoClient(settings with { CloseSessionTimeout = ClientHarness.TickInterval });
        await client.GetSequence("orders").NextAsync();
        var mayAnswer = new TaskCompletionSource();
        member.BeforeUnaryCallHook = _ => mayAnswer.Task;

        DisposeInBlockedContext(client);

        mayAnswer.SetResult();
        await Wait.UntilTrueAsync(() => member is { Cluster.OpenSessionCount: 0, OpenConnectionCount: 0 });
    }

    private static List<Task<long>> StartCalls(ClientHarness harness, int count)
    {
        var orders = harness.Client.GetSequence("orders");
        return [.. Enumerable.Range(1, count).Select(_ => orders.NextUnmergedAsync())];
    }

    private static void AssertConsecutive(long[] ids) =>
        Assert.Equal(Enumerable.Range(1, ids.Length).Select(id => (long)id), ids);

    private static void DisposeInBlockedContext(OrdoClient client)
    {
        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedContext());
        client.Dispose();
        SynchronizationContext.SetSynchronizationContext(previous);
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) { }
    }
}
