using Ordo.Client;
using Ordo.Client.Connections;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Freezes a client's connection under every kind of call. The next connection works.</summary>
public sealed class FailoverTests : IAsyncLifetime
{
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CheckInterval = StallTimeout / StallDetector.ChecksPerStallTimeout;
    private static readonly TimeSpan BackoffStep = TimeSpan.FromMilliseconds(1);
    private static readonly LockOptions LongLease = new() { Ttl = TimeSpan.FromMinutes(5) };

    private static readonly Dictionary<string, Func<OrdoClient, Task>> Requests = new()
    {
        ["read"] = client => client.GetSequence("ids").GetAsync(),
        ["session stream"] = client => client.GetSequence("ids").NextAsync().AsTask(),
        ["session write"] = client => client.GetSequence("new").CreateAsync(),
        ["sessionless write with a key"] = client => client.GetSequence("ids").NextAsync("key").AsTask(),
        ["sessionless write"] = client =>
            Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => client.GetSequence("ids").NextAsync().AsTask()),
        ["backup"] = client => client.Admin.BackupAsync(Stream.Null),
        ["register listing"] = client => client.GetSequence("invoices").ListEntryPagesAsync().ToListAsync().AsTask(),
    };

    private static readonly Dictionary<string, Func<OrdoClient, Task>> Watches = new()
    {
        ["subscription"] = client => client.GetTopic("news").WatchAsync(new TopicCursor(2)).FirstAsync().AsTask(),
        ["subscription with a backlog"] = async client =>
            Assert.Equal(2, (await client.GetTopic("news").WatchAsync().ElementAtAsync(1)).Offset),
        ["consumer"] = client => client.GetTopic("empty").GetConsumer("billing").FailAtMessageAsync(1),
        ["page"] = client => client.GetTopic("empty").ReadAsync(wait: TimeSpan.FromMinutes(5)),
        ["lock"] = client => client.GetLock("job", LongLease).AcquireAsync(),
        ["lock observer"] = client => client.GetLock("job").WatchAsync().ElementAtAsync(1).AsTask(),
        ["tree watch"] = client =>
            client.GetNode("/node").WatchAsync().FirstAsync(set => set.Changes.Count > 0).AsTask(),
    };

    private readonly TestCluster _cluster = new(1);
    private readonly TestClock _clientClock = new();

    public static TheoryData<string> Kinds => [.. Requests.Keys, .. Watches.Keys];

    public async ValueTask InitializeAsync() => await _cluster.StartMemberAsync(1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [Tier(TestTier.Integration)]
    [MemberData(nameof(Kinds))]
    public async Task Call_leaves_a_frozen_member_within_the_stall_timeout(string kind)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var other = _cluster.CreateClient(1);
        await other
            .GetSequence("invoices")
            .CreateAsync(
                new SequenceOptions { Format = "{yyyy}-{id}", Period = NumberPeriod.Year },
                cancellationToken: cancellation
            );
        await other.GetTopic("empty").CreateAsync(cancellationToken: cancellation);
        await other.GetTopic("news").PublishAsync("first", cancellationToken: cancellation);
        var held = await other.GetLock("job", LongLease).AcquireAsync(cancellationToken: cancellation);
        await using var proxy = new ResponseDroppingProxy(_cluster.MemberConfigEntries[0].ApiPort);
        await using var client = CreateClient(proxy, !kind.StartsWith("sessionless", StringComparison.Ordinal));
        await client.GetSequence("ids").CreateAsync(cancellationToken: cancellation);
        await client.GetSequence("ids").NextAsync(cancellationToken: cancellation);
        var connection = client.ConnectionManager.CurrentConnection!;
        var call = Watches.GetValueOrDefault(kind)?.Invoke(client);
        await Eventually.TrueAsync("the watch waits", () =>
            call is null || connection.Channel.StallDetector!.HasWatches
        );

        proxy.FreezeOpenConnections();
        call ??= Requests[kind](client);
        await other.GetTopic("news").PublishAsync("second", cancellationToken: cancellation);
        await other.GetTopic("empty").PublishAsync("first", cancellationToken: cancellation);
        await other.GetNode("/node").CreateAsync(cancellationToken: cancellation);
        await held.DisposeAsync();
        if (kind == "sessionless write")
        {
            await Eventually.TrueAsync("the write arrives", async () =>
                (await other.GetSequence("ids").GetAsync())!.LastId == 2
            );
        }

        var silence = AdvanceUntilClientLeaves(client, connection);

        Assert.InRange(silence, TimeSpan.Zero, StallTimeout);
        await _clientClock.AdvanceUntilAsync(call, BackoffStep);
    }

    [Fact]
    public async Task Silence_is_not_a_stall_while_a_large_write_is_pending_that_cannot_be_retried()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var other = _cluster.CreateClient(1);
        await using var proxy = new ResponseDroppingProxy(_cluster.MemberConfigEntries[0].ApiPort);
        await using var client = CreateClient(proxy, useSessions: false);
        await other.GetSequence("ids").NextAsync(cancellationToken: cancellation);
        await client.GetSequence("ids").NextAsync(cancellationToken: cancellation);
        var connection = client.ConnectionManager.CurrentConnection!;

        proxy.FreezeOpenConnections();
        var upload = client.GetNode("/large").CreateAsync(new byte[100_000], cancellationToken: cancellation);
        await Eventually.TrueAsync("the write arrives", async () =>
            await other.GetNode("/large").GetAsync() is not null
        );
        AdvanceUntilClientLeaves(client, connection);
        Assert.Same(connection, client.ConnectionManager.CurrentConnection);

        _clientClock.Advance(client.Settings.CallTimeout);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => upload);
        Assert.NotSame(connection, client.ConnectionManager.CurrentConnection);
    }

    /// <summary>Returns the time since the last data, which may have been under way at the freeze.</summary>
    private TimeSpan AdvanceUntilClientLeaves(OrdoClient client, MemberConnection connection)
    {
        var silence = TimeSpan.Zero;
        var readCount = connection.Channel.ReadCount;
        while (client.ConnectionManager.CurrentConnection == connection && silence <= StallTimeout)
        {
            _clientClock.Advance(CheckInterval);
            var previousCount = readCount;
            readCount = connection.Channel.ReadCount;
            silence = readCount == previousCount ? silence + CheckInterval : TimeSpan.Zero;
        }

        return silence;
    }

    private OrdoClient CreateClient(ResponseDroppingProxy proxy, bool useSessions)
    {
        var options = new OrdoClientOptions
        {
            Endpoints = [proxy.ListenAddress],
            UseSessions = useSessions,
            Timeout = TimeSpan.FromMinutes(10),
            ConnectTimeout = TimeSpan.FromMinutes(1),
            StallTimeout = StallTimeout,
        };
        return new OrdoClient(ClientSettings.FromOptions(options, _clientClock, Random.Shared));
    }
}
