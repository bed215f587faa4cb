using System.Net;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Hosting;

/// <summary>Tests that the ZooKeeper port enforces the permissions of Ordo's users.</summary>
public sealed class ZooKeeperUserTests
{
    [Fact]
    public async Task Client_can_do_nothing_until_it_sends_its_own_token()
    {
        await using var member = await StartWithUsersAsync();
        var client = await member.ConnectAsync();
        ZkRequest[] requests = [Create("/app/a"), GetData("/app"), Exists("/"), AddWatch("/", recursive: true)];
        await client.FailsAsync(ZkError.NoAuth, requests);

        await client.SucceedsAsync(Auth("digest", "stranger:token-of-app"), Auth("digest", "super:secret"));
        await client.FailsAsync(ZkError.NoAuth, requests);

        await client.SucceedsAsync([Auth("digest", "app:token-of-app"), .. requests]);
        await client.FailsAsync(ZkError.NoAuth, GetData("/apple"), Delete("/apple"));
    }

    [Fact]
    public async Task User_whose_name_has_a_colon_can_sign_in()
    {
        await using var member = await StartWithUsersAsync();
        await member.SetUserAsync("app:eu", Permission.Write, "/eu");

        var client = await member.ConnectAsAsync("app:eu");

        await client.SucceedsAsync(Create("/eu"));
        await client.FailsAsync(ZkError.NoAuth, Create("/app/a"));
    }

    [Fact]
    public async Task Wrong_token_closes_the_connection_and_the_session()
    {
        await using var member = await StartWithUsersAsync();
        foreach (var credentials in new[] { "app:wrong", "root:token-of-app" })
        {
            var client = await member.ConnectAsync();
            await client.FailsAsync(ZkError.AuthFailed, Auth("digest", credentials));
            await client.ClosesAsync();
            Assert.Equal(0, (await member.ConnectAsync(client.ResumeRequest)).Session.SessionId);
        }
    }

    [Fact]
    public async Task Permission_covers_only_its_subtree()
    {
        await using var member = await StartWithUsersAsync();
        var (app, root) = (await member.ConnectAsAsync("app"), await member.ConnectAsAsync("root"));
        await app.SucceedsAsync(Create("/app/a"), AddWatch("/", recursive: true));
        await app.FailsAsync(
            ZkError.NoAuth,
            GetData("/apple"),
            AddWatch("/apple"),
            GetData("/missing"),
            Exists("/apple"),
            GetAcl("/apple"),
            GetChildren("/"),
            GetAllChildrenNumber("/"),
            Create("/other"),
            SetData("/apple", [1]),
            SetAcl("/apple", [Acl.World()]),
            Delete("/apple")
        );
        await app.SendAsync(Multi(Delete("/app/a"), Delete("/apple")));

        await root.SucceedsAsync(Delete("/apple"), Delete("/app/a"));
        Assert.Equal(["/app/a"], await ReceiveEventPathsAsync(app));
    }

    [Fact]
    public async Task Only_an_admin_bypasses_ACLs()
    {
        await using var member = await StartWithUsersAsync();
        var (app, root) = (await member.ConnectAsAsync("app"), await member.ConnectAsAsync("root"));
        await app.SucceedsAsync(SetAcl("/app", [Acl.Digest("other:password")]));
        await app.FailsAsync(ZkError.NoAuth, GetData("/app"), SetData("/app", [1]));
        await root.SucceedsAsync(GetData("/app"), SetData("/app", [1]));
    }

    [Fact]
    public async Task Changed_permissions_apply_to_an_open_connection_and_its_watches()
    {
        await using var member = await StartWithUsersAsync();
        var (app, root) = (await member.ConnectAsAsync("app"), await member.ConnectAsAsync("root"));
        await app.SucceedsAsync(GetData("/app", watch: true), AddWatch("/", recursive: true));

        await member.SetUserAsync("app", Permission.Read, "/apple");
        await root.SucceedsAsync(SetData("/app", [1]), SetData("/apple", [1]));

        Assert.Equal(["/apple"], await ReceiveEventPathsAsync(app));
        await app.SucceedsAsync(GetData("/apple"));
        await app.FailsAsync(ZkError.NoAuth, GetData("/app"), SetData("/apple", [2]));
    }

