namespace Ordo.StateMachine.Tests;

/// <summary>Tests the ACLs of nodes, and the permissions that users have on paths.</summary>
public sealed class TreeAccessTests
{
    /// <summary>A client with two passwords, at the address 10.1.2.3.</summary>
    private static readonly AclIdentity Client = new(["ann:hash", "bob:hash"], 0x0A010203);
    private static readonly AclEntry OnlyAnn = new(NodePermissions.All, AclEntry.DigestScheme, "ann:hash");

    private readonly StateMachineDriver _driver = new();

    [Theory]
    [InlineData("world", "anyone", true)]
    [InlineData("digest", "bob:hash", true)]
    [InlineData("digest", "bob:HASH", false)]
    [InlineData("ip", "10.1.2.3", true)]
    [InlineData("ip", "10.1.2.2", false)]
    [InlineData("ip", "10.1.2.2/31", true)]
    [InlineData("ip", "10.1.2.2/32", false)]
    [InlineData("ip", "010.9.9.9/8", true)]
    [InlineData("ip", "11.1.2.3/8", false)]
    [InlineData("ip", "255.0.0.0/0", true)]
    public void An_entry_matches_clients_according_to_its_scheme(string scheme, string id, bool matches)
    {
        _driver.ChangeTree(new CreateNode("/a", null, Acl: [new(NodePermissions.Write, scheme, id)]));
        var write = new SetNodeData("/a", null);

        AssertAllowed(matches, write, Client);
        AssertAllowed(scheme == "world", write, AclIdentity.Anyone);
        AssertAllowed(true, write, AclIdentity.Anyone with { IsSuperUser = true });
    }

    [Theory]
    [InlineData("world", "ann")]
    [InlineData("sasl", "ann")]
    [InlineData("auth", "")] // The client has sent no password.
    [InlineData("digest", "ann")]
    [InlineData("digest", "ann:")]
    [InlineData("digest", "ann:a:b")]
    [InlineData("ip", "")]
    [InlineData("ip", "::1")]
    [InlineData("ip", "10.1.2")]
    [InlineData("ip", "10.1.2.256")]
    [InlineData("ip", "10.1.2.3/")]
    [InlineData("ip", "10.1.2.3/-1")]
    [InlineData("ip", "10.1.2.3/33")]
    public void Rejects_an_invalid_entry(string scheme, string id)
    {
        AclEntry[] acl = [AclEntry.Open, new(NodePermissions.All, scheme, id)];

        Assert.Equal(CommandStatus.InvalidAcl, _driver.UpdateTree(new CreateNode("/a", null, Acl: acl)).Status);
        Assert.Equal(CommandStatus.InvalidAcl, _driver.UpdateTree(new SetNodeAcl("/", acl)).Status);
    }

    [Fact]
    public void The_auth_scheme_becomes_one_entry_for_each_password()
    {
        var creator = new AclEntry(NodePermissions.All, AclEntry.AuthScheme, "");

        _driver.UpdateTree(new CreateNode("/a", null, Acl: [creator, creator]), Client);

        Assert.Equal([OnlyAnn, OnlyAnn with { Id = "bob:hash" }], _driver.State.Tree.Find("/a")!.Acl.GetEntries());
    }

    [Theory]
    [InlineData(NodePermissions.Read)]
    [InlineData(NodePermissions.Write)]
    [InlineData(NodePermissions.Create)]
    [InlineData(NodePermissions.Delete)]
    [InlineData(NodePermissions.Admin)]
    public void Each_acl_permission_allows_one_operation(NodePermissions granted)
    {
        _driver.ChangeTree(new CreateNode("/a", null), new CreateNode("/a/old", null));
        _driver.ChangeTree(new SetNodeAcl("/a", [AclEntry.Open with { Permissions = granted }]));

        AssertAllowed(granted == NodePermissions.Read, new CheckNode("/a"));
        AssertAllowed(granted == NodePermissions.Write, new SetNodeData("/a", null));
        AssertAllowed(granted == NodePermissions.Create, new CreateNode("/a/new", null));
        AssertAllowed(granted == NodePermissions.Delete, new DeleteNode("/a/old"));
        AssertAllowed(granted == NodePermissions.Admin, new SetNodeAcl("/a", [AclEntry.Open]));
    }

