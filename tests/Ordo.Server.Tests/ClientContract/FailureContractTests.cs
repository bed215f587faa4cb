using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>
/// Tests how clients handle cancellation, disposal, outages and restarts. Each test has its own member.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class FailureContractTests : IAsyncLifetime
{
    private readonly ClientContractFixture _clients = new();
    private readonly TaskCompletionSource _unblockMember = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _clients.InitializeAsync();

    public ValueTask DisposeAsync()
    {
        _unblockMember.TrySetResult();
        return _clients.DisposeAsync();
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Call_that_is_canceled_in_advance_has_no_effect(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders");
        var canceled = new CancellationToken(canceled: true);
        await Assert.ThrowsAsync<OperationCanceledException>(async () => await orders.NextAsync(canceled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => orders.CreateAsync(cancellationToken: canceled));
        Assert.Null(await orders.GetAsync(cancellationToken: TestCancellationToken));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Disposal_makes_the_outcome_of_a_request_in_flight_unknown(Transport transport)
    {
        var client = _clients.GetClient(transport);
        var canceled = await CancelInFlightAsync(client);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => canceled.Outcome);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Disposal_ends_readers_and_later_calls(Transport transport)
    {
        var client = _clients.GetClient(transport);
        await client.GetTopic("news").PublishAsync("one", cancellationToken: TestCancellationToken);
        await using var messages = client
            .GetTopic("news")
            .WatchAsync(cancellationToken: TestCancellationToken)
            .GetAsyncEnumerator(TestCancellationToken);
        Assert.True(await messages.MoveNextAsync());
        var waiting = messages.MoveNextAsync().AsTask();

        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        var orders = client.GetSequence("orders");
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await orders.NextAsync(TestCancellationToken));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => orders.DeleteAsync(TestCancellationToken));
        var unaffected = _clients.GetOtherClient(transport).GetSequence("orders");
        Assert.Null(await unaffected.GetAsync(cancellationToken: TestCancellationToken));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Calls_are_unavailable_after_the_member_has_stopped(Transport transport)
    {
        // The network client cannot know that the member has stopped permanently, so it retries until its timeout.
        var clock = new TestClock();
        await using var impatient = _clients.CreateNetworkClient(TimeSpan.FromSeconds(1), clock: clock);
        var client = transport == Transport.Network ? impatient : _clients.GetClient(transport);
        var orders = client.GetSequence("orders");
        await _clients.StopMemberAsync();

        await clock.SkipUntilAsync(
            Assert.ThrowsAsync<OrdoUnavailableException>(async () => await orders.NextAsync(TestCancellationToken))
        );
        await clock.SkipUntilAsync(
            Assert.ThrowsAsync<OrdoUnavailableException>(() => orders.DeleteAsync(TestCancellationToken))
        );
        await clock.SkipUntilAsync(
            Assert.ThrowsAsync<OrdoUnavailableException>(() => orders.GetAsync(ReadLevel.Local, TestCancellationToken))
        );
        await clock.SkipUntilAsync(
            Assert.ThrowsAsync<OrdoUnavailableException>(() => client.GetClusterAsync(TestCancellationToken))
        );
    }

    [Fact]
    public async Task Watches_of_locks_and_nodes_end_when_the_embedded_member_stops()
    {
        var client = _clients.GetClient(Transport.InProcess);
        var lockWatch = client.GetLock("job").WatchAsync(TestCancellationToken);
        var nodeWatch = client.GetNode("/flag").WatchAsync(cancellationToken: TestCancellationToken);
        Task[] watches =
        [
            lockWatch.LastAsync(TestCancellationToken).AsTask(),
            nodeWatch.LastAsync(TestCancellationToken).AsTask(),
        ];

        await _clients.StopMemberAsync();

        foreach (var watch in watches)
        {
            await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
                watch.WaitAsync(Eventually.DefaultTimeout, TestCancellationToken)
            );
        }
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task IDs_and_idempotency_keys_survive_a_restart(Transport transport)
    {
        var before = _clients.GetClient(transport).GetSequence("orders");
        await before.CreateAsync(new() { Start = 10 }, TestCancellationToken);
        var keyed = await before.NextRangeAsync(2, "k", TestCancellationToken);

        await _clients.RestartMemberAsync();
        var after = _clients.GetClient(transport).GetSequence("orders");
        var retried = await after.NextRangeAsync(2, "k", TestCancellationToken);
        Assert.Equal((keyed, true, keyed.KeyRetentionEndsAt), (retried, retried.Replayed, retried.KeyRetentionEndsAt));
        Assert.Equal(12, await after.NextAsync(TestCancellationToken));
        Assert.True(await after.DeleteAsync(TestCancellationToken));
    }

    /// <summary>
    /// Gets ID 1 and then blocks the member's event loop. Sends a second request and cancels it before the member can
    /// respond.
    /// </summary>
    private async Task<OrdoCanceledException<long>> CancelInFlightAsync(IOrdoClient client)
    {
        var sequence = client.GetSequence("orders");
        Assert.Equal(1, await sequence.NextAsync(TestCancellationToken));
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = _clients.Member.ReadAsync(
            _ =>
            {
                blocked.SetResult();
                return _unblockMember.Task.Wait(Eventually.DefaultTimeout);
            },
            local: true,
            Eventually.DefaultTimeout
        );
        await blocked.Task;

        using var cancellation = new CancellationTokenSource();
        var call = sequence.NextAsync(cancellation.Token).AsTask();
        await Eventually.TrueAsync("the request is sent", () =>
            ((OrdoClient)client).WriteInvoker.Locked(machine => machine.HasSessionAttemptsInFlight)
        );
        await cancellation.CancelAsync();
        return await Assert.ThrowsAsync<OrdoCanceledException<long>>(() => call);
    }
}