    [Fact]
    public async Task Revoked_user_gets_no_events_and_loses_the_session()
    {
        await using var member = await StartWithUsersAsync();
        var (app, root) = (await member.ConnectAsAsync("app"), await member.ConnectAsAsync("root"));
        await app.SucceedsAsync(GetChildren("/app", watch: true), AddWatch("/", recursive: true));

        var revocation = await member.Api.DeleteAsync("/v1/users/app", ("Authorization", "Bearer token-of-root"));
        Assert.Equal(HttpStatusCode.NoContent, revocation.Status);
        await root.SucceedsAsync(Create("/app/secret"));

        await Assert.ThrowsAsync<IOException>(() => app.SendAsync(GetData("/app")));
        Assert.Empty(app.DrainEvents());
        Assert.Equal(0, (await member.ConnectAsync(app.ResumeRequest)).Session.SessionId);
    }

    [Fact]
    public async Task Resumed_session_needs_the_token_of_its_owner_again()
    {
        await using var member = await StartWithUsersAsync();
        await member.SetUserAsync("other", Permission.Write, "/app");
        var app = await member.ConnectAsAsync("app");
        await app.SucceedsAsync(Create("/app/mine", mode: CreateMode.Ephemeral));

        var thief = await member.ConnectAsync(app.ResumeRequest);
        var denial = await member.Clock.RunUntilAsync(thief.SendAsync(GetData("/app/mine")));
        Assert.Equal(ZkError.NoAuth, denial.Error);
        await Assert.ThrowsAsync<IOException>(() => thief.SendAsync(Auth("digest", "other:token-of-other")));

        var resumed = await member.ConnectAsAsync("app", app.ResumeRequest);
        Assert.Equal(["/app/mine"], (await resumed.SucceedsAsync(GetEphemerals("/"))).Names);
    }

    [Fact]
    public async Task Requests_that_precede_the_token_of_a_resumed_session_run_in_order_and_only_for_its_owner()
    {
        await using var member = await StartWithUsersAsync();
        var app = await member.ConnectAsAsync("app");

        var thief = await member.ConnectAsync(app.ResumeRequest, ping: false);
        await Assert.ThrowsAsync<IOException>(() =>
            thief.SucceedsAsync(Create("/app/a"), Auth("digest", "root:token-of-root"))
        );

        var resumed = await member.ConnectAsync(app.ResumeRequest, ping: false);
        await resumed.SucceedsAsync(
            Create("/app/a"),
            Create("/app/a/b"),
            Auth("digest", "app:token-of-app"),
            Delete("/app/a/b")
        );
    }

    [Fact]
    public async Task First_user_disconnects_anonymous_clients_which_can_resume_with_a_token()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        var client = await member.ConnectAsync();
        await client.SucceedsAsync(Create("/mine", mode: CreateMode.Ephemeral), AddWatch("/", recursive: true));

        await member.SetUserAsync("root", Permission.Admin);
        await (await member.ConnectAsAsync("root")).SucceedsAsync(Create("/secret"));

        await Assert.ThrowsAsync<IOException>(() => client.SendAsync(GetData("/secret")));
        Assert.Empty(client.DrainEvents());

        // A failed attempt must not end the session, because the client may still rely on its ephemeral node.
        var failedAttempt = await member.ConnectAsync(client.ResumeRequest);
        await failedAttempt.FailsAsync(ZkError.AuthFailed, Auth("digest", "root:wrong"));
        await Assert.ThrowsAsync<IOException>(() => failedAttempt.SendAsync(Sync()));

        var resumed = await member.ConnectAsAsync("root", client.ResumeRequest);
        Assert.Equal(["/mine"], (await resumed.SucceedsAsync(GetEphemerals("/"))).Names);
    }

    /// <summary>Starts a member with the admin "root", and the user "app", who may write /app but not /apple.</summary>
    private static async Task<ZooKeeperMember> StartWithUsersAsync()
    {
        var member = await ZooKeeperMember.StartAsync(options => options with { ZooKeeperSuperUser = "super:secret" });
        await member.SetUserAsync("root", Permission.Admin);
        await member.SetUserAsync("app", Permission.Write, "/app");
        await (await member.ConnectAsAsync("root")).SucceedsAsync(Create("/app"), Create("/apple"));
        return member;
    }

    private static async Task<IEnumerable<string?>> ReceiveEventPathsAsync(ZkConnection client)
    {
        await client.SucceedsAsync(Sync());
        return client.DrainEvents().Select(watched => watched.Path);
    }
}
