using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

public sealed class LockReservationTests
{
    private const long HoldMs = 60_000;

    private StateMachineDriver _driver = new();

    [Theory]
    [InlineData("release")]
    [InlineData("close")]
    [InlineData("expire")]
    [InlineData("revoke")]
    public void The_lock_stays_taken_but_the_token_ends_with_its_holder(string ending)
    {
        var (holder, waiter) = (Claim(), Claim());
        var fenced = new NextIdsCommand("a") { Fence = new CommandFence(LockName, _driver.GetToken(holder)) };
        Assert.Equal(CommandStatus.Ok, _driver.Apply(fenced).Status);
        _driver.ClusterTimeMs += HoldMs - 1;

        _driver.Apply(
            ending switch
            {
                "release" => new ReleaseLockCommand(LockName, holder),
                "close" => new DeleteLeaseCommand(holder),
                "revoke" => new RevokeLeaseCommand(holder),
                _ => new ExpireLeaseCommand(holder, RenewalPosition: holder),
            }
        );
        if (ending == "revoke")
        {
            _driver.ExpireLease(holder);
        }

        _driver = _driver.Restart();
        SweepAfter(0);
        Assert.True(_driver.State.Locks.Find(LockName) is { Reservations.Count: 1, RevokedHolderCount: 0 });
        Assert.Equal(CommandStatus.StaleFencingToken, _driver.Apply(fenced).Status);
        _driver.AssertLock(holders: [], waiters: [waiter]);
        SweepAfter(1);
        _driver.AssertLock(holders: [waiter], waiters: []);
    }

    [Fact]
    public void A_repeated_request_can_raise_the_minimum_time_but_not_lower_it()
    {
        var acquire = new AcquireLockCommand(LockName, Claim());

        _driver.Apply(acquire with { HoldAtLeastMs = 2 * HoldMs });
        _driver.Apply(acquire);

        Assert.Equal(2 * HoldMs, _driver.State.Locks.FindClaim(LockName, acquire.LeaseId)?.HoldAtLeastMs);
    }

    [Fact]
    public void A_reservation_blocks_even_its_former_holder_and_ends_without_a_sweep()
    {
        var acquire = new AcquireLockCommand(LockName, Claim());
        _driver.ReleaseLock(acquire.LeaseId);

        Assert.Equal(CommandStatus.LockHeld, _driver.Apply(acquire).Status);
        _driver.ClusterTimeMs += HoldMs;
        Assert.Equal(CommandStatus.Ok, _driver.Apply(acquire).Status);
    }

    [Fact]
    public void A_new_request_does_not_overtake_a_waiter_when_a_reservation_ends()
    {
        _driver.ReleaseLock(Claim());
        var waiter = Claim();
        _driver.ClusterTimeMs += HoldMs;

        var late = Claim();

        _driver.AssertLock(holders: [waiter], waiters: [late]);
    }

    [Fact]
    public void The_hold_of_a_waiter_starts_at_its_grant()
    {
        var (holder, waiter) = (Claim(), Claim());
        SweepAfter(HoldMs);
        _driver.AssertLock(holders: [holder], waiters: [waiter]);

        _driver.ReleaseLock(holder);
        _driver.ReleaseLock(waiter);

        Assert.Equal(_driver.ClusterTimeMs + HoldMs, _driver.State.Locks.NextSweepAtMs);
    }

