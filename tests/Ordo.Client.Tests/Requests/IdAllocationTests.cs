using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>Tests basic ID allocation, batching and argument validation.</summary>
public sealed class IdAllocationTests
{
    [Fact]
    public async Task Concurrent_calls_are_batched_and_get_unique_IDs()
    {
        await using var harness = await ClientHarness.StartAsync(members: 3);
        var orders = harness.Client.GetSequence("orders");

        // The calls queue up while the client connects, so the client can send them in batches.
        var mayConnect = new TaskCompletionSource();
        foreach (var member in harness.FakeMembers)
        {
            member.BeforeUnaryCallHook = _ => mayConnect.Task;
        }

        var calls = Enumerable.Range(0, 500).Select(_ => orders.NextAsync().AsTask()).ToList();
        mayConnect.SetResult();
        var ids = await Task.WhenAll(calls);
        Assert.Equal(Enumerable.Range(1, 500).Select(id => (long)id), ids.Order());
        Assert.Equal(1, harness.FakeMembers.Sum(member => member.TotalAcceptedConnectionCount));
        Assert.True(harness.FakeMembers.Sum(member => member.RequestCountsPerReceivedFrame.Count) < 500);
    }

    [Fact]
    public async Task Disposal_during_a_unary_write_still_closes_the_session()
    {
        await using var harness = await ClientHarness.StartAsync();
        var received = new TaskCompletionSource();
        harness.FakeMembers[0].BeforeUnaryCallHook = method =>
            method == "CreateSequence" && received.TrySetResult()
                ? new TaskCompletionSource().Task
                : Task.CompletedTask;
        var call = harness.Client.GetSequence("orders").CreateAsync();
        await received.Task;

        await harness.Client.DisposeAsync();

        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => call);
        Assert.Equal(0, harness.Cluster.OpenSessionCount);
    }

    [Fact]
    public async Task Disposal_closes_the_session_and_fails_pending_calls()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");
        await orders.NextAsync();
        await orders.CreateAsync(new() { Start = 5 });
        Assert.Equal(1, harness.Cluster.OpenSessionCount);
        var received = new TaskCompletionSource();
        harness.FakeMembers[0].NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
        harness.FakeMembers[0].OnNextIdRequestReceived = _ => received.TrySetResult();
        var call = orders.NextAsync().AsTask();
        await received.Task;
        await harness.Client.DisposeAsync();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => call);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await orders.NextAsync());
        Assert.Equal(0, harness.Cluster.OpenSessionCount);
        await Wait.UntilTrueAsync(() => harness.FakeMembers[0] is { OpenStreamCount: 0, OpenConnectionCount: 0 });
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    [InlineData("ä")]
    public async Task Rejects_an_invalid_name_or_idempotency_key_before_sending(string text)
    {
        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = ["127.0.0.1:1"] });
        Assert.Throws<ArgumentException>(() => client.GetSequence(text));
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await client.GetSequence("orders").NextAsync(idempotencyKey: text)
        );
    }

    [Fact]
    public async Task Rejection_is_not_caught_as_unavailable()
    {
        await using var harness = await ClientHarness.StartAsync();
        await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
        {
            try
            {
                await harness.Client.GetSequence("none", mustExist: true).NextAsync();
            }
            catch (OrdoUnavailableException)
            {
                Assert.Fail("A retry loop would retry this permanent error.");
            }
        });
    }
}
