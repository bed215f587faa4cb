namespace Ordo.StateMachine.Tests;

/// <summary>Tests the replicated users and their permissions.</summary>
public sealed class AccessControlTests
{
    private static readonly AccessRule[] AdminRules = [new(Permission.Admin, "")];
    private static readonly AccessRule[] ReadRules = [new(Permission.Read, "x")];

    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Last_admin_cannot_be_removed_and_first_user_must_be_an_admin()
    {
        Assert.Equal(
            CommandStatus.NoAdminRemaining,
            CreateUser("shop", new AccessRule(Permission.Admin, "shop.")).Status
        );
        Assert.Equal(CommandStatus.Ok, CreateUser("boss", AdminRules).Status);
        Assert.Equal(CommandStatus.Ok, CreateUser("shop", new AccessRule(Permission.Write, "shop.")).Status);
        Assert.Equal(CommandStatus.NoAdminRemaining, _driver.Apply(new DeleteUserCommand("boss")).Status);
        Assert.Equal(
            CommandStatus.NoAdminRemaining,
            _driver.Apply(new UpdateUserCommand("boss", Rules: ReadRules)).Status
        );
        Assert.Equal(CommandStatus.UserNotFound, _driver.Apply(new DeleteUserCommand("nobody")).Status);
        Assert.Equal(["boss", "shop"], _driver.State.AccessControl.Users.Select(user => user.Name));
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
        _driver.Apply(new CreateUserCommand("boss", tokenHash, AdminRules));
        _driver.Apply(new UpdateUserCommand("boss", Rules: [.. ReadRules, .. AdminRules]));
        var restored = _driver.State.Reload();
        Assert.Equal(_driver.State.Hash, restored.Hash);
        Assert.Equal(tokenHash, Assert.Single(restored.AccessControl.Users).TokenHash.ToArray());
    }

    [Fact]
    public void Creating_a_user_again_confirms_it_but_never_changes_it()
    {
        CreateUser("boss", AdminRules);
        var create = new CreateUserCommand("shop", new byte[32], ReadRules);
        Assert.False(_driver.Apply(create).GetPayload<CreatedUser>().AlreadyExisted);
        var original = GetUser("shop");

        Assert.True(_driver.Apply(create).GetPayload<CreatedUser>().AlreadyExisted);
        Assert.True(_driver.Apply(create with { QuotaPercent = 100 }).GetPayload<CreatedUser>().AlreadyExisted);
        Assert.Equal(CommandStatus.UserExists, _driver.Apply(create with { TokenHash = default }).Status);
        Assert.Equal(CommandStatus.UserExists, _driver.Apply(create with { Rules = AdminRules }).Status);
        Assert.Equal(CommandStatus.UserExists, _driver.Apply(create with { QuotaPercent = 20 }).Status);
        Assert.Equal(original, GetUser("shop"));
    }

    [Fact]
    public void Update_changes_only_what_it_contains()
    {
        CreateUser("boss", AdminRules);
        CreateUser("shop", ReadRules);
        var original = GetUser("shop");

        _driver.Apply(new UpdateUserCommand("shop", QuotaPercent: 20));
        var updated = GetUser("shop");
        Assert.Equal(
            original with
            {
                QuotaPercent = 20,
                OldTokens = updated.OldTokens,
                Identities = updated.Identities,
            },
            updated
        );

        _driver.Apply(new UpdateUserCommand("shop", Rules: AdminRules));
        Assert.Equal(AdminRules, GetUser("shop").Rules);
        Assert.Equal(20, GetUser("shop").QuotaPercent);
        Assert.Equal(original.TokenPrincipal, GetUser("shop").TokenPrincipal);
    }

