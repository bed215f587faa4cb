using System.Diagnostics.Metrics;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>
/// Tests the background loop that sends a client's ID requests. The tests check the loop's <c>ExecutionContext</c>, and
/// how failures in the loop affect callers.
/// </summary>
public sealed class RequestLoopTests
{
    private static readonly AsyncLocal<string?> CallerAsyncLocalValue = new();

    [Fact]
    public async Task Exception_in_a_loop_loses_no_result_and_the_loop_starts_again()
    {
        var random = new ThreadSafeRandom(1);
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member), random);
        member.NextIdHandlingSelector = item =>
            item.RequestNumber == 2 ? NextIdRequestHandling.ReplyUnavailable : NextIdRequestHandling.Apply;

        // Both the backoff of the retry and that of the reconnection need a random number.
        random.OnNextDouble = () => throw new InvalidTimeZoneException("A fault of the test.");
        var orders = client.GetSequence("orders");
        var calls = await StartCallsBatchedInOneFrameAsync(member, () =>
            [orders.NextAsync().AsTask(), orders.NextAsync(idempotencyKey: "k").AsTask()]
        );
        Assert.Equal(1, await calls[0]);
        await Assert.ThrowsAsync<InvalidTimeZoneException>(() => client.WriteInvoker.StreamLoopTask);

        random.OnNextDouble = () => { };
        member.NextIdHandlingSelector = _ => NextIdRequestHandling.Apply;
        Assert.Equal(2, await client.SkipBackoffsAsync(calls[1]));
    }

    [Fact]
    public async Task Throwing_listener_of_abandoned_IDs_does_not_affect_callers()
    {
        // The listener sees the metrics of all concurrent tests. It recognizes this test by this unusual count.
        const int AbandonedCount = 7919;
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var thrown = 0;
        using var listener = StartThrowingMeterListener("ordo.client.abandoned_ids", AbandonedCount, () =>
            Interlocked.Increment(ref thrown)
        );
        using var cancellationSource = new CancellationTokenSource();
        // This callback runs after the request is applied and before the reply is sent.
        member.OnNextIdRequestReceived = item =>
        {
            if (item.Next.Count == AbandonedCount)
            {
                cancellationSource.Cancel();
            }
        };
        var orders = harness.Client.GetSequence("orders");
        var calls = await StartCallsBatchedInOneFrameAsync(member, () =>
            [
                AllocateFirstIdAsync(1),
                AllocateFirstIdAsync(AbandonedCount),
                AllocateFirstIdAsync(1),
                orders.NextAsync(idempotencyKey: "k").AsTask(),
            ]
        );
        Assert.Equal(1, await calls[0]);
        var canceled = await Assert.ThrowsAsync<OrdoCanceledException<IdRange>>(() => calls[1]);
        Assert.Equal(new IdRange(2, 7920, 1), await canceled.Outcome);
        Assert.Equal((7921, 7922), (await calls[2], await calls[3]));
        Assert.Equal(7923, await orders.NextAsync());
        Assert.Equal((1, 1), (Volatile.Read(ref thrown), member.TotalAcceptedConnectionCount));

        async Task<long> AllocateFirstIdAsync(int count) =>
            (await orders.NextRangeAsync(count, count == 1 ? CancellationToken.None : cancellationSource.Token)).First;
    }

    [Fact]
    public async Task Throwing_listener_of_retries_does_not_stop_the_send_loop()
    {
        // The listener recognizes this test by this count. No other test retries 337 requests at once.
        const int RetriedCount = 337;
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var thrown = 0;
        using var listener = StartThrowingMeterListener("ordo.client.retries", RetriedCount, () =>
            Interlocked.Increment(ref thrown)
        );
        var receivedCount = 0;
        member.NextIdHandlingSelector = _ =>
            Volatile.Read(ref receivedCount) < RetriedCount ? NextIdRequestHandling.Drop : NextIdRequestHandling.Apply;
        member.OnNextIdRequestReceived = _ =>
        {
            if (Interlocked.Increment(ref receivedCount) == RetriedCount)
            {
                member.AbortConnections();
            }
        };
        var orders = harness.Client.GetSequence("orders");
        var calls = await StartCallsBatchedInOneFrameAsync(member, () =>
            [.. Enumerable.Range(0, RetriedCount).Select(_ => orders.NextUnmergedAsync())]
        );
        Assert.Equal(
            Enumerable.Range(1, RetriedCount).Select(id => (long)id),
            (await harness.Client.SkipBackoffsAsync(Task.WhenAll(calls))).Order()
        );
        Assert.Equal(RetriedCount + 1, await orders.NextAsync());
        Assert.Equal(1, Volatile.Read(ref thrown));
    }

    [Fact]
    public async Task Background_loop_does_not_capture_the_execution_context()
    {
        var random = new ThreadSafeRandom(1);
        var observedContexts = new System.Collections.Concurrent.ConcurrentBag<string?>();
        random.OnNextDouble = () => observedContexts.Add(CallerAsyncLocalValue.Value);
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member), random);
        var rejections = 0;
        member.NextIdHandlingSelector = _ =>
            Interlocked.Increment(ref rejections) <= 2
                ? NextIdRequestHandling.ReplyUnavailable
                : NextIdRequestHandling.Apply;
        CallerAsyncLocalValue.Value = "the first caller";
        var call = client.GetSequence("orders").NextAsync();
        CallerAsyncLocalValue.Value = null;
        Assert.Equal(1, await client.SkipBackoffsAsync(call));
        Assert.NotEmpty(observedContexts);
        Assert.All(observedContexts, Assert.Null);
    }

    [Fact]
    public async Task Calls_succeed_with_suppressed_execution_context_flow()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        var suppressed = ExecutionContext.SuppressFlow();
        var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
        var call = client.GetSequence("orders").NextAsync();
        suppressed.Undo();
        Assert.Equal(1, await call);
        await client.DisposeAsync();
    }

    [Fact]
    public async Task Callers_with_suppressed_flow_do_not_see_the_values_of_each_other()
    {
        await using var harness = await ClientHarness.StartAsync();
        var mayConnect = new TaskCompletionSource();
        harness.FakeMembers[0].BeforeUnaryCallHook = _ => mayConnect.Task;
        var seen = Enumerable
            .Range(0, 100)
            .Select(_ => new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously))
            .ToList();
        foreach (var value in seen)
        {
            // This continuation has no context of its own, like that of an async method whose flow is suppressed.
            var call = harness.Client.ExecuteAsync(
                new NextRequest { Name = "orders" },
                static _ => 0,
                declaration: null,
                CancellationToken.None
            );
#pragma warning disable xUnit1030 // The continuation must run on the thread that resumes it.
            call.ConfigureAwait(false)
#pragma warning restore xUnit1030
                .GetAwaiter()
                .UnsafeOnCompleted(() =>
                {
                    value.SetResult(CallerAsyncLocalValue.Value);
                    CallerAsyncLocalValue.Value = "another caller";
                });
        }

        mayConnect.SetResult();

        Assert.All(await Task.WhenAll(seen.Select(value => value.Task)), Assert.Null);
    }

    [Fact]
    public async Task Concurrent_calls_survive_repeated_disconnects()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        var failures = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.OnUnaryCallReceived = method =>
            {
                if (
                    method is "CreateSession" or "GetSequence"
                    && Interlocked.Increment(ref failures) is < 60 and var callNumber
                    && callNumber % 3 == 0
                )
                {
                    member.AbortConnections();
                }
            };
        }

        var calls = Enumerable.Range(0, 3000).Select(_ => orders.NextAsync().AsTask()).ToList();
        var reads = Enumerable.Range(0, 50).Select(_ => orders.GetAsync()).ToList();
        Assert.Equal(
            Enumerable.Range(1, 3000).Select(id => (long)id),
            (await harness.Client.SkipBackoffsAsync(Task.WhenAll(calls))).Order()
        );
        await harness.Client.SkipBackoffsAsync(Task.WhenAll(reads));
    }

    [Fact]
    public async Task Callers_that_block_after_they_resume_do_not_hold_up_the_others()
    {
        await using var harness = await ClientHarness.StartAsync();
        var mayConnect = new TaskCompletionSource();
        harness.FakeMembers[0].BeforeUnaryCallHook = _ => mayConnect.Task;
        var orders = harness.Client.GetSequence("orders");
        using var mayContinue = new ManualResetEventSlim();
        var calls = Enumerable.Range(0, 10).Select(index => CallTwiceAsync(blocks: index is 0 or 9)).ToList();
        mayConnect.SetResult();

        try
        {
            await Task.WhenAll(calls[1..9]).WaitAsync(Eventually.DefaultTimeout);
        }
        finally
        {
            mayContinue.Set();
        }

        Assert.Equal(Enumerable.Range(11, 10).Select(id => (long)id), (await Task.WhenAll(calls)).Order());

        async Task<long> CallTwiceAsync(bool blocks)
        {
#pragma warning disable xUnit1030 // The caller must run on the thread that resumes it.
            await orders.NextAsync().ConfigureAwait(false);
#pragma warning restore xUnit1030
            if (blocks)
            {
                mayContinue.Wait();
            }

            return await orders.NextAsync();
        }
    }

    [Fact]
    public async Task Premature_GetResult_throws_without_losing_the_result()
    {
        await using var harness = await ClientHarness.StartAsync();
        var received = new TaskCompletionSource();
        harness.FakeMembers[0].OnNextIdRequestReceived = _ => received.TrySetResult();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.ApplyWithoutReply;
        var orders = harness.Client.GetSequence("orders");

        // Start the write directly, because this test needs the caller's own ValueTask. NextAsync would wrap it in
        // an ordinary task whenever a concurrent test has a telemetry listener attached.
        var early = harness.Client.ExecuteAsync(
            new NextRequest { Name = "orders" },
            static share => share.FirstId,
            declaration: null,
            CancellationToken.None
        );
        await received.Task;
        Assert.Throws<InvalidOperationException>(() => early.GetAwaiter().GetResult());
        var other = orders.NextAsync().AsTask();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Apply;
        harness.FakeMembers[0].AbortConnections();
        Assert.Equal(1, await harness.Client.SkipBackoffsAsync(early));
        Assert.Equal(2, await harness.Client.SkipBackoffsAsync(other));
    }

    /// <summary>
    /// Starts calls before the client can connect, so that the client sends them all in one gRPC message.
    /// </summary>
    private static async Task<Task<long>[]> StartCallsBatchedInOneFrameAsync(
        FakeMember member,
        Func<Task<long>[]> startCalls
    )
    {
        var connectGate = new TaskCompletionSource();
        member.BeforeUnaryCallHook = _ => connectGate.Task;
        var calls = startCalls();
        connectGate.SetResult();
        await Wait.UntilTrueAsync(() => member.RequestCountsPerReceivedFrame.Count > 0);
        Assert.Equal(calls.Length, member.RequestCountsPerReceivedFrame[0]);
        return calls;
    }

    /// <summary>Starts a listener that throws when the counter is incremented by exactly the given count.</summary>
    private static MeterListener StartThrowingMeterListener(string counter, long count, Action onThrow)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == OrdoClientTelemetry.Name && instrument.Name == counter)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>(
            (_, measurement, _, _) =>
            {
                if (measurement == count)
                {
                    onThrow();
                    throw new InvalidTimeZoneException("A listener of the test.");
                }
            }
        );
        listener.Start();
        return listener;
    }
}
