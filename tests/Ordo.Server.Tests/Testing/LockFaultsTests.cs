using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;

namespace Ordo.Testing.Tests;

/// <summary>Tests the faults of locks. The TTL is so long that no lease expires on its own.</summary>
[Kind(TestKind.RealTime)]
public sealed class LockFaultsTests : IAsyncLifetime
{
    private static readonly LockOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    private OrdoTestMember _member = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _member = await OrdoTestMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Expiring_a_lease_affects_only_its_holder()
    {
        await using var first = await AcquireAsync(maxHolders: 2);
        await using var second = await AcquireAsync(maxHolders: 2);
        await _member.Faults.ExpireLeaseAsync(first.LeaseId);

        AssertLost(first);
        Assert.True(second.IsHeld);
        Assert.Equal(second.Token, Assert.Single((await GetAsync()).Holders).Token);
    }

    [Fact]
    public async Task Losing_a_lock_affects_all_holders_and_grants_it_to_the_waiter()
    {
        await using var first = await AcquireAsync(maxHolders: 2);
        await using var second = await AcquireAsync(maxHolders: 2);
        var waiter = AcquireAsync(maxHolders: 2);
        await WaitForWaiterAsync();
        await _member.Faults.LoseLockAsync("job");

        AssertLost(first);
        AssertLost(second);
        var holder = Assert.Single((await GetAsync()).Holders);
        await using var third = await waiter;
        Assert.Equal(holder.Token, third.Token);
    }

    [Fact]
    public async Task Unknown_lease_and_free_lock_are_reported()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => _member.Faults.ExpireLeaseAsync(12345));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _member.Faults.LoseLockAsync("job"));
    }

    [Fact]
    public async Task Losing_a_lock_is_independent_of_other_faults()
    {
        await using var held = await AcquireAsync();
        _member.Faults.DropRequests();
        _member.Faults.LoseLeader();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => AcquireAsync());
        await _member.Faults.LoseLockAsync("job");

        AssertLost(held);
        Assert.Equal(1, _member.Faults.PendingCount);
    }

    [Fact]
    public async Task Holder_and_waiter_survive_a_restart()
    {
        await using var held = await AcquireAsync();
        var waiter = AcquireAsync();
        await WaitForWaiterAsync();
        await _member.RestartAsync();
        Assert.Equal(held.Token, Assert.Single((await GetAsync()).Holders).Token);

        await _member.Faults.LoseLockAsync("job");
        await using var next = await waiter;
        Assert.True(next.Token > held.Token);
    }

    [Fact]
    public async Task Application_with_an_in_memory_member_can_lose_a_lock()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.UseOrdoInMemory();
        using var host = builder.Build();
        await host.StartAsync(TestCancellationToken);
        var client = host.Services.GetRequiredService<IOrdoClient>();
        await using var held = await client.GetLock("job", LongTtl).AcquireAsync(TestCancellationToken);

        await host.Services.GetRequiredService<OrdoFaults>().LoseLockAsync("job");
        AssertLost(held);
        await host.StopAsync(TestCancellationToken);
    }

    [Fact]
    public async Task Unavailable_acquisition_has_no_effect()
    {
        _member.Faults.FailAsUnavailable();
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => AcquireAsync());
        Assert.Empty((await GetAsync()).Holders);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquisition_and_release_recover_from_dropped_messages(bool dropsResponses)
    {
        Action<int> drop = dropsResponses ? _member.Faults.DropResponses : _member.Faults.DropRequests;
        drop(1);
        var held = await AcquireAsync();
        Assert.Equal(held.Token, Assert.Single((await GetAsync()).Holders).Token);

        drop(1);
        await held.DisposeAsync();
        Assert.Empty((await GetAsync()).Holders);
        Assert.Equal(0, _member.Faults.PendingCount);
    }

    [Fact]
    public async Task Paused_acquisition_is_overtaken()
    {
        var pause = _member.Faults.PauseNextCall();
        var paused = AcquireAsync();
        await pause.WhenPaused;
        var first = await AcquireAsync();
        pause.Resume();
        await first.DisposeAsync();

        await using var second = await paused;
        Assert.True(second.Token > first.Token);
    }

    private static void AssertLost(IHeldLock held)
    {
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.False(held.IsHeld);
    }

    private Task<IHeldLock> AcquireAsync(int maxHolders = 1) =>
        _member
            .Client.GetLock("job", LongTtl with { MaxHolders = maxHolders })
            .AcquireAsync(TestCancellationToken)
            .WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);

    private Task<LockInfo> GetAsync() =>
        _member.Client.GetLock("job").GetAsync(cancellationToken: TestCancellationToken);

    private Task WaitForWaiterAsync() =>
        Eventually.TrueAsync("a waiter", async () => (await GetAsync()).WaiterCount == 1);
}
