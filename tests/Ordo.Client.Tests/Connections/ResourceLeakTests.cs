using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>Failures do not leak connections, streams, sessions or memory.</summary>
public sealed class ResourceLeakTests
{
    [Fact]
    [Kind(TestKind.Exclusive)] // Other tests would also grow the heap.
    public async Task Repeated_failures_leak_no_streams_sessions_or_memory()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        var orders = harness.Client.GetSequence("orders");
        await RunCallsWithInjectedFailuresAsync(harness, orders, rounds: 20);
        var before = CollectGarbageAndMeasureHeap();
        await RunCallsWithInjectedFailuresAsync(harness, orders, rounds: 50);
        var growthBytes = CollectGarbageAndMeasureHeap() - before;

        await harness.Client.SkipBackoffsAsync(orders.NextAsync());
        await Wait.UntilTrueAsync(() => harness.FakeMembers.Sum(member => member.OpenStreamCount) == 1);
        Assert.Equal(1, harness.Cluster.OpenSessionCount);
        // The measured rounds make 1,000 calls, so a leak of 1 KB per call reaches this limit.
        Assert.True(growthBytes < 1_000_000, $"The heap grew by {growthBytes} bytes.");
    }

    [Fact]
    public async Task Disposed_clients_leak_no_sessions_or_connections()
    {
        await using var harness = await ClientHarness.StartAsync();
        for (var i = 0; i < 20; i++)
        {
            await using var client = ClientHarness.CreateClient(
                ClientHarness.CreateClientOptions(members: harness.FakeMembers[0])
            );
            await client.GetSequence("orders").NextAsync();
        }

        Assert.Equal(0, harness.Cluster.OpenSessionCount);
        await Wait.UntilTrueAsync(() =>
            harness.FakeMembers[0].OpenStreamCount == 0 && harness.FakeMembers[0].OpenConnectionCount == 0
        );
    }

    [Fact]
    public async Task Canceled_reads_and_writes_leak_no_calls_or_connections()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var orders = harness.Client.GetSequence("orders");
        await orders.CreateAsync();
        member.BeforeUnaryCallHook = method =>
            method is "GetSequence" or "ListSequences" ? new TaskCompletionSource().Task : Task.CompletedTask;
        for (var round = 0; round < 50; round++)
        {
            using var cancellationSource = new CancellationTokenSource();
            Task[] calls =
            [
                orders.GetAsync(cancellationToken: cancellationSource.Token),
                orders.DeleteAsync(cancellationSource.Token),
                ListSequencesAsync(harness.Client, cancellationSource.Token),
                orders.CreateAsync(cancellationToken: cancellationSource.Token),
            ];
            await cancellationSource.CancelAsync();
            foreach (var call in calls)
            {
                await call.ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
            }

            Assert.All([calls[0], calls[2]], call => Assert.True(call.IsCanceled));
        }

        await Wait.UntilTrueAsync(() =>
            HasNoStreamsOrPendingRequests(harness.Client)
            && (member.OpenStreamCount, member.ActiveUnaryCallCount, member.OpenConnectionCount) == (0, 0, 1)
        );
        Assert.Equal(1, member.TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Calls_to_a_stopped_cluster_leave_no_pending_requests()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2);
        await Task.WhenAll(harness.FakeMembers.Select(member => member.StopAsync()));
        var orders = harness.Client.GetSequence("orders");
        Task[] calls =
        [
            orders.NextAsync().AsTask(),
            orders.GetAsync(),
            orders.CreateAsync(),
            harness.Client.GetClusterAsync(TestContext.Current.CancellationToken),
        ];
        await harness.Client.WaitForReconnectBackoffAsync();
        foreach (var call in calls)
        {
            await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                harness.Clock.AdvanceUntilAsync(call, ClientHarness.LongTimeout)
            );
        }

        await harness.Client.SkipBackoffsAsync(
            Wait.UntilTrueAsync(() => HasNoStreamsOrPendingRequests(harness.Client))
        );
    }

    [Fact]
    public async Task Cluster_ID_mismatch_leaks_no_requests_or_connections()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        var options = ClientHarness.CreateClientOptions(members: member);
        options.ClusterId = Guid.NewGuid();
        await using var client = ClientHarness.CreateClient(options);
        var orders = client.GetSequence("orders");
        for (var i = 0; i < 20; i++)
        {
            await Assert.ThrowsAsync<OrdoRejectedException>(async () => await orders.NextAsync());
            await Assert.ThrowsAsync<OrdoRejectedException>(() => orders.GetAsync());
        }

        await Wait.UntilTrueAsync(() => HasNoStreamsOrPendingRequests(client) && member.OpenConnectionCount == 0);
        Assert.Equal(1, member.TotalAcceptedConnectionCount);
    }

    private static bool HasNoStreamsOrPendingRequests(OrdoClient client) =>
        client.WriteInvoker.StreamLoopTask.IsCompleted
        && client.WriteInvoker.Locked(machine => machine.PendingCount) == 0;

    private static async Task ListSequencesAsync(OrdoClient client, CancellationToken cancellation)
    {
        await foreach (var sequence in client.ListSequencesAsync(cancellationToken: cancellation))
        {
            Assert.NotNull(sequence);
        }
    }

    private static async Task RunCallsWithInjectedFailuresAsync(ClientHarness harness, ISequence orders, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            var failures = 0;
            foreach (var member in harness.FakeMembers)
            {
                member.NextIdHandlingSelector = item =>
                    item.RequestNumber % 5 == 0 && Interlocked.Increment(ref failures) <= 2
                        ? NextIdRequestHandling.ApplyAndDisconnect
                        : NextIdRequestHandling.Apply;
            }

            using var cancellationSource = new CancellationTokenSource();
            var calls = Enumerable
                .Range(0, 20)
                .Select(i => orders.NextAsync(i % 3 == 0 ? cancellationSource.Token : CancellationToken.None).AsTask())
                .ToList();
            await cancellationSource.CancelAsync();
            await harness
                .Client.SkipBackoffsAsync(Task.WhenAll(calls))
                .ContinueWith(static task => _ = task.Exception, TaskScheduler.Default);
        }
    }

    private static long CollectGarbageAndMeasureHeap()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return GC.GetTotalMemory(forceFullCollection: true);
    }
}
