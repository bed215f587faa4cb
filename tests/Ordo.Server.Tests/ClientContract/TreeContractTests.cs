using Ordo.Client;
using Ordo.Server.Runtime;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;

namespace Ordo.Server.Tests.ClientContract;

[Kind(TestKind.RealTime)]
public sealed class TreeContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private const int LongNameLength = 4000;

    private static readonly CreateNodeOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Node_is_created_changed_and_deleted_by_version(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var path = await tree.CreateAsync($"{root}/a/b/c", Utf8("one"), WithParents, Cancellation);
        var metadata = await tree.SetAsync(path, Utf8("three"), expectedVersion: 0, Cancellation);
        Assert.Equal((1, 5, null), (metadata.Version, metadata.DataLength, metadata.LeaseId));
        Assert.Equal(metadata, await tree.GetMetadataAsync(path, Cancellation));
        Assert.Equal(Utf8("three"), (await tree.GetAsync(path, Cancellation))!.Data.ToArray());

        await AssertRejectedAsync(NodeVersionMismatch, tree.SetAsync(path, Utf8("x"), 0, Cancellation), path);
        await AssertRejectedAsync(NodeVersionMismatch, tree.DeleteAsync(path, 0, Cancellation), path);
        await AssertRejectedAsync(NodeExists, tree.CreateAllAsync(path), path);
        await AssertRejectedAsync(NodeNotEmpty, tree.DeleteAsync(root, cancellationToken: Cancellation), root);

        await tree.DeleteAsync(path, expectedVersion: 1, Cancellation);
        Assert.Null(await tree.GetAsync(path, Cancellation));
        Assert.Null(await tree.GetMetadataAsync(path, Cancellation));
        await AssertRejectedAsync(NodeNotFound, tree.GetChildrenAsync(path, Cancellation), path);
        await AssertRejectedAsync(NodeNotFound, tree.CreateAllAsync($"{path}/d"), "The parent of");
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Invalid_and_oversized_requests_are_rejected(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        await AssertRejectedAsync(InvalidRequest, tree.GetAsync("a", Cancellation), "Invalid path 'a'");
        await AssertRejectedAsync(InvalidRequest, tree.CreateAllAsync("/a//b"), "Invalid path");
        await AssertRejectedAsync(InvalidRequest, tree.CommitAsync([], Cancellation));
        await AssertRejectedAsync(InvalidNodeOperation, tree.SetAclAsync(root, [], cancellationToken: Cancellation));
        await AssertRejectedAsync(InvalidNodeOperation, tree.DeleteRecursiveAsync("/", Cancellation), "built in");
        await Assert.ThrowsAsync<ArgumentException>(() =>
            tree.SetAsync(root, new byte[1024 * 1024], cancellationToken: Cancellation)
        );

        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(i + 1, (await tree.GetSubtreeAsync(root, Cancellation)).Count);
            await tree.CreateAsync($"{root}/{i}", new byte[1023 * 1024], cancellationToken: Cancellation);
        }

        await AssertRejectedAsync(InvalidNodeOperation, tree.GetSubtreeAsync(root, Cancellation), "3 MiB");
        await tree.DeleteRecursiveAsync(root, Cancellation);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Transaction_takes_effect_completely_or_not_at_all(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var create = NodeOperation.Create($"{root}/", options: new() { IsSequential = true });
        var failing = tree.CommitAsync([create, NodeOperation.Check(root, 1)], Cancellation);
        await AssertRejectedAsync(NodeVersionMismatch, failing, "Operation 2 of 2");

        var results = await tree.CommitAsync([create, create, NodeOperation.Check(root, 0)], Cancellation);
        Assert.Equal([$"{root}/0000000000", $"{root}/0000000001", root], results.Select(result => result.Path));
        Assert.Null(results[2].Metadata);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Options_set_the_lifetime_of_a_node(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var container = await tree.CreateAsync($"{root}/c", default, new() { IsContainer = true }, Cancellation);
        var expiring = await tree.CreateAsync($"{root}/t", default, LongTtl, Cancellation);

        var stored = await clients.Member.ReadAsync(
            state => state.GetView<StateMachine.ITreeView>().Current,
            local: false,
            Eventually.DefaultTimeout
        );
        Assert.Equal(StateMachine.NodeLifetime.Container, stored.Value!.Find(container)!.Lifetime);
        Assert.Equal(3_600_000, stored.Value.Find(expiring)!.TtlMs);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Many_children_are_listed_and_deleted_recursively(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var names = Enumerable.Range(1000, 1001).Select(number => $"n{number}").ToList();
        await tree.CreateAllAsync(names.Select(name => $"{root}/{name}"));
        await tree.CreateAllAsync($"{root}/n2000/a", $"{root}/n2000/a/b");
        Assert.Equal(names, (await tree.GetChildrenAsync(root, Cancellation)).Names);

        await tree.DeleteRecursiveAsync(root, Cancellation);
        Assert.Empty(await tree.GetSubtreeAsync(root, Cancellation));
        await AssertRejectedAsync(NodeNotFound, tree.DeleteRecursiveAsync(root, Cancellation));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Disposing_an_ephemeral_node_deletes_it_but_not_a_successor(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var first = await tree.CreateEphemeralAsync($"{root}/e", default, LongTtl, Cancellation);
        await tree.DeleteAsync(first.Path, cancellationToken: Cancellation);
        var second = await tree.CreateEphemeralAsync(first.Path, default, LongTtl, Cancellation);
        await first.DisposeAsync();
        Assert.Equal(second.LeaseId, (await tree.GetMetadataAsync(second.Path, Cancellation))!.LeaseId);

        await second.DisposeAsync();
        await Eventually.TrueAsync("the node is deleted", async () =>
            await tree.GetAsync(second.Path, Cancellation) is null
        );
        Assert.False(second.Lost.IsCancellationRequested);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Fenced_write_needs_the_current_token(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var job = clients.GetClient(transport).Lock($"job-{transport}", new() { Ttl = TimeSpan.FromHours(1) });
        await using var held = await job.AcquireAsync(Cancellation);
        var stale = tree.WithFence(new LockFence(job.Name, held.Token - 1));
        await AssertRejectedAsync(StaleFencingToken, stale.CreateAllAsync($"{root}/a"));
        await tree.WithFence(held.Fence).CreateAllAsync($"{root}/a");
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Acl_hides_a_node_from_reads_and_watches(Transport transport)
    {
        var (tree, root, start) = await CreateRootAsync(transport);
        NodeAclEntry[] acl = [new(AclPermissions.All, "digest", "bob:hash")];
        var secret = await tree.CreateAsync($"{root}/secret", Utf8("x"), new() { Acl = acl }, Cancellation);
        var open = await tree.CreateAsync($"{root}/open", cancellationToken: Cancellation);
        await tree.SetAclAsync(open, [.. acl, new(AclPermissions.Read)], expectedAclVersion: 0, Cancellation);

        await AssertRejectedAsync(NodeAccessDenied, tree.GetAsync(secret, Cancellation), secret);
        await AssertRejectedAsync(NodeAccessDenied, tree.GetChildrenAsync(secret, Cancellation));
        Assert.NotNull(await tree.GetMetadataAsync(secret, Cancellation));
        var nodes = await tree.GetSubtreeAsync(root, Cancellation);
        Assert.Equal([root, open], nodes.Select(node => node.Path));
        Assert.Equal(["bob:x", "anyone"], nodes[1].Acl.Select(entry => entry.Id));
        await using var watch = tree.StartWatch(root, start);
        Assert.Equal($"Created {open}", await watch.NextAsync());
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Watch_reports_each_transaction_in_its_scope_after_a_read(Transport transport)
    {
        var (tree, root, _) = await CreateRootAsync(transport);
        var position = (await tree.GetAsync(root, Cancellation))!.Position;
        await tree.CreateAllAsync($"{root}/a", $"{root}-sibling", $"{root}/a/b");
        await tree.DeleteAsync($"{root}/a/b", cancellationToken: Cancellation);
        await using var subtree = tree.StartWatch(root, position);
        Assert.Equal($"Created {root}/a, Created {root}/a/b", await subtree.NextAsync());
        Assert.Equal($"Deleted {root}/a/b", await subtree.NextAsync());

        await using var node = tree.StartWatch(root, position, recursive: false);
        var waiting = Task.WhenAll(subtree.NextAsync(), node.NextAsync());
        await tree.SetAsync(root, Utf8("x"), cancellationToken: Cancellation);
        Assert.All(await waiting, item => Assert.Equal($"DataChanged {root}", item));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Watch_keeps_transactions_whole_across_pages(Transport transport)
    {
        var (tree, root, start) = await CreateRootAsync(transport);
        var path = await WriteHistoryAsync(tree, root, transactions: 3, changesEach: 50);
        await using var watch = tree.StartWatch(root, start);
        Assert.Equal($"Created {path}", await watch.NextAsync());
        for (var i = 0; i < 3; i++)
        {
            await watch.NextAsync();
            Assert.Equal(50, watch.Current.Changes.Count);
        }
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Watch_reports_missed_changes_and_then_continues(Transport transport)
    {
        var (tree, root, start) = await CreateRootAsync(transport);
        await WriteHistoryAsync(tree, root, transactions: 11, changesEach: TreeHistory.MaxBytes / LongNameLength / 10);
        foreach (var position in new long?[] { start, null, long.MaxValue })
        {
            await using var watch = tree.StartWatch(root, position);
            Assert.Equal("missed", await watch.NextAsync());
            await tree.SetAsync(root, Utf8("x"), cancellationToken: Cancellation);
            Assert.Equal($"DataChanged {root}", await watch.NextAsync());
        }
    }

    /// <summary>Creates a node with a long name, sets it repeatedly, and returns its path.</summary>
    private static async Task<string> WriteHistoryAsync(ITree tree, string root, int transactions, int changesEach)
    {
        var path = await tree.CreateAsync($"{root}/{new string('n', LongNameLength)}", cancellationToken: Cancellation);
        for (var i = 0; i < transactions; i++)
        {
            await tree.CommitAsync([.. Enumerable.Repeat(NodeOperation.Set(path, default), changesEach)], Cancellation);
        }

        return path;
    }

    private async Task<(ITree Tree, string Root, long Position)> CreateRootAsync(Transport transport)
    {
        var tree = clients.GetClient(transport).Tree;
        var root = $"/{Guid.NewGuid():N}";
        return (tree, root, await tree.CreateAllAsync(root));
    }
}
