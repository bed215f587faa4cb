using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

public sealed class LockTests
{
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void A_release_grants_the_lock_to_the_first_waiter_and_wakes_only_that_waiter()
    {
        var last = _driver.GrantLease();
        var (holder, next) = (_driver.AddContender(), _driver.AddContender());
        _driver.ClaimLock(last);
        _driver.Events.Clear();

        _driver.ReleaseLock(holder);

        _driver.AssertLock(holders: [next], waiters: [last]);
        Assert.Equal(_driver.State.Position, _driver.GetToken(next));
        Assert.Equal(
            [LockHoldersChanged.GetWaitKey(LockName), LockWaiterChanged.GetWaitKey(LockName, next)],
            _driver.Events.Select(change => change.WaitKey)
        );
    }

    [Fact]
    public void Each_holder_gets_a_higher_token_even_with_an_older_lease_or_after_a_restart()
    {
        var oldest = _driver.GrantLease();
        var first = _driver.AddContender();
        var firstToken = _driver.GetToken(first);
        _driver.ClaimLock(oldest);
        _driver.ExpireLease(first);
        var secondToken = _driver.GetToken(oldest);
        _driver.ReleaseLock(oldest);

        var restarted = _driver.Restart();
        restarted.ClaimLock(oldest);

        Assert.True(secondToken > firstToken);
        Assert.True(restarted.GetToken(oldest) > secondToken);
    }

    [Theory]
    [InlineData(1, CommandStatus.LockHeld)]
    [InlineData(2, CommandStatus.ConfigurationMismatch)]
    public void A_rejected_request_leaves_no_claim(int limit, CommandStatus status)
    {
        var holder = _driver.AddContender();

        var result = _driver.Apply(new AcquireLockCommand(LockName, _driver.GrantLease(), Enqueue: false, limit));

        Assert.Equal(status, result.Status);
        _driver.AssertLock(holders: [holder], waiters: []);
    }

    [Fact]
    public void A_waiter_is_woken_when_its_lease_expires()
    {
        _driver.AddContender();
        var waiter = _driver.AddContender();
        _driver.Events.Clear();

        _driver.ExpireLease(waiter);

        Assert.Contains(
            LockWaiterChanged.GetWaitKey(LockName, waiter),
            _driver.Events.Select(change => change.WaitKey)
        );
    }

    [Fact]
    public void A_repeated_request_keeps_its_token_or_its_place_in_the_queue()
    {
        var (holder, next, last) = (_driver.AddContender(), _driver.AddContender(), _driver.AddContender());

        Assert.Equal(_driver.GetToken(holder), _driver.ClaimLock(holder).Token);
        Assert.Equal(0UL, _driver.ClaimLock(next).Token);

        _driver.AssertLock(holders: [holder], waiters: [next, last]);
    }

    [Fact]
    public void A_second_release_does_not_affect_the_next_holder()
    {
        var (holder, next) = (_driver.AddContender(), _driver.AddContender());

        Assert.Equal(CommandStatus.Ok, _driver.ReleaseLock(holder));
        Assert.Equal(CommandStatus.LockNotHeld, _driver.ReleaseLock(holder));

        _driver.AssertLock(holders: [next], waiters: []);
    }

    [Fact]
    public void A_semaphore_has_at_most_its_limit_of_holders()
    {
        var leases = Enumerable.Range(0, 4).Select(_ => _driver.AddContender(limit: 2)).ToArray();
        _driver.AssertLock(holders: leases[..2], waiters: leases[2..]);

        _driver.ReleaseLock(leases[1]);

        _driver.AssertLock(holders: [leases[0], leases[2]], waiters: [leases[3]]);
    }

