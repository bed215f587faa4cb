using Ordo.Client;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests the tree of a network client with failing members, lost responses and users.</summary>
[Kind(TestKind.RealTime)]
public sealed class TreeClientTests
{
    private const string AdminToken = "the-token-of-the-first-admin";
    private const string UserToken = "the-token-of-the-limited-user";

    [Fact]
    public async Task Watch_misses_nothing_when_its_member_stops()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        await using var watcher = new OrdoClient(CreateOptions(cluster));
        await using var writer = new OrdoClient(CreateOptions(cluster));
        await using var watch = watcher.StartWatch("/app", await writer.CreateAllAsync("/app"));
        await writer.CreateAllAsync("/app/before");
        Assert.Equal("Created /app/before", await watch.NextAsync());

        var waiting = watch.NextAsync();
        await cluster.StopMemberAsync((await watcher.GetClusterAsync(Cancellation)).Responder);
        await cluster.WaitForLeaderAsync();
        await writer.CreateAllAsync("/app/during");
        await writer.CreateAllAsync("/app/after");
        Assert.Equal("Created /app/during", await waiting);
        Assert.Equal("Created /app/after", await watch.NextAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_whose_response_is_lost_takes_effect_once(bool useSessions)
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        await using var observer = new OrdoClient(CreateOptions(cluster));
        await observer.CreateAllAsync("/queue");
        await using var proxy = new ResponseDroppingProxy(cluster.MemberConfigEntries[0].ApiPort);
        var options = CreateOptions(cluster);
        options.Endpoints[0] = proxy.ListenAddress;
        options.UseSessions = useSessions;
        await using var client = new OrdoClient(options);
        await client.CreateAllAsync("/connected");

        proxy.StartDroppingResponses();
        var creation = client.GetNode("/queue/").CreateAsync(default, new() { Sequential = true }, Cancellation);
        await Eventually.TrueAsync("the node exists", async () =>
            await observer.GetNode("/queue/0000000000").GetAsync(Cancellation) is not null
        );
        proxy.BreakConnections();

        var failure = await Record.ExceptionAsync(() => creation);
        Assert.Equal(useSessions ? null : typeof(OrdoOutcomeUnknownException), failure?.GetType());
        Assert.Single((await observer.GetNode("/queue").ListChildrenAsync(Cancellation)).Children);
    }

    [Fact]
    public async Task User_reaches_only_the_permitted_subtrees_until_revoked()
    {
        await using var cluster = new TestCluster(1, adminToken: AdminToken);
        await cluster.StartMemberAsync(1);
        await using var admin = new OrdoClient(CreateOptions(cluster, AdminToken));
        await admin.CreateAllAsync("/apps", "/apps/shop2", "/shared");
        await admin.Admin.CreateUserAsync(
            "shop",
            new()
            {
                Permissions = new() { Write = ["/apps/shop"], Read = ["/shared"] },
                Token = UserToken,
            },
            Cancellation
        );
        await using var user = new OrdoClient(CreateOptions(cluster, UserToken));

        await user.GetNode("/apps/shop/a/b").CreateAsync(default, WithParents, Cancellation);
        await AssertRejectedAsync(NodeAccessDenied, user.CreateAllAsync("/shared/a"));
        foreach (var path in new[] { "/apps/shop2", "/missing" })
        {
            await AssertRejectedAsync(NodeAccessDenied, user.GetNode(path).GetAsync(Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, user.GetNode(path).GetMetadataAsync(Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, user.GetNode(path).ListChildrenAsync(Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, user.GetNode(path).GetSubtreeAsync(Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, user.StartWatch(path, after: null).NextAsync());
        }

        await using var watch = user.StartWatch(
            "/shared",
            (await user.GetNode("/shared").GetAsync(Cancellation))!.Position
        );
        var waiting = watch.NextAsync();
        await admin.Admin.DeleteUserAsync("shop", Cancellation);
        await admin.CreateAllAsync("/shared/secret");
        await AssertRejectedAsync(Unauthenticated, waiting);
    }

    private static OrdoClientOptions CreateOptions(TestCluster cluster, string? token = null) =>
        new()
        {
            Endpoints = [.. cluster.MemberConfigEntries.Select(member => $"127.0.0.1:{member.ApiPort}")],
            Timeout = Eventually.DefaultTimeout,
            StallTimeout = Eventually.DefaultTimeout,
            Token = token,
        };
}
