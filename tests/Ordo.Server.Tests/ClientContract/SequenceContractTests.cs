using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests sequences, argument validation and telemetry. Each test has its own member.</summary>
[Kind(TestKind.RealTime)]
public sealed class SequenceContractTests : IAsyncLifetime
{
    private readonly ClientContractFixture _clients = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _clients.InitializeAsync();

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Sequence_can_be_created_used_updated_listed_and_deleted(Transport transport)
    {
        var client = _clients.GetClient(transport);
        var tickets = client.GetSequence("tickets", mustExist: true);
        Assert.Equal(
            OrdoErrorCode.SequenceNotFound,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                    await tickets.NextAsync(TestCancellationToken)
                )
            ).ErrorCode
        );
        Assert.Null(await tickets.GetAsync(cancellationToken: TestCancellationToken));
        var options = new SequenceOptions
        {
            Start = 100,
            Step = 10,
            KeyRetention = TimeSpan.FromHours(1),
        };
        var created = await tickets.CreateAsync(options, TestCancellationToken);
        var expected = new SequenceInfo
        {
            Name = "tickets",
            Start = 100,
            Step = 10,
            LastId = 90,
            KeyRetention = TimeSpan.FromHours(1),
        };
        AssertSequence(expected with { AlreadyExisted = false }, created);
        var confirmed = await tickets.CreateAsync(options, TestCancellationToken);
        AssertSequence(expected with { AlreadyExisted = true }, confirmed);
        Assert.Equal(
            OrdoErrorCode.ConfigurationMismatch,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    tickets.CreateAsync(cancellationToken: TestCancellationToken)
                )
            ).ErrorCode
        );

        var ids = await tickets.NextRangeAsync(3, "k", TestCancellationToken);
        Assert.Equal([100L, 110, 120], ids);
        Assert.Equal(
            OrdoErrorCode.KeyReused,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                    await tickets.NextRangeAsync(2, "k", TestCancellationToken)
                )
            ).ErrorCode
        );
        Assert.Equal(ids, (await tickets.GetIdempotencyKeyAsync("k", cancellationToken: TestCancellationToken))!.Ids);
        Assert.Null(await tickets.GetIdempotencyKeyAsync("other", cancellationToken: TestCancellationToken));
        AssertSequence(expected with { LastId = 120 }, await tickets.GetAsync(ReadLevel.Local, TestCancellationToken));

        var changed = expected with { LastId = 120, KeyRetention = TimeSpan.FromDays(30) };
        AssertSequence(
            changed,
            await tickets.UpdateAsync(new() { KeyRetention = TimeSpan.FromDays(30) }, TestCancellationToken)
        );
        Assert.Equal(
            OrdoErrorCode.SequenceNotFound,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(() =>
                    client
                        .GetSequence("none")
                        .UpdateAsync(new() { KeyRetention = TimeSpan.FromDays(1) }, TestCancellationToken)
                )
            ).ErrorCode
        );

        await client.GetSequence("a").NextAsync(TestCancellationToken);
        Assert.Equal(["a", "tickets"], await ListSequenceNamesAsync(client));
        Assert.True(await tickets.DeleteAsync(TestCancellationToken));
        Assert.False(await tickets.DeleteAsync(TestCancellationToken));
        Assert.Equal(
            OrdoErrorCode.SequenceDeleted,
            (
                await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
                    await client.GetSequence("tickets").NextAsync(TestCancellationToken)
                )
            ).ErrorCode
        );
        Assert.Equal(["a"], await ListSequenceNamesAsync(client));
        Assert.True(await tickets.PurgeAsync(TestCancellationToken));
        Assert.False(await tickets.PurgeAsync(TestCancellationToken));

        var cluster = await client.GetClusterAsync(TestCancellationToken);
        Assert.Equal((1, 1), (cluster.Leader, cluster.Responder));
        Assert.NotNull(cluster.Id);
        Assert.Single(cluster.Members);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Concurrent_callers_get_consecutive_IDs(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders");
        var ids = await Task.WhenAll(
            Enumerable.Range(0, 3000).Select(_ => Task.Run(() => orders.NextAsync(TestCancellationToken).AsTask()))
        );
        Assert.Equal(Enumerable.Range(1, 3000).Select(id => (long)id), ids.Order());
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Listing_sequences_returns_all_pages(Transport transport)
    {
        var client = _clients.GetClient(transport);
        var names = Enumerable.Range(0, 2001).Select(i => $"s{i:d4}").ToList();
        await Task.WhenAll(names.Select(name => client.GetSequence(name).NextAsync(TestCancellationToken).AsTask()));
        Assert.Equal(names, await ListSequenceNamesAsync(client));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Invalid_arguments_throw_and_have_no_effect(Transport transport)
    {
        var client = _clients.GetClient(transport);
        Assert.Throws<ArgumentException>("name", () => client.GetSequence("no name"));
        var orders = client.GetSequence("orders");
        var token = TestCancellationToken;
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", async () => await orders.NextAsync("", token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("count", async () =>
            await orders.NextRangeAsync(0, token)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("count", async () =>
            await orders.NextRangeAsync(100_001, token)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("start", () =>
            orders.CreateAsync(new() { Start = -1 }, token)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("step", () =>
            orders.CreateAsync(new() { Step = 0 }, token)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("keyRetention", () =>
            orders.CreateAsync(new() { KeyRetention = TimeSpan.Zero }, token)
        );
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", () =>
            orders.GetIdempotencyKeyAsync("two words", cancellationToken: token)
        );
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("readLevel", () => orders.GetAsync((ReadLevel)7, token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("readLevel", () =>
            orders.GetIdempotencyKeyAsync("key", (ReadLevel)7, token)
        );
        Assert.Empty(await ListSequenceNamesAsync(client));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Calls_are_traced_under_the_client_activity_source(Transport transport)
    {
        var activities = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == OrdoClientTelemetry.Name,
            // A span for publishing would add a header to the messages of concurrent tests.
            Sample = (ref span) =>
                span.Name == "ordo.next" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var sequence = _clients.GetClient(transport).GetSequence($"traced-{transport}");
        Assert.Equal(1, await sequence.NextAsync("k", TestCancellationToken));
        await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await sequence.NextRangeAsync(3, "k", TestCancellationToken)
        );

        var own = activities.Where(activity => sequence.Name.Equals(activity.GetTagItem("ordo.sequence"))).ToList();
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], own.Select(activity => activity.Status));
        Assert.Equal([1L, null], own.Select(activity => activity.GetTagItem("ordo.first")));
    }

    /// <summary>The hour of the last use can change during a test, so only its presence is checked.</summary>
    private static void AssertSequence(SequenceInfo expected, SequenceInfo? actual)
    {
        Assert.NotNull(actual?.LastUsedAt);
        Assert.Equal(expected with { LastUsedAt = actual.LastUsedAt }, actual);
    }

    private static async Task<List<string>> ListSequenceNamesAsync(IOrdoClient client)
    {
        var names = new List<string>();
        await foreach (var sequence in client.ListSequencesAsync(cancellationToken: TestCancellationToken))
        {
            names.Add(sequence.Name);
        }

        return names;
    }
}