    [Fact]
    public void A_waiter_whose_lease_has_ended_does_not_get_the_lock()
    {
        var holder = _driver.AddContender();
        _driver.ExpireLease(_driver.AddContender());
        _driver.Apply(new DeleteLeaseCommand(_driver.AddContender()));
        _driver.Apply(new RevokeLeaseCommand(_driver.AddContender()));
        var live = _driver.AddContender();

        _driver.ExpireLease(holder);

        _driver.AssertLock(holders: [live], waiters: []);
    }

    [Fact]
    public void Closing_a_lease_releases_all_its_locks_and_their_quota()
    {
        var lease = _driver.AddContender();
        _driver.Apply(new AcquireLockCommand("another", lease));
        Assert.Equal(2, _driver.State.Locks.CountClaims(lease));

        _driver.Apply(new DeleteLeaseCommand(lease));

        Assert.Equal((0, 0L), (_driver.State.Locks.Count, _driver.State.Quotas.Memory.UsedBytes));
    }

    [Fact]
    public void The_lock_of_a_revoked_lease_stays_blocked_until_the_lease_expires()
    {
        var (holder, next) = (_driver.AddContender(), _driver.AddContender());

        _driver.Apply(new RevokeLeaseCommand(holder));
        _driver.AssertLock(holders: [], waiters: [next]);

        _driver.ExpireLease(holder);
        _driver.AssertLock(holders: [next], waiters: []);
    }

    [Fact]
    public void A_restore_revokes_all_leases_and_later_tokens_exceed_those_of_the_old_cluster()
    {
        var (holder, waiter) = (_driver.AddContender(), _driver.AddContender());
        var backup = _driver.State.Reload();
        for (var i = 0; i < 100; i++)
        {
            _driver.RenewLeases(waiter);
        }

        _driver.ReleaseLock(holder);

        backup.PrepareForRestoredCluster([1], _driver.ClusterTimeMs);
        var restored = new StateMachineDriver(backup.Reload());

        Assert.Equal([0, 0], restored.RenewLeases(holder, waiter));
        var next = restored.AddContender();
        restored.AssertLock(holders: [], waiters: [next]);
        restored.ExpireLease(holder);
        Assert.True(restored.GetToken(next) > _driver.GetToken(waiter));
    }

    [Fact]
    public void A_withdrawal_that_follows_the_grant_passes_the_lock_on()
    {
        var (holder, disconnected) = (_driver.AddContender(), _driver.GrantLease());
        var request = _driver.ClaimLock(disconnected);
        var last = _driver.AddContender();
        _driver.ReleaseLock(holder);

        _driver.Apply(new WithdrawLockClaimCommand(LockName, disconnected, request.RequestPosition));

        _driver.AssertLock(holders: [last], waiters: []);
    }

    [Fact]
    public void A_withdrawal_is_ignored_if_the_client_has_repeated_its_request()
    {
        var (holder, waiter) = (_driver.GrantLease(), _driver.GrantLease());
        foreach (var lease in new[] { holder, waiter })
        {
            var abandoned = _driver.ClaimLock(lease);
            _driver.ClaimLock(lease);
            _driver.Apply(new WithdrawLockClaimCommand(LockName, lease, abandoned.RequestPosition));
        }

        _driver.AssertLock(holders: [holder], waiters: [waiter]);
    }

    [Fact]
    public void Existing_leases_and_claims_keep_working_when_the_quotas_are_exhausted()
    {
        var driver = new StateMachineDriver(new StateLimits { MaxLeases = 2, MaxLockClaims = 2 });
        var (holder, next) = (driver.AddContender(), driver.AddContender());
        Assert.Equal(QuotaResource.Leases, driver.Apply(new CreateLeaseCommand(TtlMs)).ExhaustedResource);
        Assert.Equal(QuotaResource.Locks, driver.Apply(new AcquireLockCommand("another", holder)).ExhaustedResource);

        Assert.Equal([TtlMs], driver.RenewLeases(holder));
        driver.ClaimLock(next);
        driver.ReleaseLock(holder);

        driver.AssertLock(holders: [next], waiters: []);
    }
}
