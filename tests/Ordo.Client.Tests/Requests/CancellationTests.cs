using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>After a cancellation, the caller can find out whether IDs were issued, and which ones.</summary>
public sealed class CancellationTests
{
    [Fact]
    public async Task Canceling_before_send_throws_a_plain_cancellation()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.FakeMembers[0].StopAsync();
        using var cancellationSource = new CancellationTokenSource();
        var call = harness.Client.GetSequence("orders").NextAsync(cancellationSource.Token).AsTask();
        await cancellationSource.CancelAsync();
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.IsNotType<OrdoCanceledException>(canceled, exactMatch: false);
        Assert.Equal(cancellationSource.Token, canceled.CancellationToken);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            await harness.Client.GetSequence("orders").NextAsync(cancellationSource.Token)
        );
    }

    [Fact]
    public async Task Canceling_after_send_reports_the_IDs_through_the_exception()
    {
        await using var harness = await ClientHarness.StartAsync(configure: options =>
            options.StallTimeout = ClientHarness.ShortStallTimeout
        );
        var received = new TaskCompletionSource();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        harness.FakeMembers[0].OnNextIdRequestReceived = _ => received.TrySetResult();
        using var cancellationSource = new CancellationTokenSource();
        var orders = harness.Client.GetSequence("orders");
        var call = orders.NextRangeAsync(3, cancellationSource.Token).AsTask();
        await received.Task.WaitAsync(Eventually.DefaultTimeout);
        await cancellationSource.CancelAsync();
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException<IdRange>>(() => call);
        Assert.Equal(cancellationSource.Token, canceled.CancellationToken);
        Assert.False(canceled.Outcome.IsCompleted);
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Apply;
        harness.Clock.Advance(ClientHarness.ShortStallTimeout + ClientHarness.TickInterval);
        var outcome = await harness.Client.SkipBackoffsAsync(canceled.Outcome);
        Assert.Equal((1, 3), (outcome.First, outcome.Last));
        Assert.Equal(4, await harness.Client.SkipBackoffsAsync(orders.NextAsync()));
    }

    [Fact]
    public async Task Canceled_request_can_have_an_unknown_outcome()
    {
        await using var harness = await ClientHarness.StartAsync();
        var received = new TaskCompletionSource();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
        harness.FakeMembers[0].OnNextIdRequestReceived = _ => received.TrySetResult();
        using var cancellationSource = new CancellationTokenSource();
        var call = harness.Client.GetSequence("orders").NextAsync(cancellationSource.Token).AsTask();
        await received.Task.WaitAsync(Eventually.DefaultTimeout);
        await cancellationSource.CancelAsync();
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException<long>>(() => call);
        harness.Clock.Advance(ClientHarness.LongTimeout);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => canceled.Outcome);
    }

    [Fact]
    public async Task Every_issued_ID_is_reported_under_random_cancellation()
    {
        var random = new Random(TestSeed.Get());
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        var reportedIds = new List<long>();
        var (canceledAfterSend, canceledBeforeSend) = (0, 0);
        var connectGate = new TaskCompletionSource();
        Array.ForEach([.. harness.FakeMembers], member => member.BeforeUnaryCallHook = _ => connectGate.Task);
        for (var round = 0; round < 40; round++)
        {
            using var cancellationSource = new CancellationTokenSource();
            var allStarted = new TaskCompletionSource();
            if (round == 1)
            {
                // Cancel after all calls have started, when a request has been applied but has no reply yet.
                foreach (var member in harness.FakeMembers)
                {
                    member.OnNextIdRequestReceived = _ =>
                    {
                        allStarted.Task.Wait(Eventually.DefaultTimeout);
                        cancellationSource.Cancel();
                    };
                }
            }

            var calls = Enumerable
                .Range(0, 25)
                .Select(i => orders.NextAsync(i % 2 == 0 ? cancellationSource.Token : CancellationToken.None).AsTask())
                .ToList();
            allStarted.SetResult();
            if (round != 1)
            {
                Thread.SpinWait(random.Next(20_000));
                await cancellationSource.CancelAsync();
            }

            // Let the client connect only now, so that the first round cancels before any request is sent.
            connectGate.TrySetResult();
            foreach (var call in calls)
            {
                try
                {
                    reportedIds.Add(await call);
                }
                catch (OrdoCanceledException<long> canceled)
                {
                    reportedIds.Add(await canceled.Outcome);
                    canceledAfterSend++;
                }
                catch (OperationCanceledException)
                {
                    canceledBeforeSend++; // No ID was issued.
                }
            }

            Array.ForEach([.. harness.FakeMembers], member => member.OnNextIdRequestReceived = _ => { });
        }

        Assert.True(
            canceledAfterSend > 0 && canceledBeforeSend >= 13,
            $"{canceledAfterSend} calls were canceled after being sent, and {canceledBeforeSend} before."
        );
        Assert.Equal(
            Enumerable.Range(1, (int)harness.Cluster.GetIssuedIdCount("orders")).Select(id => (long)id),
            reportedIds.Order()
        );
    }

    [Fact]
    public async Task Waiting_reads_and_writes_can_be_canceled()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.FakeMembers[0].StopAsync();
        using var cancellationSource = new CancellationTokenSource();
        var orders = harness.Client.GetSequence("orders");
        Task[] calls =
        [
            harness.Client.GetClusterAsync(cancellationSource.Token),
            orders.GetAsync(cancellationToken: cancellationSource.Token),
            orders.CreateAsync(cancellationToken: cancellationSource.Token),
            orders.DeleteAsync(cancellationSource.Token),
        ];
        await cancellationSource.CancelAsync();
        foreach (var call in calls)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        }
    }
}
