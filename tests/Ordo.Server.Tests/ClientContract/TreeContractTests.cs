using Ordo.Client;
using Ordo.Server.Runtime;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;

namespace Ordo.Server.Tests.ClientContract;

[Kind(TestKind.RealTime)]
public sealed class TreeContractTests(ClientContractFixture clients) : IClassFixture<ClientContractFixture>
{
    private const int LongNameLength = 4000;

    private static readonly NodeOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Node_is_created_changed_and_deleted_by_version(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var path = $"{root}/a/b/c";
        await client.GetNode(path).CreateAsync(Utf8("one"), WithParents, Cancellation);
        var metadata = (
            await client.GetNode(path).UpdateAsync(Utf8("three"), expectedVersion: 0, Cancellation)
        ).Metadata!;
        Assert.Equal((1, 5, null), (metadata.Version, metadata.DataLength, metadata.LeaseId));
        Assert.Equal(metadata, await client.GetNode(path).GetMetadataAsync(Cancellation));
        Assert.Equal(Utf8("three"), (await client.GetNode(path).GetAsync(Cancellation))!.Data.ToArray());

        await AssertRejectedAsync(VersionMismatch, client.GetNode(path).UpdateAsync(Utf8("x"), 0, Cancellation), path);
        await AssertRejectedAsync(VersionMismatch, client.GetNode(path).DeleteAsync(0, Cancellation), path);
        await AssertRejectedAsync(AlreadyExists, client.CreateAllAsync(path), path);
        await AssertRejectedAsync(NotEmpty, client.GetNode(root).DeleteAsync(cancellationToken: Cancellation), root);

        await client.GetNode(path).DeleteAsync(expectedVersion: 1, Cancellation);
        Assert.Null(await client.GetNode(path).GetAsync(Cancellation));
        Assert.Null(await client.GetNode(path).GetMetadataAsync(Cancellation));
        await AssertRejectedAsync(NodeNotFound, client.GetNode(path).ListChildrenAsync(Cancellation), path);
        await AssertRejectedAsync(NodeNotFound, client.CreateAllAsync($"{path}/d"), "The parent of");
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Invalid_and_oversized_requests_are_rejected(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        await AssertRejectedAsync(Invalid, client.GetNode("a").GetAsync(Cancellation), "Invalid path 'a'");
        await AssertRejectedAsync(Invalid, client.CreateAllAsync("/a//b"), "Invalid path");
        await AssertRejectedAsync(Invalid, client.CommitAsync([], cancellationToken: Cancellation));
        await AssertRejectedAsync(Invalid, client.GetNode(root).UpdateAclAsync([], cancellationToken: Cancellation));
        await AssertRejectedAsync(Rejected, client.GetNode("/").DeleteRecursiveAsync(Cancellation), "built in");
        await Assert.ThrowsAsync<ArgumentException>(() =>
            client.GetNode(root).UpdateAsync(new byte[1024 * 1024], cancellationToken: Cancellation)
        );

        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(i + 1, (await client.GetNode(root).GetSubtreeAsync(Cancellation)).Count);
            await client.GetNode($"{root}/{i}").CreateAsync(new byte[1023 * 1024], cancellationToken: Cancellation);
        }

        await AssertRejectedAsync(Rejected, client.GetNode(root).GetSubtreeAsync(Cancellation), "3 MiB");
        await client.GetNode(root).DeleteRecursiveAsync(Cancellation);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Concurrent_writes_to_related_nodes_keep_their_order(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var parents = Enumerable.Range(0, 20).Select(i => client.GetNode($"{root}/{i}")).ToList();
        var children = Enumerable.Range(0, 20).Select(i => client.GetNode($"{root}/{i}/child")).ToList();

        // Each write is rejected if it overtakes the one before it in its subtree.
        List<Task> writes =
        [
            .. parents.Select(node => node.CreateAsync(Utf8("a"), cancellationToken: Cancellation)),
            .. children.Select(node => node.CreateAsync(Utf8("b"), cancellationToken: Cancellation)),
            .. children.SelectMany(node =>
                Enumerable.Range(0, 2).Select(version => node.UpdateAsync(Utf8("c"), version, Cancellation))
            ),
            .. children.Select(node => node.DeleteAsync(expectedVersion: 2, Cancellation)),
            .. parents.Select(node => node.DeleteAsync(expectedVersion: 0, Cancellation)),
        ];
        await Task.WhenAll(writes);

        Assert.Empty((await client.GetNode(root).ListChildrenAsync(Cancellation)).Children);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Transaction_takes_effect_completely_or_not_at_all(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var create = NodeOperation.Create($"{root}/", options: new() { Sequential = true });
        var failing = client.CommitAsync([create, NodeOperation.Check(root, 1)], cancellationToken: Cancellation);
        await AssertRejectedAsync(VersionMismatch, failing, "Operation 2 of 2");

        var results = await client.CommitAsync(
            [create, create, NodeOperation.Check(root, 0)],
            cancellationToken: Cancellation
        );
        Assert.Equal([$"{root}/0000000000", $"{root}/0000000001", root], results.Select(result => result.Path));
        Assert.Null(results[2].Metadata);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Options_set_the_lifetime_of_a_node(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var container = await client
            .GetNode($"{root}/c")
            .CreateAsync(default, new() { Mode = NodeMode.Container }, Cancellation);
        var expiring = await client
            .GetNode($"{root}/t")
            .CreateAsync(default, LongTtl with { Mode = NodeMode.Ttl }, Cancellation);

        var stored = await clients.Member.ReadAsync(
            state => state.GetView<StateMachine.ITreeView>().Current,
            local: false,
            Eventually.DefaultTimeout
        );
        Assert.Equal(StateMachine.NodeLifetime.Container, stored.Value!.Find(container.Path)!.Lifetime);
        Assert.Equal(3_600_000, stored.Value.Find(expiring.Path)!.TtlMs);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Many_children_are_listed_and_deleted_recursively(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var names = Enumerable.Range(1000, 1001).Select(number => $"n{number}").ToList();
        await client.CreateAllAsync(names.Select(name => $"{root}/{name}"));
        await client.CreateAllAsync($"{root}/n2000/a", $"{root}/n2000/a/b");
        Assert.Equal(names, (await client.GetNode(root).ListChildrenAsync(Cancellation)).Children);

        await client.GetNode(root).DeleteRecursiveAsync(Cancellation);
        Assert.Empty(await client.GetNode(root).GetSubtreeAsync(Cancellation));
        Assert.False(await client.GetNode(root).DeleteRecursiveAsync(Cancellation));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Disposing_an_ephemeral_node_deletes_it_but_not_a_successor(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var first = await client.GetNode($"{root}/e").CreateEphemeralAsync(default, LongTtl, Cancellation);
        await client.GetNode(first.Path).DeleteAsync(cancellationToken: Cancellation);
        var second = await client.GetNode(first.Path).CreateEphemeralAsync(default, LongTtl, Cancellation);
        await first.DisposeAsync();
        Assert.Equal(second.LeaseId, (await client.GetNode(second.Path).GetMetadataAsync(Cancellation))!.LeaseId);

        await second.DisposeAsync();
        await Eventually.TrueAsync("the node is deleted", async () =>
            await client.GetNode(second.Path).GetAsync(Cancellation) is null
        );
        Assert.False(second.Lost.IsCancellationRequested);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Fenced_write_needs_the_current_token(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var job = clients.GetClient(transport).GetLock($"job-{transport}", new() { Ttl = TimeSpan.FromHours(1) });
        await using var held = await job.AcquireAsync(Cancellation);
        var stale = new LockFence(job.Name, held.Token - 1);
        var node = client.GetNode($"{root}/a");
        await AssertRejectedAsync(
            StaleFencingToken,
            node.WithFence(stale).CreateAsync(cancellationToken: Cancellation)
        );
        await AssertRejectedAsync(
            StaleFencingToken,
            client.CommitAsync([NodeOperation.Create(node.Path)], stale, Cancellation)
        );
        await node.WithFence(held.Fence).CreateAsync(cancellationToken: Cancellation);
        await client.CommitAsync([NodeOperation.Delete(node.Path)], held.Fence, Cancellation);
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Acl_hides_a_node_from_reads_and_watches(Transport transport)
    {
        var (client, root, start) = await CreateRootAsync(transport);
        NodeAclEntry[] acl =
        [
            new()
            {
                Permissions = AclPermissions.All,
                Scheme = "digest",
                Id = "bob:hash",
            },
        ];
        var secret = $"{root}/secret";
        Assert.Throws<ArgumentException>(() => new NodeOptions { Acl = [] });
        await client.GetNode(secret).CreateAsync(Utf8("x"), new() { Acl = acl }, Cancellation);
        var open = $"{root}/open";
        await client.GetNode(open).CreateAsync(cancellationToken: Cancellation);
        await client
            .GetNode(open)
            .UpdateAclAsync([.. acl, new() { Permissions = AclPermissions.Read }], expectedAclVersion: 0, Cancellation);

        await AssertRejectedAsync(NodeAccessDenied, client.GetNode(secret).GetAsync(Cancellation), secret);
        await AssertRejectedAsync(NodeAccessDenied, client.GetNode(secret).ListChildrenAsync(Cancellation));
        Assert.NotNull(await client.GetNode(secret).GetMetadataAsync(Cancellation));
        var nodes = await client.GetNode(root).GetSubtreeAsync(Cancellation);
        Assert.Equal([root, open], nodes.Select(node => node.Path));
        Assert.Equal(["bob:x", "anyone"], nodes[1].Acl.Select(entry => entry.Id));
        await using var watch = client.StartWatch(root, start);
        Assert.Equal($"Created {open}", await watch.NextAsync());
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Watch_reports_each_transaction_in_its_scope_after_a_read(Transport transport)
    {
        var (client, root, _) = await CreateRootAsync(transport);
        var position = (await client.GetNode(root).GetAsync(Cancellation))!.Position;
        await client.CreateAllAsync($"{root}/a", $"{root}-sibling", $"{root}/a/b");
        await client.GetNode($"{root}/a/b").DeleteAsync(cancellationToken: Cancellation);
        await using var subtree = client.StartWatch(root, position);
        Assert.Equal($"Created {root}/a, Created {root}/a/b", await subtree.NextAsync());
        Assert.Equal($"Deleted {root}/a/b", await subtree.NextAsync());

        await using var node = client.StartWatch(root, position, recursive: false);
        var waiting = Task.WhenAll(subtree.NextAsync(), node.NextAsync());
        await client.GetNode(root).UpdateAsync(Utf8("x"), cancellationToken: Cancellation);
        Assert.All(await waiting, item => Assert.Equal($"Updated {root}", item));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Watch_keeps_transactions_whole_across_pages(Transport transport)
    {
        var (client, root, start) = await CreateRootAsync(transport);
        var path = await WriteHistoryAsync(client, root, transactions: 3, changesEach: 50);
        await using var watch = client.StartWatch(root, start);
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
        var (client, root, start) = await CreateRootAsync(transport);
        await WriteHistoryAsync(
            client,
            root,
            transactions: 11,
            changesEach: RecentTreeChanges.MaxBytes / LongNameLength / 10
        );
        foreach (var position in new long?[] { start, null, long.MaxValue })
        {
            await using var watch = client.StartWatch(root, position);
            Assert.Equal("missed", await watch.NextAsync());
            await client.GetNode(root).UpdateAsync(Utf8("x"), cancellationToken: Cancellation);
            Assert.Equal($"Updated {root}", await watch.NextAsync());
        }
    }

    /// <summary>Creates a node with a long name, sets it repeatedly, and returns its path.</summary>
    private static async Task<string> WriteHistoryAsync(
        IOrdoClient client,
        string root,
        int transactions,
        int changesEach
    )
    {
        var path = $"{root}/{new string('n', LongNameLength)}";
        await client.GetNode(path).CreateAsync(cancellationToken: Cancellation);
        for (var i = 0; i < transactions; i++)
        {
            await client.CommitAsync(
                [.. Enumerable.Repeat(NodeOperation.Update(path, default), changesEach)],
                cancellationToken: Cancellation
            );
        }

        return path;
    }

    private async Task<(IOrdoClient Client, string Root, long Position)> CreateRootAsync(Transport transport)
    {
        var client = clients.GetClient(transport);
        var root = $"/{Guid.NewGuid():N}";
        return (client, root, await client.CreateAllAsync(root));
    }
}
