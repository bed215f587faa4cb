using Ordo.Client;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;
using ListChildrenRequest = Ordo.Protocol.V1.ListChildrenRequest;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Tests the results of recursive listing and deletion, and how many requests they need.</summary>
[Kind(TestKind.RealTime)]
public sealed class SubtreeContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private readonly string _root = $"/{Guid.NewGuid():N}";

    private OrdoClient Client => (OrdoClient)clients.GetClient(Transport.Network);

    [Theory]
    [InlineData(2500, 1)]
    [InlineData(12, 3)]
    [InlineData(2, 11)]
    public async Task Subtree_of_any_shape_needs_few_requests(int width, int depth)
    {
        var paths = await CreateTreeAsync(width, depth);

        var listing = await ListAsync();
        Assert.Equal(paths, listing.Paths);
        Assert.InRange(listing.ReadCount, 1, paths.Count / 400);

        // Each write advances the position, even if it fails.
        var before = await GetPositionAsync();
        Assert.True(await Client.GetNode(_root).DeleteRecursiveAsync(Cancellation));
        Assert.InRange(await GetPositionAsync() - before, 1, paths.Count / 25);
        Assert.Null(await Client.GetNode(_root).GetMetadataAsync(Cancellation));
    }

    [Fact]
    public async Task Subtree_with_long_paths_is_listed_and_deleted()
    {
        var paths = await CreateTreeAsync(width: 70, depth: 1, suffix: new string('ü', 2000));
        await Client.CreateAllAsync($"{paths[^1]}/x");
        Assert.Equal([.. paths, $"{paths[^1]}/x"], (await ListAsync()).Paths);
        Assert.True(await Client.GetNode(_root).DeleteRecursiveAsync(Cancellation));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Listing_is_depth_first_and_stops_at_denied_nodes(bool isEarlierVersion)
    {
        await CreateAsync("", "/a", "/a/b", "/a/b/hidden", "/a/c", "/a-b", "/a-b/c", "/z");
        await RestrictAsync("/a/b", AclPermissions.Write);
        await RestrictAsync("/z", AclPermissions.Write);

        var listing = await ListAsync(isEarlierVersion);
        Assert.Equal(InRoot("/a", "/a/b", "/a/c", "/a-b", "/a-b/c", "/z"), listing.Paths);
        Assert.Equal(InRoot("/a/b", "/z"), listing.DeniedPaths);
    }

    [Fact]
    public async Task Node_that_may_not_be_deleted_keeps_its_descendants()
    {
        await CreateAsync("", "/a", "/a/b", "/b", "/b/kept", "/c");
        await CreateAsync([.. Enumerable.Range(100, 300).Select(number => $"/b/kept/{number}")]);
        await RestrictAsync("/b", AclPermissions.Read);
        var paths = (await ListAsync()).Paths;

        var deletion = Client.GetNode(_root).DeleteRecursiveAsync(Cancellation);
        await AssertRejectedAsync(OrdoErrorCode.NodeAccessDenied, deletion, $"{_root}/b/kept'");
        Assert.Equal(paths.Except(InRoot("/a", "/a/b")), (await ListAsync()).Paths);
    }

    [Fact]
    public async Task Leaf_that_may_not_be_read_is_deleted()
    {
        await CreateAsync("", "/a", "/a/b", "/a/c", "/d");
        await RestrictAsync("/a/b", AclPermissions.Write);
        Assert.True(await Client.GetNode(_root).DeleteRecursiveAsync(Cancellation));
    }

    private string[] InRoot(params string[] paths) => [.. paths.Select(path => _root + path)];

    private Task<long> CreateAsync(params string[] paths) => Client.CreateAllAsync(InRoot(paths));

    private Task<NodeResult> RestrictAsync(string path, AclPermissions permissions) =>
        Client
            .GetNode(_root + path)
            .UpdateAclAsync([new() { Permissions = permissions }], cancellationToken: Cancellation);

    private async Task<long> GetPositionAsync() => (await Client.GetNode("/").GetAsync(Cancellation))!.Position;

    /// <summary>Returns the paths below the root, depth first.</summary>
    private async Task<List<string>> CreateTreeAsync(int width, int depth, string suffix = "")
    {
        var paths = GetSubtree(_root, depth).ToList();
        foreach (var batch in paths.Chunk(1000))
        {
            await Client.CreateAllAsync(batch);
        }

        return paths[1..];

        IEnumerable<string> GetSubtree(string path, int levels) =>
            Enumerable
                .Range(0, levels > 0 ? width : 0)
                .SelectMany(index => GetSubtree($"{path}/{index:D4}{suffix}", levels - 1))
                .Prepend(path);
    }

    private async Task<(List<string> Paths, List<string> DeniedPaths, int ReadCount)> ListAsync(
        bool isEarlierVersion = false
    )
    {
        var readCount = 0;
        var lister = new SubtreeLister(request =>
        {
            readCount++;
            return Client.ReadInvoker.InvokeReadAsync(
                static (member, page, call) => member.Tree.ListChildrenAsync(page, call),
                isEarlierVersion ? new ListChildrenRequest(request) { IncludeSubtrees = false } : request,
                Cancellation
            );
        });
        List<string> deniedPaths = [];
        var firstPage = await lister.ReadPageAsync(_root);
        var groups = await lister.ListPathsAsync(firstPage, deniedPaths).ToListAsync(Cancellation);
        return ([.. groups.SelectMany(group => group)], deniedPaths, readCount);
    }
}
