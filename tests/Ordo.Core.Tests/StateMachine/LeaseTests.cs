using System.Security.Cryptography;
using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

public sealed class LeaseTests
{
    private static readonly byte[] PasswordHash = SHA256.HashData("secret"u8);

    private readonly StateMachineDriver _driver = new();

    private ILeasesView Leases => _driver.State.Leases;

    [Theory]
    [InlineData(999, false)]
    [InlineData(1000, true)]
    [InlineData(3_600_000, true)]
    [InlineData(3_600_001, false)]
    public void A_ttl_is_from_one_second_to_one_hour(long ttlMs, bool isValid)
    {
        Assert.Equal(isValid, new CreateLeaseCommand(ttlMs).Validate() is null);
        Assert.Equal(isValid, new ResumeLeaseCommand(1, PasswordHash, ttlMs).Validate() is null);
    }

    [Fact]
    public void A_renewal_reports_the_leases_that_have_ended()
    {
        var (closed, revoked, live) = (_driver.GrantLease(), _driver.GrantLease(), _driver.GrantLease());
        _driver.Apply(new DeleteLeaseCommand(closed));
        _driver.Apply(new RevokeLeaseCommand(revoked));

        Assert.Equal([0, 0, TtlMs, 0], _driver.RenewLeases(closed, revoked, live, ulong.MaxValue));
    }

    [Fact]
    public void An_expiry_is_ignored_if_a_renewal_precedes_it()
    {
        var lease = _driver.GrantLease();
        var outdatedExpiry = new ExpireLeaseCommand(lease, _driver.State.Position);
        _driver.RenewLeases(lease);

        _driver.Apply(outdatedExpiry);
        Assert.NotNull(Leases.Find(lease));

        _driver.ExpireLease(lease);
        Assert.Equal([0], _driver.RenewLeases(lease));
    }

    [Fact]
    public void The_timestamps_of_commands_do_not_end_a_lease()
    {
        var lease = _driver.GrantLease();
        _driver.ClusterTimeMs += StateMachineDriver.DayMs;
        _driver.WallClockMs += StateMachineDriver.DayMs;

        Assert.Equal([TtlMs], _driver.RenewLeases(lease));
    }

    [Fact]
    public void Resuming_changes_the_ttl_and_renews_the_lease()
    {
        var lease = _driver.GrantLease(PasswordHash);
        var outdatedExpiry = new ExpireLeaseCommand(lease, _driver.State.Position);

        _driver.Apply(new ResumeLeaseCommand(lease, PasswordHash, TtlMs: 9000));
        _driver.Apply(outdatedExpiry);

        Assert.Equal([9000], _driver.RenewLeases(lease));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Resuming_with_a_wrong_password_is_rejected(bool hasPassword)
    {
        var lease = _driver.GrantLease(hasPassword ? PasswordHash : null);

        var result = _driver.Apply(new ResumeLeaseCommand(lease, new byte[PasswordHash.Length], TtlMs));

        Assert.Equal(CommandStatus.LeaseNotFound, result.Status);
    }

    [Theory]
    [InlineData("other")]
    [InlineData("owner")]
    public void Another_user_cannot_use_a_lease_even_under_the_same_name(string userName)
    {
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission("owner", Permission.Write).TokenPrincipal;
        var lease = _driver.GrantLease(PasswordHash);
        var claim = _driver.ClaimLock(lease);
        _driver.SenderPrincipal = Principal.System;
        _driver.RevokeUser("owner");
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission(userName, Permission.Write).TokenPrincipal;
        var hash = _driver.State.ComputeHashExcludingApplyProgress();

        Assert.Equal([0], _driver.RenewLeases(lease));
        AssertRejected(
            CommandStatus.LeaseNotFound,
            new ResumeLeaseCommand(lease, PasswordHash, TtlMs),
            new DeleteLeaseCommand(lease),
            new AcquireLockCommand("another", lease),
            new ReleaseLockCommand(LockName, lease)
        );
        AssertRejected(
            CommandStatus.Forbidden,
            new RevokeLeaseCommand(lease),
            new ExpireLeaseCommand(lease, RenewalPosition: lease),
            new WithdrawLockClaimCommand(LockName, lease, claim.RequestPosition)
        );
        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
    }

    [Fact]
    public void An_admin_who_closes_the_lease_of_another_user_revokes_it()
    {
        var admin = _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin).TokenPrincipal;
        _driver.SenderPrincipal = _driver.CreateOrUpdateUserWithPermission("owner", Permission.Write).TokenPrincipal;
        var lease = _driver.GrantLease();

        _driver.ApplyAs(admin, new DeleteLeaseCommand(lease));

        AssertRejected(CommandStatus.LeaseNotFound, new DeleteLeaseCommand(lease));
        Assert.True(Leases.Find(lease)?.IsRevoked);
    }

    [Fact]
    public void Leases_are_listed_in_order_after_a_given_id()
    {
        ulong[] ids = [_driver.GrantLease(), _driver.GrantLease(), _driver.GrantLease()];

        Assert.Equal(ids[1..], Leases.EnumerateAfter(ids[0]).Select(lease => lease.Id));
        Assert.Empty(Leases.EnumerateAfter(ulong.MaxValue));
    }

    private void AssertRejected(CommandStatus status, params Command[] commands) =>
        Assert.All(commands, command => Assert.Equal(status, _driver.Apply(command).Status));
}
