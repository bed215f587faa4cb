using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests locks. The nested classes run every test with one kind of client each.</summary>
[Kind(TestKind.RealTime)]
public abstract class LockContractTests(IOrdoClient rivalClient, OrdoClient client)
    : IClassFixture<ClientContractFixture>,
        IAsyncLifetime
{
    private static readonly LockOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    private readonly string _name = $"lock-{Guid.NewGuid()}";

    protected virtual bool UsesSessions => true;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private ILock Lock => client.GetLock(_name, LongTtl);

    /// <summary>The same lock, as another process sees it.</summary>
    private ILock RivalLock => rivalClient.GetLock(_name, LongTtl);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Contending_callers_hold_the_lock_one_at_a_time_with_rising_tokens()
    {
        var holderCount = 0;
        var lastToken = 0L;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(caller => ContendAsync(caller % 2 == 0 ? Lock : RivalLock)));
        Assert.Equal((0, 0), await CountAsync());

        async Task ContendAsync(ILock contended)
        {
            for (var round = 0; round < 5; round++)
            {
                await using var held = await AcquireAsync(contended);
                Assert.Equal(1, Interlocked.Increment(ref holderCount));
                Assert.True(held.Token > lastToken);
                lastToken = held.Token;
                Assert.Equal(
                    held.Token,
                    Assert.Single((await contended.GetAsync(cancellationToken: TestCancellationToken)).Holders).Token
                );
                Interlocked.Decrement(ref holderCount);
            }
        }
    }

    [Fact]
    public async Task Waiters_are_served_in_order()
    {
        var held = await AcquireAsync(Lock);
        var waiters = new List<Task<long>>();
        for (var count = 1; count <= 6; count++)
        {
            waiters.Add(AcquireAndReleaseAsync(count % 2 == 0 ? Lock : RivalLock));
            await WaitForWaitersAsync(count);
        }

        await held.DisposeAsync();
        var tokens = await Task.WhenAll(waiters);
        Assert.Equal(tokens.Order(), tokens);
    }

    [Fact]
    public async Task Semaphore_admits_as_many_holders_as_its_limit()
    {
        var semaphore = client.GetLock(_name, LongTtl with { MaxHolders = 2 });
        var first = await AcquireAsync(semaphore);
        await using var second = await AcquireAsync(semaphore);
        var waiter = AcquireAsync(semaphore);
        await WaitForWaitersAsync(1);
        var mismatch = await Assert.ThrowsAsync<OrdoRejectedException>(() => AcquireAsync(Lock));
        Assert.Equal(OrdoErrorCode.ConfigurationMismatch, mismatch.ErrorCode);

        await first.DisposeAsync();
        await using var third = await waiter;
        var info = await semaphore.GetAsync(cancellationToken: TestCancellationToken);
        Assert.Equal([second.Token, third.Token], info.Holders.Select(holder => holder.Token));
    }

    [Fact]
    public async Task TryAcquire_gets_a_free_lock_and_gives_up_on_a_held_one()
    {
        await using var held = await Lock.TryAcquireAsync(TimeSpan.Zero, TestCancellationToken);
        Assert.NotNull(held);

        Assert.Null(await Lock.TryAcquireAsync(TimeSpan.Zero, TestCancellationToken));
        Assert.Equal((1, 0), await CountAsync());
    }

    [Fact]
    public async Task TryAcquire_gets_a_lock_that_is_released_during_the_wait()
    {
        var rival = await AcquireAsync(RivalLock);
        var waiter = Lock.TryAcquireAsync(Eventually.DefaultTimeout, TestCancellationToken);
        await WaitForWaitersAsync(1);
        await rival.DisposeAsync();

        await using var held = await waiter;
        Assert.NotNull(held);
    }

    [Fact]
    public async Task Canceled_waiter_leaves_neither_a_claim_nor_a_lease()
    {
        await using var rival = await AcquireAsync(RivalLock);
        using var cancellation = new CancellationTokenSource();
        var waiter = Lock.AcquireAsync(cancellation.Token);
        await WaitForWaitersAsync(1);
        var leaseId = (await Lock.GetAsync(cancellationToken: TestCancellationToken)).Waiters[0].LeaseId;

        await cancellation.CancelAsync();
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiter);
        Assert.Equal(cancellation.Token, canceled.CancellationToken);
        Assert.Equal((1, 0), await CountAsync());
        Assert.False(await LeaseExistsAsync(leaseId));
    }

    [Fact]
    public async Task Observer_sees_the_holder_and_its_value_come_and_go()
    {
        await using var states = Lock.WatchAsync(TestCancellationToken).GetAsyncEnumerator(TestCancellationToken);
        Assert.Empty(await ReadHoldersAsync());

        var change = ReadHoldersAsync();
        var held = await AcquireAsync(client.GetLock(_name, LongTtl with { Value = "host-1" }));
        var holder = Assert.Single(await change);
        Assert.Equal((held.LeaseId, held.Token, "host-1"), (holder.LeaseId, holder.Token, holder.Value));

        await held.DisposeAsync();
        Assert.Empty(await ReadHoldersAsync());

        async Task<IReadOnlyList<LockParticipantInfo>> ReadHoldersAsync()
        {
            Assert.True(await states.MoveNextAsync());
            return states.Current.Holders;
        }
    }

    [Fact]
    public async Task Lock_of_a_revoked_lease_stays_blocked()
    {
        await using var held = await AcquireAsync(Lock);
        await client.Admin.RevokeLeaseAsync(held.LeaseId, TestCancellationToken);

        var info = await client
            .ListLocksAsync(cancellationToken: TestCancellationToken)
            .SingleAsync(item => item.Name == _name, TestCancellationToken);
        Assert.Equal((0, 1), (info.HolderCount, info.RevokedHolderCount));
        Assert.Null(await RivalLock.TryAcquireAsync(TimeSpan.Zero, TestCancellationToken));
    }

    [Fact]
    public async Task Waiter_whose_lease_is_revoked_joins_the_queue_again()
    {
        var rival = await AcquireAsync(RivalLock);
        var waiter = AcquireAsync(Lock);
        await WaitForWaitersAsync(1);
        var leaseId = (await Lock.GetAsync(cancellationToken: TestCancellationToken)).Waiters[0].LeaseId;
        await client.Admin.RevokeLeaseAsync(leaseId, TestCancellationToken);
        await rival.DisposeAsync();

        await using var held = await waiter;
        Assert.NotEqual(leaseId, held.LeaseId);
    }

    [Fact]
    public async Task Second_dispose_does_not_release_a_later_acquisition()
    {
        var first = await AcquireAsync(Lock);
        await first.DisposeAsync();
        await using var second = await AcquireAsync(Lock);
        await first.DisposeAsync();

        Assert.False(first.IsHeld);
        Assert.False(first.Lost.IsCancellationRequested);
        Assert.True(second.IsHeld);
        Assert.Equal((1, 0), await CountAsync());
    }

    [Fact]
    public async Task Lease_is_reused_only_with_sessions()
    {
        var first = await AcquireAsync(Lock);
        await first.DisposeAsync();
        await using var second = await AcquireAsync(Lock);

        Assert.Equal(UsesSessions, first.LeaseId == second.LeaseId);
        Assert.Equal(UsesSessions, await LeaseExistsAsync(first.LeaseId));
    }

    [Fact]
    public async Task Disposing_of_the_client_ends_its_waits_and_loses_its_locks_without_releasing_them()
    {
        var held = await AcquireAsync(Lock);
        var waiter = AcquireAsync(Lock);
        await WaitForWaitersAsync(1);
        await client.DisposeAsync();

        Assert.False(held.IsHeld);
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(await Record.ExceptionAsync(() => waiter) is OrdoUnavailableException or ObjectDisposedException);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => AcquireAsync(Lock));
        await held.DisposeAsync();
        Assert.Equal(
            held.Token,
            Assert.Single((await RivalLock.GetAsync(cancellationToken: TestCancellationToken)).Holders).Token
        );
    }

    private static Task<IHeldLock> AcquireAsync(ILock target) =>
        target.AcquireAsync(TestCancellationToken).WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);

    private static async Task<long> AcquireAndReleaseAsync(ILock target)
    {
        await using var held = await AcquireAsync(target);
        return held.Token;
    }

    private async Task<(int Holders, int Waiters)> CountAsync()
    {
        var info = await RivalLock.GetAsync(cancellationToken: TestCancellationToken);
        return (info.HolderCount, info.WaiterCount);
    }

    private Task WaitForWaitersAsync(int count) =>
        Eventually.TrueAsync($"{count} waiters", async () => (await CountAsync()).Waiters == count);

    private ValueTask<bool> LeaseExistsAsync(long id) =>
        client.Admin.ListLeasesAsync(TestCancellationToken).AnyAsync(lease => lease.Id == id, TestCancellationToken);

    public sealed class InProcess(ClientContractFixture clients)
        : LockContractTests(clients.GetClient(Transport.Network), clients.CreateInProcessClient());

    public sealed class Network(ClientContractFixture clients)
        : LockContractTests(
            clients.GetClient(Transport.Network),
            clients.CreateNetworkClient(Eventually.DefaultTimeout)
        );

    public sealed class WithoutSessions(ClientContractFixture clients)
        : LockContractTests(
            clients.GetClient(Transport.Network),
            clients.CreateNetworkClient(Eventually.DefaultTimeout, useSessions: false)
        )
    {
        protected override bool UsesSessions => false;
    }
}
