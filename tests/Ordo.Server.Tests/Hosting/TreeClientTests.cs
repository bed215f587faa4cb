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
        await using var watch = watcher.Tree.StartWatch("/app", await writer.Tree.CreateAllAsync("/app"));
        await writer.Tree.CreateAllAsync("/app/before");
        Assert.Equal("Created /app/before", await watch.NextAsync());

        var waiting = watch.NextAsync();
        await cluster.StopMemberAsync((await watcher.DescribeClusterAsync(Cancellation)).RespondingMemberId);
        await cluster.WaitForLeaderAsync();
        await writer.Tree.CreateAllAsync("/app/during");
        await writer.Tree.CreateAllAsync("/app/after");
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
        await observer.Tree.CreateAllAsync("/queue");
        await using var proxy = new ResponseDroppingProxy(cluster.MemberConfigEntries[0].ApiPort);
        var options = CreateOptions(cluster);
        options.Endpoints[0] = proxy.ListenAddress;
        options.UseSessions = useSessions;
        await using var client = new OrdoClient(options);
        await client.Tree.CreateAllAsync("/connected");

        proxy.StartDroppingResponses();
        var creation = client.Tree.CreateAsync("/queue/", default, new() { IsSequential = true }, Cancellation);
        await Eventually.TrueAsync("the node exists", async () =>
            await observer.Tree.GetAsync("/queue/0000000000", Cancellation) is not null
        );
        proxy.BreakConnections();

        var failure = await Record.ExceptionAsync(() => creation);
        Assert.Equal(useSessions ? null : typeof(OrdoOutcomeUnknownException), failure?.GetType());
        Assert.Single((await observer.Tree.GetChildrenAsync("/queue", Cancellation)).Names);
    }

    [Fact]
    public async Task User_reaches_only_the_permitted_subtrees_until_revoked()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { FirstAdminToken = AdminToken },
        };
        await cluster.StartMemberAsync(1);
        await using var admin = new OrdoClient(CreateOptions(cluster, AdminToken));
        await admin.Tree.CreateAllAsync("/apps", "/apps/shop2", "/shared");
        await admin.Admin.GrantAsync(
            "shop",
            new() { Write = ["/apps/shop"], Read = ["/shared"] },
            UserToken,
            cancellationToken: Cancellation
        );
        await using var user = new OrdoClient(CreateOptions(cluster, UserToken));
        var tree = user.Tree;

        await tree.CreateAsync("/apps/shop/a/b", default, WithParents, Cancellation);
        await AssertRejectedAsync(NodeAccessDenied, tree.CreateAllAsync("/shared/a"));
        foreach (var path in new[] { "/apps/shop2", "/missing" })
        {
            await AssertRejectedAsync(NodeAccessDenied, tree.GetAsync(path, Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, tree.GetMetadataAsync(path, Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, tree.GetChildrenAsync(path, Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, tree.GetSubtreeAsync(path, Cancellation));
            await AssertRejectedAsync(NodeAccessDenied, tree.StartWatch(path, after: null).NextAsync());
        }

        await using var watch = tree.StartWatch("/shared", (await tree.GetAsync("/shared", Cancellation))!.Position);
        var waiting = watch.NextAsync();
        await admin.Admin.RevokeAsync("shop", Cancellation);
        await admin.Tree.CreateAllAsync("/shared/secret");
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
