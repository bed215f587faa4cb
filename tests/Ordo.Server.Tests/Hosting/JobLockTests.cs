using Ordo.Client;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests reservations and long waits. The member and the client have separate clocks.</summary>
public sealed class JobLockTests : IAsyncLifetime
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);
    private static readonly LockOptions Job = new()
    {
        Ttl = TimeSpan.FromHours(1),
        HoldAtLeast = TimeSpan.FromSeconds(5),
    };

    private readonly TestCluster _cluster = new(1);
    private readonly TestClock _clientClock = new();
    private TestApiClient _api = null!;
    private OrdoClient _client = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        // Skipping ahead must not make a flush look hung.
        _cluster.ConfigureOptions = options =>
            options with
            {
                ElectionTimeoutMin = SingleMemberFixture.ElectionTimeoutMin,
                ElectionTimeoutMax = SingleMemberFixture.ElectionTimeoutMax,
            };
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        var options = new OrdoClientOptions
        {
            Endpoints = [_api.BaseAddress.Authority],
            Timeout = CallTimeout,
            ConnectTimeout = CallTimeout,
            StallTimeout = CallTimeout,
        };
        _client = new OrdoClient(ClientSettings.FromOptions(options, _clientClock, Random.Shared));
    }

    public async ValueTask DisposeAsync()
    {
        await _clientClock.SkipUntilAsync(_client.DisposeAsync().AsTask());
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Release_ends_the_token_but_reserves_the_lock_until_the_reservation_is_deleted()
    {
        var job = _client.GetLock("job", Job);
        var held = await job.AcquireAsync(TestToken);
        await held.DisposeAsync();

        Assert.Null(await job.TryAcquireAsync(cancellationToken: TestToken));
        Assert.True(
            await job.GetAsync(cancellationToken: TestToken)
                is { HolderCount: 0, ReservationCount: 1, ReservedUntil: not null }
        );
        await AssertStaleAsync(held.Token);

        var waiter = job.AcquireAsync(TestToken);
        await WaitUntilClientPollsAsync();
        await job.DeleteReservationsAsync(TestToken);
        Assert.True((await waiter).Token > held.Token);
    }

    [Fact]
    public async Task Waiter_gets_the_lock_on_an_idle_cluster_when_the_reservation_ends()
    {
        var start = _cluster.Clock.Elapsed;
        await ReserveAsync("5s");
        var waiter = await _api.JoinQueueAsync("job");

        AssertGranted(await _cluster.Clock.SkipUntilAsync(waiter.Response));

        Assert.True(_cluster.Clock.Elapsed - start >= TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Reservation_outlasts_its_lease_and_can_be_deleted_over_HTTP()
    {
        await AssertStaleAsync(await ReserveAsync("30d"));
        var acquire = $"/v1/locks/job/acquire?leaseId={await _api.GrantLeaseAsync()}";
        AssertError(409, "lock-held", await _api.PostAsync(acquire));
        AssertError(400, "invalid", await _api.PostAsync($"{acquire}&holdAtLeast=31d"));
        Assert.NotNull((await _api.GetLockAsync("job"))["reservedUntil"]);

        AssertNoContent(await _api.DeleteAsync("/v1/locks/job/reservations"));

        AssertGranted(await _api.PostAsync(acquire));
    }

    [Fact]
    public async Task Grant_that_arrives_too_late_for_the_job_is_rejected()
    {
        var wait = TimeSpan.FromSeconds(10);
        var holder = await _api.HoldLockAsync("job");
        var attempt = _client.GetLock("job", Job).TryAcquireAsync(wait, TestToken);
        await WaitUntilClientPollsAsync();

        _clientClock.AdvanceWithoutFiringTimers(wait + Job.HoldAtLeast);
        await _api.DeleteAsync($"/v1/leases/{holder.Lease}");

        var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => attempt);
        Assert.Contains("may have run the job", failure.Message, StringComparison.Ordinal);
        Assert.Empty((await _api.GetLockAsync("job"))["holders"]!.AsArray());
    }

    [Fact]
    public async Task Queued_acquisition_survives_an_outage_that_outlasts_its_lease_and_the_timeout()
    {
        var holder = await _api.HoldLockAsync("job");
        var waiter = _client.GetLock("job", new LockOptions { Ttl = CallTimeout }).AcquireAsync(TestToken);
        await WaitUntilClientPollsAsync();
        var lostLease = Assert
            .Single((await _client.GetLock("job").GetAsync(cancellationToken: TestToken)).Waiters)
            .LeaseId;

        await _cluster.StopMemberAsync(1);
        await _clientClock.AdvanceUntilAsync(
            "ten timeouts have passed",
            () => Task.FromResult(_clientClock.Elapsed > 10 * CallTimeout),
            CallTimeout / 5
        );
        await _cluster.StartMemberAsync(1);

        // The member's clock stands still, so the lease that the client has given up does not expire.
        await _api.DeleteAsync($"/v1/leases/{lostLease}");
        await _api.DeleteAsync($"/v1/leases/{holder.Lease}");
        Assert.True((await _clientClock.SkipUntilAsync(waiter)).Token > holder.Token);
    }

    /// <summary>Acquires the lock and ends the lease. Returns the fencing token.</summary>
    private async Task<long> ReserveAsync(string holdAtLeast)
    {
        var lease = await _api.GrantLeaseAsync();
        var token = AssertGranted(
            await _api.PostAsync($"/v1/locks/job/acquire?leaseId={lease}&holdAtLeast={holdAtLeast}")
        );
        await _api.DeleteAsync($"/v1/leases/{lease}");
        return token;
    }

    private async Task AssertStaleAsync(long token) =>
        AssertError(
            412,
            "stale-fencing-token",
            await _api.PostAsync("/v1/sequences/ids/next", ("Ordo-Fence", $"job={token}"))
        );

    private Task WaitUntilClientPollsAsync() =>
        Eventually.TrueAsync("the client waits for the lock", () =>
            _client.ConnectionManager.CurrentConnection?.Channel.StallDetector?.HasWatches == true
        );
}
