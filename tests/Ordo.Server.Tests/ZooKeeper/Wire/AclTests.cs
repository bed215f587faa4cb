using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests ACLs and the authentication schemes.</summary>
public abstract class AclTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : AclTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : AclTests(servers.GetZooKeeperPortAsync());

    private const string Alice = "alice:secret";
    private const string Bob = "bob:secret";

    [Fact]
    public async Task SASL_returns_no_token() => Assert.Null((await Client.SucceedsAsync(Sasl([]))).Data);

    [Fact]
    public async Task Recursive_watch_omits_nodes_that_the_client_may_not_read()
    {
        await Client.SucceedsAsync(
            AddWatch(Root, recursive: true),
            Create(Node, acl: [Acl.World(Perms.Write)]),
            SetData(Node, []),
            Delete(Node),
            Create(Sibling)
        );

        Assert.Equal([$"Created {Sibling}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Missing_permission_is_reported_before_other_errors()
    {
        await Client.SucceedsAsync(Create(Node), SetAcl(Root, [Acl.Digest(Alice)]), Auth("digest", "alice:wrong"));

        await Client.FailsAsync(
            ZkError.NoAuth,
            GetData(Root),
            GetChildren(Root),
            GetAllChildrenNumber(Root),
            GetAcl(Root),
            Create(Node),
            SetData(Root, [], 7),
            SetAcl(Root, [Acl.World()], 7),
            Delete(Node, 7)
        );
    }

    [Fact]
    public async Task Exists_sync_addWatch_and_delete_need_no_permission_on_the_node()
    {
        await Client.SucceedsAsync(Create(Node, acl: [Acl.Digest(Alice)]));

        await Client.SucceedsAsync(Exists(Node), Sync(Node), AddWatch(Node), Delete(Node));
    }

    [Theory]
    [InlineData(Alice)]
    [InlineData(ApacheZooKeeper.SuperCredentials)]
    public async Task Owner_and_super_user_have_access_until_the_connection_ends(string credentials)
    {
        await Client.SucceedsAsync(Create(Node, acl: [Acl.Digest(Alice)]));

        await Client.SucceedsAsync(Auth("digest", credentials), GetData(Node), SetData(Node, []), Create(Child));

        var resumed = await ConnectAsync(Client.ResumeRequest);
        await resumed.FailsAsync(ZkError.NoAuth, GetData(Node), SetData(Node, []));
    }

    [Fact]
    public async Task GetAcl_shows_password_hashes_only_with_the_admin_permission()
    {
        await Client.SucceedsAsync(
            Create(Node, acl: [Acl.Digest(Alice), Acl.World(Perms.Read)]),
            Create(Sibling, acl: [Acl.Digest(Alice), Acl.World(Perms.Admin)])
        );

        Assert.Equal("alice:x", (await Client.SucceedsAsync(GetAcl(Node))).Acl[0].Id);
        Assert.Equal(Acl.Digest(Alice), (await Client.SucceedsAsync(GetAcl(Sibling))).Acl[0]);
    }

    [Fact]
    public async Task Creator_entry_becomes_every_authenticated_identity_and_duplicates_collapse()
    {
        await Client.SucceedsAsync(Auth("digest", Alice), Auth("digest", Bob), Auth("digest", Alice));

        var reply = await Client.SucceedsAsync(
            Create(Node, acl: [Acl.World(), Acl.Creator(), Acl.World()]),
            GetAcl(Node)
        );

        Assert.Equivalent(new[] { Acl.World(), Acl.Digest(Alice), Acl.Digest(Bob) }, reply.Acl, strict: true);
    }

    [Fact]
    public Task Empty_or_null_ACL_is_invalid() =>
        Client.FailsAsync(
            ZkError.InvalidAcl,
            Create(Node, acl: []),
            new ZkRequest(OpCode.Create, Node, null, null, 0),
            SetAcl(Root, []),
            SetAcl(Root, null)
        );

    [Theory]
    [InlineData("auth", "")]
    [InlineData("world", "someone")]
    [InlineData("digest", "alice")]
    [InlineData("ip", "localhost")]
    [InlineData("ip", "10.0.0.0/33")]
    [InlineData("unknown", "alice")]
    public Task Entry_without_a_valid_identity_is_invalid(string scheme, string id) =>
        Client.FailsAsync(ZkError.InvalidAcl, Create(Node, acl: [new(Perms.All, scheme, id)]));

    [Theory]
    [InlineData("127.0.0.1", ZkError.Ok)]
    [InlineData("127.9.9.9/8", ZkError.Ok)]
    [InlineData("127.0.0.2", ZkError.NoAuth)]
    [InlineData("10.0.0.0/8", ZkError.NoAuth)]
    public async Task IP_entry_matches_the_address_of_the_connection(string id, ZkError expected)
    {
        await Client.SucceedsAsync(Create(Node, acl: [new(Perms.All, "ip", id)]), Auth("ip", id));

        Assert.Equal(expected, (await Client.SendAsync(GetData(Node))).Error);
        Assert.Equal(expected, (await Client.SendAsync(SetData(Node, []))).Error);
    }

    [Fact]
    public async Task WhoAmI_lists_the_identities_without_password_hashes()
    {
        var reply = await Client.SucceedsAsync(Auth("digest", Alice), Auth("digest", "no-colon"), WhoAmI());

        Assert.Equal(["digest:alice", "digest:no-colon", "ip:127.0.0.1"], reply.Names.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("world")]
    [InlineData("unknown")]
    public async Task Failed_authentication_closes_the_connection(string scheme)
    {
        await Client.FailsAsync(ZkError.AuthFailed, Auth(scheme, "anyone"));
        await Client.ClosesAsync();
    }
}
