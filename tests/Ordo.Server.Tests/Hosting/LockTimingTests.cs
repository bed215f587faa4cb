using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Tests.ClientContract;
using Ordo.Server.Tests.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests the timeouts of locks, with a client and a member that share one clock.</summary>
[Tier(TestTier.Integration)]
public sealed class LockTimingTests : IAsyncLifetime
{
    private static readonly LockOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    private readonly TestCluster _cluster = new(1);

    public static TheoryData<Transport, bool> Clients { get; } =
    [(Transport.Network, true), (Transport.Network, false), (Transport.InProcess, true)];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _cluster.StartMemberAsync(1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task TryAcquire_waits_for_the_whole_time_and_then_leaves_the_queue(
        Transport transport,
        bool useSessions
    )
    {
        await using var client = CreateClient(transport, useSessions);
        var job = client.GetLock("job", LongTtl);
        var wait = TimeSpan.FromSeconds(2);
        await using var held = await job.TryAcquireAsync(wait, Cancellation);
        Assert.NotNull(held);

        var attempt = job.TryAcquireAsync(wait, Cancellation);
        await _cluster.CreateApiClient(1).WaitForWaitersAsync("job", 1);
        await AdvanceAsync(client, wait - TestClockExtensions.LongStep);
        Assert.False(attempt.IsCompleted);

        Assert.Null(await _cluster.Clock.RunUntilAsync(attempt));
        Assert.Equal(0, (await job.GetAsync(cancellationToken: Cancellation)).WaiterCount);
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Lock_outlives_a_longer_lease_that_nobody_renews(Transport transport, bool useSessions)
    {
        await using var client = CreateClient(transport, useSessions);
        var job = client.GetLock("job", new LockOptions { Ttl = TimeSpan.FromSeconds(10) });
        await using var held = await job.AcquireAsync(Cancellation);
        var api = _cluster.CreateApiClient(1);
        var abandoned = (await api.RequestLeaseAsync(12)).BodyJson["id"];
        LockRequests.AssertGranted(await api.PostAsync($"/v1/locks/abandoned/acquire?leaseId={abandoned}"));

        // The client renews its lease four times per TTL.
        for (var renewal = 0; renewal < 6; renewal++)
        {
            var previous = await GetRenewalPositionAsync();
            await AdvanceAsync(client, TimeSpan.FromSeconds(2.5));
            await Eventually.TrueAsync("a renewal", async () => await GetRenewalPositionAsync() > previous);
        }

        Assert.Empty((await api.GetLockAsync("abandoned"))["holders"]!.AsArray());
        Assert.Equal(held.Token, Assert.Single((await job.GetAsync(cancellationToken: Cancellation)).Holders).Token);
        Assert.True(held.IsHeld);

        async Task<ulong> GetRenewalPositionAsync()
        {
            var lease = await _cluster
                .GetHost(1)
                .ReadAsync(state => state.Leases.Find((ulong)held.LeaseId), local: true, Eventually.DefaultTimeout);
            return Assert.NotNull(lease.Value).RenewalPosition;
        }
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Holder_of_a_revoked_lease_loses_the_lock_before_a_rival_gets_it(
        Transport transport,
        bool useSessions
    )
    {
        await using var client = CreateClient(transport, useSessions);
        await using var held = await client.GetLock("job").AcquireAsync(Cancellation);
        var rival = await _cluster.CreateApiClient(1).JoinQueueAsync("job");
        await client.Admin.RevokeLeaseAsync(held.LeaseId, Cancellation);

        LockRequests.AssertGranted(await _cluster.Clock.SkipUntilAsync(rival.Response));

        Assert.False(held.IsHeld);
        await Eventually.TrueAsync("the holder is notified", () => held.Lost.IsCancellationRequested);
    }

    /// <summary>A member allows 1,000 concurrent calls on a connection, and one poll lasts 5 seconds.</summary>
    [Theory]
    [Part(TestPart.Variants)]
    [MemberData(nameof(Clients))]
    public async Task More_waiters_than_concurrent_calls_are_all_served_after_their_first_polls_have_ended(
        Transport transport,
        bool useSessions
    )
    {
        const int WaiterCount = 1100;
        await using var client = CreateClient(transport, useSessions);
        var job = client.GetLock("job", LongTtl);
        var held = await job.AcquireAsync(Cancellation);
        var waiters = Enumerable.Range(0, WaiterCount).Select(_ => AcquireAndReleaseAsync()).ToList();
        await _cluster.CreateApiClient(1).WaitForWaitersAsync("job", WaiterCount);
        await AdvanceAsync(client, TimeSpan.FromSeconds(6));

        await held.DisposeAsync();

        Assert.Distinct(await _cluster.Clock.RunUntilAsync(Task.WhenAll(waiters)));
        Assert.True(await job.GetAsync(cancellationToken: Cancellation) is { HolderCount: 0, WaiterCount: 0 });

        async Task<long> AcquireAndReleaseAsync()
        {
            await using var acquired = await job.AcquireAsync(Cancellation);
            return acquired.Token;
        }
    }

    /// <summary>Makes a call after each step, so that the clock cannot outrun the client or the member.</summary>
    private async Task AdvanceAsync(OrdoClient client, TimeSpan duration)
    {
        var end = _cluster.Clock.Elapsed + duration;
        while (_cluster.Clock.Elapsed < end)
        {
            _cluster.Clock.Advance(TestClockExtensions.LongStep);
            await client.GetLock("job").GetAsync(cancellationToken: Cancellation);
            await Eventually.TrueAsync("no command is pending", () => _cluster.CountPendingCommands(1) == 0);
        }
    }

    private OrdoClient CreateClient(Transport transport, bool useSessions)
    {
        if (transport == Transport.Network)
        {
            return _cluster.CreateClient(1, useSessions: useSessions);
        }

        var inProcess = new InProcessTransport();
        inProcess.Attach(_cluster.GetHost(1), Eventually.DefaultTimeout);
        var settings = InProcessTransport.CreateClientSettings(Eventually.DefaultTimeout, _cluster.Clock);
        return new OrdoClient(settings, inProcess);
    }
}
