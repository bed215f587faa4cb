namespace Ordo.StateMachine.Tests;

/// <summary>Tests the replicated users and their permissions.</summary>
public sealed class AccessControlTests
{
    private static readonly AccessRule[] AdminRules = [new(Permission.Admin, "")];

    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Last_admin_cannot_be_removed_and_first_user_must_be_an_admin()
    {
        Assert.Equal(
            CommandStatus.NoAdminRemaining,
            SetUserAccessRules("shop", new AccessRule(Permission.Admin, "shop.")).Status
        );
        Assert.Equal(CommandStatus.Ok, SetUserAccessRules("boss", AdminRules).Status);
        Assert.Equal(CommandStatus.Ok, SetUserAccessRules("shop", new AccessRule(Permission.Write, "shop.")).Status);
        Assert.Equal(CommandStatus.NoAdminRemaining, SetUserAccessRules("boss").Status);
        Assert.Equal(CommandStatus.UserNotFound, SetUserAccessRules("nobody").Status);
        Assert.Equal(["boss", "shop"], _driver.State.AccessControl.Users.Select(user => user.Name));
    }

    [Fact]
    public void Initial_admin_is_not_created_when_a_user_exists()
    {
        SetUserAccessRules("boss", AdminRules);
        Assert.True(
            _driver
                .Apply(new SetAccessCommand("admin", new byte[32], AdminRules, OnlyIfNoUsers: true))
                .GetPayload<CreatedUser>()
                .AlreadyExisted
        );
        Assert.Equal("boss", Assert.Single(_driver.State.AccessControl.Users).Name);
    }

    [Fact]
    public void Permission_implies_lower_permissions_within_its_prefix()
    {
        var user = new AccessUser("shop", default, [new(Permission.Write, "shop."), new(Permission.Read, "")]);
        Assert.True(
            user.HasPermission(Permission.Write, "shop.orders")
                && user.HasPermission(Permission.Read, "other")
                && user.HasPermission(Permission.None, "")
        );
        Assert.False(
            user.HasPermission(Permission.Admin, "shop.orders")
                || user.HasPermission(Permission.Write, "shop")
                || user.HasPermission(Permission.Write, "")
                || user.IsClusterAdmin
        );
    }

    [Fact]
    public void Changing_rules_keeps_the_token_and_users_survive_a_snapshot()
    {
        var tokenHash = Enumerable.Range(0, 32).Select(index => (byte)index).ToArray();
        _driver.Apply(new SetAccessCommand("boss", tokenHash, AdminRules));
        SetUserAccessRules("boss", new AccessRule(Permission.Read, "x"), AdminRules[0]);
        var restored = SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes());
        Assert.Equal(_driver.State.Hash, restored.Hash);
        Assert.Equal(tokenHash, Assert.Single(restored.AccessControl.Users).TokenHash.ToArray());
    }

    private CommandResult SetUserAccessRules(string name, params AccessRule[] rules) =>
        _driver.Apply(new SetAccessCommand(name, default, rules));
}