    [Fact]
    public void Only_a_client_that_may_set_the_acl_sees_password_hashes()
    {
        _driver.ChangeTree(
            new CreateNode("/a", null, Acl: [OnlyAnn, AclEntry.Open with { Permissions = NodePermissions.Read }])
        );
        var node = _driver.State.Tree.Find("/a")!;

        Assert.Equal("ann:hash", new TreeAccess(null, Client).GetVisibleAcl(node)[0].Id);
        Assert.Equal("ann:x", new TreeAccess(null, AclIdentity.Anyone).GetVisibleAcl(node)[0].Id);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("/", true)]
    [InlineData("/app", true)]
    [InlineData("/app/Zürich", true)]
    [InlineData("/app/Zürich/child", false)]
    [InlineData("/ap", false)]
    [InlineData("app", false)]
    public void A_permission_on_a_path_covers_its_subtree(string prefix, bool isAllowed)
    {
        _driver.ChangeTree(new CreateNode("/app", null));
        SignIn(Permission.Write, prefix);

        AssertAllowed(isAllowed, new CreateNode("/app/Zürich", null));
    }

    [Theory]
    [InlineData("/app/")]
    [InlineData("/app/../other")]
    [InlineData("app/config")]
    public void Rejects_a_permission_on_an_invalid_path(string prefix) =>
        Assert.NotNull(new CreateUserCommand("app", default, [new AccessRule(Permission.Read, prefix)]).Validate());

    [Fact]
    public void A_user_cannot_create_nodes_outside_its_subtree()
    {
        SignIn(Permission.Write, "/app");
        _driver.ChangeTree(new CreateNode("/app", null), new CreateNode("/app/", null, IsSequential: true));

        AssertAllowed(false, new CreateNode("/app", null, IsSequential: true));
        Assert.Equal(CommandStatus.NodeNotFound, _driver.UpdateTree(new CreateNode("/app/../other", null)).Status);
    }

    [Fact]
    public void A_forbidden_operation_undoes_the_whole_transaction()
    {
        SignIn(Permission.Write, "/app");
        var hash = _driver.State.ComputeHashExcludingApplyProgress();
        _driver.Events.Clear();

        var result = _driver.Apply(new UpdateTreeCommand([new CreateNode("/app", null), new CheckNode("/b")], Client));

        Assert.Equal(CommandResult.FromStatus(CommandStatus.NodeAccessDenied, new FailedTreeOperation(1)), result);
        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
        Assert.Empty(_driver.Events);
    }

    [Fact]
    public void The_super_user_cannot_exceed_the_permissions_of_its_ordo_user()
    {
        SignIn(Permission.Read, "/");
        var superUser = Client with { IsSuperUser = true };

        AssertAllowed(true, new CheckNode("/"), superUser);
        AssertAllowed(false, new SetNodeData("/", null), superUser);
    }

    [Theory]
    [InlineData(Permission.Write, false)]
    [InlineData(Permission.Admin, true)]
    public void Only_an_admin_of_the_path_bypasses_its_acl(Permission permission, bool isAllowed)
    {
        _driver.ChangeTree(new CreateNode("/app", null, Acl: [OnlyAnn]));
        var access = SignIn(permission, "/app");

        AssertAllowed(isAllowed, new SetNodeData("/app", null));
        Assert.Equal(isAllowed, Read(access, "/app") == CommandStatus.Ok);
    }

    [Fact]
    public void An_admin_of_the_root_does_not_administer_the_cluster()
    {
        Assert.False(SignIn(Permission.Admin, "/").User!.IsClusterAdmin);
        Assert.Equal(CommandStatus.Forbidden, _driver.NextIds().Status);
        Assert.Equal(CommandStatus.Forbidden, _driver.Apply(new SweepTreeCommand()).Status);
    }

    [Fact]
    public void Outside_its_subtree_a_user_reads_only_the_configuration_and_the_metadata_of_ancestors()
    {
        var access = SignIn(Permission.Read, "/apps/shop");

        Assert.Equal(CommandStatus.NodeNotFound, Read(access, "/apps/shop"));
        Assert.Equal(CommandStatus.Ok, Read(access, TreePath.ZooKeeperConfig));
        Assert.All(["/", "/apps"], path => Assert.Equal(CommandStatus.NodeAccessDenied, Read(access, path)));
        Assert.All(["/", "/apps"], path => Assert.True(access.MayReadStat(path)));
        Assert.All(["/app", "/apps/bank"], path => Assert.False(access.MayReadStat(path)));
    }

    private TreeAccess SignIn(Permission permission, string prefix)
    {
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var user = _driver.CreateOrUpdateUserWithPermission("app", permission, prefix);
        _driver.SenderPrincipal = user.TokenPrincipal;
        return new TreeAccess(user, AclIdentity.Anyone);
    }

    private CommandStatus Read(TreeAccess access, string path) =>
        access.Read(_driver.State.Tree, path, NodePermissions.Read, out _);

    private void AssertAllowed(bool isAllowed, TreeOperation operation, AclIdentity? identity = null) =>
        Assert.Equal(
            isAllowed ? CommandStatus.Ok : CommandStatus.NodeAccessDenied,
            _driver.UpdateTree(operation, identity).Status
        );
}