    [Fact]
    public void Repeating_a_token_change_keeps_the_new_token_valid()
    {
        _driver.Apply(new CreateUserCommand("boss", CreateHash(1), AdminRules));
        var oldToken = GetUser("boss").TokenPrincipal;
        var update = new UpdateUserCommand("boss", CreateHash(2));
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(oldToken, update).Status);
        var newToken = GetUser("boss").TokenPrincipal;

        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(newToken, update).Status);

        var laterCommand = new UpdateUserCommand("boss", QuotaPercent: 20);
        Assert.Equal(CreateHash(2), GetUser("boss").TokenHash.ToArray());
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(newToken, laterCommand).Status);
        Assert.Equal(CommandStatus.Unauthenticated, _driver.ApplyAs(oldToken, laterCommand).Status);
    }

    [Fact]
    public void Update_does_not_recreate_a_deleted_user()
    {
        CreateUser("boss", AdminRules);
        CreateUser("shop", ReadRules);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(new DeleteUserCommand("shop")).Status);

        var result = _driver.Apply(new UpdateUserCommand("shop", new byte[32], ReadRules));

        Assert.Equal(CommandStatus.UserNotFound, result.Status);
        Assert.Equal("boss", Assert.Single(_driver.State.AccessControl.Users).Name);
    }

    [Fact]
    public void Admin_of_a_prefix_cannot_change_users()
    {
        CreateUser("boss", AdminRules);
        CreateUser("shop", new AccessRule(Permission.Admin, "shop"));
        var principal = GetUser("shop").TokenPrincipal;
        Command[] commands =
        [
            new CreateUserCommand("shop.new", default, ReadRules),
            new UpdateUserCommand("shop", Rules: AdminRules),
            new DeleteUserCommand("shop"),
        ];

        Assert.All(commands, command =>
            Assert.Equal(CommandStatus.Forbidden, _driver.ApplyAs(principal, command).Status)
        );
    }

    [Fact]
    public void Empty_permissions_and_a_quota_of_zero_are_invalid()
    {
        Assert.NotNull(new CreateUserCommand("shop", default, Rules: []).Validate());
        Assert.NotNull(new CreateUserCommand("shop", default, ReadRules, QuotaPercent: 0).Validate());
        Assert.NotNull(new UpdateUserCommand("shop", Rules: []).Validate());
        Assert.NotNull(new UpdateUserCommand("shop", QuotaPercent: 0).Validate());
    }

    [Fact]
    public void Kept_tokens_stay_valid_through_a_snapshot_until_they_are_revoked()
    {
        _driver.Apply(new CreateUserCommand("boss", CreateHash(0), AdminRules));
        var first = GetUser("boss").TokenPrincipal;
        for (byte index = 1; index <= AccessUser.MaxOldTokens; index++)
        {
            _driver.Apply(new UpdateUserCommand("boss", CreateHash(index)) { KeepsOldTokens = true });
        }

        var oneMore = new UpdateUserCommand("boss", CreateHash(9)) { KeepsOldTokens = true };
        Assert.Equal(CommandStatus.CredentialLimitExceeded, _driver.Apply(oneMore).Status);
        var sameToken = new CreateUserCommand("shop", CreateHash(0), ReadRules);
        Assert.Equal(CommandStatus.CredentialInUse, _driver.Apply(sameToken).Status);
        _driver.Apply(new UpdateUserCommand("boss", QuotaPercent: 20));
        Assert.True(_driver.State.Reload().AccessControl.IsAllowed(first, Permission.Admin, ""));

        var revoke = new UpdateUserCommand("boss") { KeepsOldTokens = false };
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(first, revoke).Status);
        Assert.Equal(CommandStatus.Unauthenticated, _driver.ApplyAs(first, revoke).Status);
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(GetUser("boss").TokenPrincipal, revoke).Status);
    }

    [Fact]
    public void New_token_revokes_the_kept_ones_by_default()
    {
        _driver.Apply(new CreateUserCommand("boss", CreateHash(0), AdminRules));
        _driver.Apply(new UpdateUserCommand("boss", CreateHash(1)) { KeepsOldTokens = true });

        _driver.Apply(new UpdateUserCommand("boss", CreateHash(2)));

        Assert.Empty(GetUser("boss").OldTokens);
    }

    [Fact]
    public void Command_of_a_removed_binding_is_rejected_even_if_the_binding_returns()
    {
        var binding = new IdentityBinding("https://issuer", "ordo", "sub", "ada");
        var bind = new UpdateUserCommand("boss") { Bind = binding };
        var unbind = new UpdateUserCommand("boss") { Unbind = binding };
        CreateUser("boss", AdminRules);
        CreateUser("shop", ReadRules);
        _driver.Apply(bind);
        var ada = GetUser("boss").Identities[0].GetPrincipal("ada");
        Assert.True(_driver.State.Reload().AccessControl.IsAllowed(ada, Permission.Admin, ""));
        Assert.Equal(CommandStatus.CredentialInUse, _driver.Apply(bind with { UserName = "shop" }).Status);

        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(ada, unbind).Status);
        Assert.Equal(CommandStatus.BindingNotFound, _driver.Apply(unbind).Status);
        _driver.Apply(bind);

        Assert.Equal(CommandStatus.Unauthenticated, _driver.ApplyAs(ada, unbind).Status);
    }

    [Theory]
    [InlineData("sub", "ada", true)]
    [InlineData("https://example.com/~roles", "ada", true)]
    [InlineData("/a~0/b~1", "ada", true)]
    [InlineData("/sub", "ada", false)]
    [InlineData("/a/b~", "ada", false)]
    [InlineData("/a/b~2", "ada", false)]
    [InlineData("", "ada", false)]
    [InlineData("sub", "", false)]
    public void Binding_needs_a_value_and_a_claim_in_its_only_spelling(string claim, string value, bool isValid)
    {
        var bind = new UpdateUserCommand("boss") { Bind = new IdentityBinding("https://issuer", "ordo", claim, value) };

        Assert.Equal(isValid, bind.Validate() is null);
    }

    private static byte[] CreateHash(byte value) => [.. Enumerable.Repeat(value, AccessUser.TokenHashLength)];

    private AccessUser GetUser(string name) => _driver.State.AccessControl.Users.Single(user => user.Name == name);

    private CommandResult CreateUser(string name, params AccessRule[] rules) =>
        _driver.Apply(new CreateUserCommand(name, default, rules));
}