    [Fact]
    public void Leaving_the_queue_or_withdrawing_a_grant_leaves_no_reservation()
    {
        var withdraw = new WithdrawLockClaimCommand(LockName, Claim(), _driver.State.Position);
        _driver.ReleaseLock(Claim());
        _driver.Apply(withdraw);

        Assert.True(_driver.State.Locks is { Count: 0, NextSweepAtMs: null });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Semaphore_tokens_stay_unique_when_reservations_end_together(bool deletes)
    {
        var holder = Claim(limit: 3);
        _driver.ReleaseLock(Claim(limit: 3));
        _driver.ReleaseLock(Claim(limit: 3));
        var (first, second) = (Claim(limit: 3), Claim(limit: 3));

        _driver.ClusterTimeMs += deletes ? 0 : HoldMs;
        _driver.Apply(deletes ? new DeleteLockReservationsCommand(LockName) : new SweepLocksCommand());
        _driver = _driver.Restart();
        Assert.True(_driver.State.Locks.NextSweepAtMs <= _driver.ClusterTimeMs);
        SweepAfter(0);

        _driver.AssertLock(holders: [holder, first, second], waiters: []);
        Assert.True(_driver.GetToken(first) < _driver.GetToken(second));
    }

    [Fact]
    public void A_sweep_removes_a_bounded_number_of_reservations()
    {
        var lease = _driver.GrantLease();
        for (var i = 0; i <= LockRules.MaxReservationsPerSweep; i++)
        {
            _driver.Apply(new AcquireLockCommand($"job-{i}", lease, HoldAtLeastMs: HoldMs));
        }

        _driver.ExpireLease(lease);
        SweepAfter(HoldMs);

        Assert.Equal(1, _driver.State.Locks.Count);
    }

    [Fact]
    public void A_reservation_counts_against_its_owner_until_an_admin_deletes_it()
    {
        var admin = _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var user = _driver.CreateOrUpdateUserWithPermission("app", Permission.Write);
        _driver.SenderPrincipal = user.TokenPrincipal;
        var lease = Claim();
        _driver.SetBudget(0);
        _driver.Apply(new DeleteLeaseCommand(lease));
        _driver = _driver.Restart();
        var delete = new DeleteLockReservationsCommand(LockName);

        Assert.Equal(CommandStatus.Forbidden, _driver.ApplyAs(user.TokenPrincipal, delete).Status);
        Assert.Equal(1, _driver.State.Quotas.GetUsage(QuotaResource.Locks, user).RecordCount);
        _driver.ApplyAs(admin.TokenPrincipal, delete);
        Assert.Equal(default, _driver.State.Quotas.GetUsage(QuotaResource.Locks, user));
        Assert.Null(_driver.State.Locks.Find(LockName));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deleted_user_leaves_no_reservation_even_if_its_name_is_reused(bool restarts)
    {
        var admin = _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var user = _driver.CreateOrUpdateUserWithPermission("app", Permission.Write);
        _driver.SenderPrincipal = admin.TokenPrincipal;
        _driver.Apply(new DeleteLeaseCommand(Claim(limit: 3)));
        _driver.SenderPrincipal = user.TokenPrincipal;
        _driver.Apply(new DeleteLeaseCommand(Claim(limit: 3)));
        var holder = Claim(limit: 3);

        _driver.SenderPrincipal = Principal.System;
        _driver.Apply(new DeleteUserCommand("app"));
        _driver.CreateOrUpdateUserWithPermission("app", Permission.Write);
        _driver = restarts ? _driver.Restart() : _driver;
        Assert.True(_driver.State.Locks.NextSweepAtMs <= _driver.ClusterTimeMs);
        SweepAfter(ms: 0);
        Assert.Single(_driver.State.Locks.Find(LockName)!.Holders);
        _driver.Apply(new ExpireLeaseCommand(holder, RenewalPosition: holder));

        var remaining = Assert.Single(_driver.State.Locks.Find(LockName)!.Reservations);
        Assert.Equal(admin.Id, remaining.OwnerUserId);
        Assert.Equal(remaining.HoldUntilMs, _driver.State.Locks.NextSweepAtMs);
    }

    private ulong Claim(int limit = 1)
    {
        var lease = _driver.GrantLease();
        var acquire = new AcquireLockCommand(LockName, lease, Enqueue: true, limit, HoldAtLeastMs: HoldMs);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(acquire).Status);
        return lease;
    }

    private void SweepAfter(long ms)
    {
        _driver.ClusterTimeMs += ms;
        _driver.Apply(new SweepLocksCommand());
    }
}
