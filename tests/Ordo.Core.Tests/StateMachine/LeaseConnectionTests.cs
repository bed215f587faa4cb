using static Ordo.StateMachine.Tests.LeaseDriverExtensions;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the order of a connection's writes, and how a lease moves to another connection or owner.</summary>
public sealed class LeaseConnectionTests
{
    private static readonly byte[] PasswordHash = new byte[LeaseRules.PasswordHashLength];

    /// <summary>The ID of the lease, which is also the ID of its first connection.</summary>
    private readonly ulong _lease;
    private StateMachineDriver _driver = new(new OrdoState());

    public LeaseConnectionTests()
    {
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        _lease = _driver.GrantLease(PasswordHash);
    }

    private LeaseState Lease => _driver.State.Leases.Find(_lease)!.Value;

    [Fact]
    public void A_lease_with_a_random_id_is_granted_once_and_survives_a_restart()
    {
        var grant = new GrantLeaseWithIdCommand(long.MaxValue, TtlMs, PasswordHash);
        Assert.Equal(grant.LeaseId, _driver.Apply(grant).GetPayload<GrantedLease>().LeaseId);
        _driver = _driver.Restart();

        Assert.Equal(CommandStatus.StaleConnection, _driver.Apply(grant).Status);
        Assert.NotNull((grant with { LeaseId = _lease + 100 }).Validate());
    }

    [Fact]
    public void A_write_whose_audit_record_does_not_fit_keeps_its_place_in_the_connection()
    {
        var user = _driver.CreateOrUpdateUserWithPermission("app", Permission.Write);
        _driver.SetDiskBudget(0);
        _driver.SenderPrincipal = user.TokenPrincipal;
        var lease = _driver.GrantLease(PasswordHash);
        var setAcl = new SetNodeAcl("/", [new AclEntry(NodePermissions.Read, AclEntry.WorldScheme, "anyone")]);

        Assert.Equal(CommandStatus.QuotaExceeded, Write(setAcl, number: 1));
        Assert.Equal(CommandStatus.StaleConnection, Write(setAcl, number: 3));
        Assert.Equal(CommandStatus.Ok, Write(new CreateNode("/a", null), number: 2));

        CommandStatus Write(TreeOperation operation, ulong number)
        {
            var write = new ConnectionWrite(lease, number);
            return _driver.Apply(new UpdateTreeCommand([operation], AclIdentity.Anyone, lease, write)).Status;
        }
    }

    [Fact]
    public void Only_the_next_write_is_accepted_even_after_a_restart()
    {
        Assert.Equal(CommandStatus.Ok, Create("/a", _lease, number: 1));
        _driver.RenewLeases(_lease);
        _driver = _driver.Restart();

        Assert.Equal(CommandStatus.StaleConnection, Create("/b", _lease, number: 1));
        Assert.Equal(CommandStatus.StaleConnection, Create("/b", _lease, number: 3));
        Assert.Equal(CommandStatus.Ok, Create("/b", _lease, number: 2));
    }

    [Fact]
    public void A_write_that_fails_uses_up_its_number()
    {
        _driver.SetBudget(0);

        Assert.Equal(CommandStatus.NodeNotFound, Create("/a/b", _lease, number: 1));
        Assert.Equal(CommandStatus.QuotaExceeded, Create("/a", _lease, number: 2));
        Assert.Equal(CommandStatus.Ok, Close(_lease, number: 3));
        Assert.Equal(CommandStatus.LeaseNotFound, Create("/a", _lease, number: 4));
    }

    [Fact]
    public void The_previous_connection_can_neither_write_nor_close()
    {
        Resume();
        var connection = _driver.State.Position;

        Assert.Equal(CommandStatus.StaleConnection, Create("/a", _lease, number: 1));
        Assert.Equal(CommandStatus.StaleConnection, Close(_lease, number: 1));
        Assert.Equal(CommandStatus.Ok, Create("/a", connection, number: 1));
    }

    [Fact]
    public void A_delayed_resume_does_not_undo_a_later_one()
    {
        Assert.Equal(CommandStatus.Ok, Resume(previousConnection: _lease));
        var resumed = Lease;

        Assert.Equal(CommandStatus.StaleConnection, Resume(previousConnection: _lease));
        Assert.Equal(resumed, Lease);
    }

    [Fact]
    public void A_revoked_lease_can_neither_write_nor_be_resumed()
    {
        _driver.Apply(new RevokeLeaseCommand(_lease));

        Assert.Equal(CommandStatus.LeaseNotFound, Create("/a", _lease, number: 1));
        Assert.Equal(CommandStatus.LeaseNotFound, Resume());
    }

    [Fact]
    public void The_first_user_who_resumes_a_lease_becomes_its_owner()
    {
        var owner = SignIn("owner");
        Assert.Equal(CommandStatus.Ok, Resume());
        _driver.SenderPrincipal = Principal.System;
        Assert.Equal(CommandStatus.Ok, Resume());
        SignIn("other");

        Assert.Equal(CommandStatus.LeaseNotFound, Resume());
        Assert.Equal(CommandStatus.LeaseNotFound, Create("/a", Lease.LastWrite.ConnectionId, number: 1));
        Assert.Equal(owner.Id, Lease.OwnerUserId);
        Assert.Equal(1, _driver.State.Quotas.GetUsage(QuotaResource.Leases, owner).RecordCount);
        Assert.Equal(1, _driver.State.Quotas.GetUsage(QuotaResource.Leases).RecordCount);
    }

    [Fact]
    public void A_user_at_its_quota_cannot_become_the_owner()
    {
        _driver.SetBudget(10_000);
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var owner = _driver.CreateOrUpdateUserWithPermission("owner", Permission.Write, quotaPercent: 1);
        _driver.SenderPrincipal = owner.TokenPrincipal;

        Assert.Equal(CommandStatus.QuotaExceeded, Resume());
        Assert.Equal(0UL, Lease.OwnerUserId);
    }

    [Fact]
    public void A_lock_survives_a_restart_after_its_lease_got_an_owner()
    {
        _driver.ClaimLock(_lease);
        SignIn("owner");
        Assert.Equal(CommandStatus.Ok, Resume());

        _driver.Restart().AssertLock(holders: [_lease], waiters: []);
    }

    private AccessUser SignIn(string name)
    {
        var user = _driver.CreateOrUpdateUserWithPermission(name, Permission.Write);
        _driver.SenderPrincipal = user.TokenPrincipal;
        return user;
    }

    private CommandStatus Resume(ulong previousConnection = 0) =>
        _driver.Apply(new ResumeLeaseCommand(_lease, PasswordHash, TtlMs, previousConnection)).Status;

    private CommandStatus Close(ulong connection, ulong number) =>
        _driver.Apply(new DeleteLeaseCommand(_lease, new ConnectionWrite(connection, number))).Status;

    private CommandStatus Create(string path, ulong connection, ulong number)
    {
        var write = new ConnectionWrite(connection, number);
        var command = new UpdateTreeCommand([new CreateNode(path, null)], AclIdentity.Anyone, _lease, write);
        return _driver.Apply(command).Status;
    }
}
