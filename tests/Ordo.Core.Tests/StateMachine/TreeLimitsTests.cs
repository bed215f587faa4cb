using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the limits of the tree, and that everything within them fits in the log and in a snapshot.</summary>
public sealed class TreeLimitsTests
{
    private static readonly string LongestPath = "/" + new string('€', (TreePath.MaxBytes - 1) / 3);
    private static readonly AclIdentity LargestIdentity = new([.. Enumerable.Repeat(new string('€', 256), 16)], 1);

    /// <summary>An entry that fills an ACL. Everything but its ID takes 11 bytes.</summary>
    private static readonly AclEntry LargestEntry = new(
        NodePermissions.All,
        AclEntry.DigestScheme,
        "user:".PadRight(TreeRules.MaxAclBytes - 11, 'x')
    );

    /// <summary>The ways to fill a command to a size. All numbers have their longest encoding.</summary>
    private static readonly Dictionary<string, Func<int, TreeOperation[]>> Transactions = new()
    {
        ["data"] = size => [new SetNodeData("/", new byte[size], int.MinValue)],
        ["path"] = size => [new DeleteNode(new string('€', size), int.MinValue)],
        ["unpaired surrogates"] = size => [new CheckNode(new string('\uD800', size), int.MinValue)],
        ["ACL entries"] = size => [new SetNodeAcl("/", CreateAcl(size), int.MinValue)],
        ["updates"] = size => [.. Enumerable.Repeat(new SetNodeData("", new byte[600], int.MinValue), size)],
        ["creations"] = size =>
            [.. Enumerable.Repeat(new CreateNode("", new byte[600], TtlMs: long.MinValue, Acl: CreateAcl(1)), size)],
    };

    private readonly StateMachineDriver _driver = new();

    public static TheoryData<string> TransactionNames => [.. Transactions.Keys];

    [Fact]
    public void Long_path_counts_as_more_work_than_data_of_the_same_size()
    {
        var withPath = EstimateWork(new SetNodeData("/" + new string('a', 4_000), []));
        var withData = EstimateWork(new SetNodeData("/", new byte[4_000]));

        Assert.InRange(withPath, 3 * withData, long.MaxValue);

        long EstimateWork(TreeOperation operation) =>
            new UpdateTreeCommand([operation], AclIdentity.Anyone).EstimateWork(_driver.State);
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [MemberData(nameof(TransactionNames))]
    public void The_largest_valid_command_fits_in_the_log(string name)
    {
        const ulong max = ulong.MaxValue;
        var size = 0;
        for (var step = 1 << 20; step > 0; step /= 2)
        {
            size += CreateCommand(size + step).Validate() is null ? step : 0;
        }

        var writer = new ByteWriter();
        CommandCodec.Encode(
            writer,
            new Origin(new MemberId(MemberId.MaxValue), max, max),
            CommandCodec.MaxUnixTimeMs,
            new SessionRequestId(max, max, max),
            CreateCommand(size),
            CommandCodec.MaxUnixTimeMs,
            new Principal(PrincipalKind.Token, max)
        );

        Assert.InRange(writer.Length, CommandCodec.MaxCommandBytes / 2, CommandCodec.MaxCommandBytes);
        Assert.True(CommandCodec.TryRead(writer.WrittenSpan, out _));

        UpdateTreeCommand CreateCommand(int n) =>
            new(Transactions[name](n), LargestIdentity, max, new ConnectionWrite(max, max))
            {
                Fence = new CommandFence(new string('x', ResourceNameRules.MaxLength), long.MaxValue),
            };
    }

    [Fact]
    public void A_command_beyond_a_limit_is_invalid()
    {
        var check = new CheckNode("/");
        UpdateTreeCommand[] commands =
        [
            new([.. Enumerable.Repeat(check, TreeRules.MaxOperations + 1)], AclIdentity.Anyone),
            new([check, new SetNodeAcl("/", [AclEntry.Open])], AclIdentity.Anyone),
            new([check], new AclIdentity([.. LargestIdentity.DigestIds, "a:b"])),
            new([check], new AclIdentity([LargestIdentity.DigestIds[0] + "x"])),
        ];

        Assert.All(commands, command => Assert.NotNull(command.Validate()));
    }

    [Fact]
    public void The_largest_node_loads_from_a_snapshot()
    {
        _driver.ChangeTree(new CreateNode(LongestPath, new byte[TreeRules.MaxDataBytes], Acl: [LargestEntry]));

        var node = _driver.Restart().State.Tree.Find(LongestPath)!;

        Assert.Equal(TreeRules.MaxDataBytes, node.Data.Length);
        Assert.Equal([LargestEntry], node.Acl.GetEntries());
    }

    [Fact]
    public void A_node_beyond_a_limit_is_rejected()
    {
        var data = new byte[TreeRules.MaxDataBytes + 1];

        AssertStatus(CommandStatus.NodeDataTooLarge, new CreateNode("/a", data));
        AssertStatus(CommandStatus.NodeDataTooLarge, new SetNodeData("/", data));
        AssertStatus(CommandStatus.InvalidPath, new CreateNode(LongestPath + "x", null));
        AssertStatus(CommandStatus.InvalidPath, new CreateNode(LongestPath, null, IsSequential: true));
        AssertStatus(CommandStatus.InvalidAcl, new SetNodeAcl("/", [LargestEntry with { Id = LargestEntry.Id + "x" }]));
        AssertStatus(CommandStatus.InvalidAcl, new SetNodeAcl("/", []));

        var entries = Enumerable
            .Range(0, TreeRules.MaxAclEntries)
            .Select(i => new AclEntry(NodePermissions.All, AclEntry.IpScheme, $"10.0.0.{i}"))
            .ToList();
        AssertStatus(CommandStatus.InvalidAcl, new CreateNode("/entries", null, Acl: [.. entries, AclEntry.Open]));
        AssertStatus(CommandStatus.Ok, new CreateNode("/entries", null, Acl: entries));

        void AssertStatus(CommandStatus status, TreeOperation operation) =>
            Assert.Equal(status, _driver.UpdateTree(operation).Status);
    }

    [Fact]
    public void The_largest_stored_result_loads_from_a_snapshot()
    {
        // No test can reach such positions and versions with commands, so the result is stored directly.
        const ulong position = ulong.MaxValue;
        const long time = CommandCodec.MaxUnixTimeMs;
        const int count = int.MaxValue;
        var stat = new NodeStat(position, position, time, time, count, count, count, position, count, count, position);
        var entry = new TreeOperationResult(stat, long.MaxValue);
        var result = CommandResult.Ok(new UpdatedTree([.. Enumerable.Repeat(entry, TreeRules.MaxOperations)]));
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        var sessions = (SessionTable)_driver.State.Sessions;
        var context = new CommandContext(_driver.State.Position, _driver.ClusterTimeMs);
        sessions.StoreResult(sessions.BeginOrReplayRequest(request, digest: 0, context, out _)!, 1, digest: 0, result);

        Assert.True(_driver.Restart().State.TryGetStoredSessionResult(request.SessionId, 1, out var loaded));
        Assert.Equal(result, loaded);
    }

    [Fact]
    public void The_deepest_tree_loads_from_a_snapshot()
    {
        var path = "/a";
        for (var depth = 1; depth <= TreePath.MaxDepth; depth++, path += "/a")
        {
            _driver.ChangeTree(new CreateNode(path, null));
        }

        Assert.Equal(CommandStatus.InvalidPath, _driver.UpdateTree(new CreateNode(path, null)).Status);
        Assert.Equal(TreePath.MaxDepth - 1, _driver.Restart().State.Tree.CountDescendants("/a"));
    }

    [Fact]
    public void The_ephemeral_nodes_of_a_lease_are_limited()
    {
        var lease = _driver.GrantLease();
        var create = new CreateNode("/", null, NodeLifetime.Ephemeral, IsSequential: true);
        foreach (var batch in Enumerable.Repeat(create, TreeRules.MaxEphemeralsPerLease).Chunk(TreeRules.MaxOperations))
        {
            Assert.Equal(
                CommandStatus.Ok,
                _driver.Apply(new UpdateTreeCommand(batch, AclIdentity.Anyone, lease)).Status
            );
        }

        Assert.Equal(CommandStatus.TooManyEphemerals, _driver.CreateEphemeral("/a", lease));
        Assert.Equal(CommandStatus.Ok, _driver.CreateEphemeral("/a", _driver.GrantLease()));

        _driver.ExpireLease(lease);
        Assert.Equal(["a", "zookeeper"], _driver.State.Tree.EnumerateChildren("/"));
    }

    [Fact]
    public void The_ancestors_in_a_transaction_are_limited()
    {
        var checks = CreateDeepParents().Select(parent => new CheckNode($"{parent}/x")).ToArray();

        Assert.Null(new UpdateTreeCommand([.. checks[1..], .. checks[1..]], AclIdentity.Anyone).Validate());
        Assert.Contains(
            "ancestors",
            new UpdateTreeCommand(checks, AclIdentity.Anyone).Validate(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_ancestors_of_the_nodes_of_a_lease_are_limited()
    {
        var lease = _driver.GrantLease();
        var parents = CreateDeepParents();
        foreach (var parent in parents[1..])
        {
            Assert.Equal(CommandStatus.Ok, _driver.CreateEphemeral($"{parent}/x", lease));
            Assert.Equal(CommandStatus.Ok, _driver.CreateEphemeral($"{parent}/y", lease));
        }

        var restarted = _driver.Restart();
        restarted.ChangeTree(new DeleteNode($"{parents[1]}/x"));
        Assert.Equal(CommandStatus.TooManyEphemerals, restarted.CreateEphemeral($"{parents[0]}/x", lease));
        restarted.ChangeTree(new DeleteNode($"{parents[1]}/y"));
        Assert.Equal(CommandStatus.Ok, restarted.CreateEphemeral($"{parents[0]}/x", lease));
    }

    [Fact]
    public void Ending_a_lease_with_few_nodes_below_many_ancestors_counts_as_expensive()
    {
        var lease = _driver.GrantLease();
        _driver.ChangeTree(new CreateNode("/restricted", null, Acl: [LargestEntry]));
        foreach (var parent in CreateDeepParents()[1..])
        {
            _driver.CreateEphemeral($"{parent}/x", lease);
        }

        Assert.InRange(_driver.State.Leases.EstimateWorkToEnd(lease), CommandWork.Expensive, long.MaxValue);
    }

    [Fact]
    public void A_sweep_stops_after_many_ancestors()
    {
        foreach (var parent in CreateDeepParents().Append(""))
        {
            _driver.ChangeTree(new CreateNode($"{parent}/x", null, NodeLifetime.Ttl, TtlMs: 1));
        }

        _driver.ClusterTimeMs++;
        _driver.Apply(new SweepTreeCommand());

        Assert.Equal("/x", Assert.Single(_driver.State.Tree.SweepQueue).Path);
    }

    [Fact]
    public void The_paths_of_a_lease_are_limited_in_total()
    {
        const int pathLength = 4000;
        var lease = _driver.GrantLease();
        for (var i = 0; i < TreeRules.MaxEphemeralPathBytesPerLease / pathLength; i++)
        {
            Assert.Equal(CommandStatus.Ok, _driver.CreateEphemeral(GetPath(i), lease));
        }

        var restarted = _driver.Restart();
        Assert.Equal(CommandStatus.TooManyEphemerals, restarted.CreateEphemeral("/a", lease));
        restarted.ChangeTree(new DeleteNode(GetPath(0)));
        Assert.Equal(CommandStatus.Ok, restarted.CreateEphemeral("/a", lease));

        static string GetPath(int number) => $"/{number}".PadRight(pathLength, 'x');
    }

    [Theory]
    [InlineData('x', 3000)]
    [InlineData('€', 1000)]
    public void The_size_of_a_transaction_includes_the_bytes_of_its_paths(char letter, int length)
    {
        // The paths alone have 3,001 bytes each, so 350 of them fit and 361 do not.
        var check = new CheckNode("/" + new string(letter, length));

        Assert.Null(Validate(count: 350));
        Assert.Contains("exceed 1 MiB", Validate(count: 361), StringComparison.Ordinal);

        string? Validate(int count) =>
            new UpdateTreeCommand([.. Enumerable.Repeat(check, count)], AclIdentity.Anyone).Validate();
    }

    [Fact]
    public void The_size_of_a_transaction_includes_the_replacements_of_auth_entries()
    {
        var create = new CreateNode("/a", null, Acl: [new(NodePermissions.All, AclEntry.AuthScheme, "")]);
        TreeOperation[] operations = [.. Enumerable.Repeat(create, 1000)];

        Assert.Null(new UpdateTreeCommand(operations, new AclIdentity(["user:hash"])).Validate());
        Assert.NotNull(new UpdateTreeCommand(operations, LargestIdentity).Validate());
    }

    private static AclEntry[] CreateAcl(int count) =>
        [.. Enumerable.Repeat(new AclEntry((NodePermissions)int.MinValue, "€", "€"), count)];

    /// <summary>Creates separate branches. Together with the root, they exceed the limit on ancestors by one.</summary>
    private string[] CreateDeepParents()
    {
        const int depth = 50;
        var parents = new string[TreeRules.MaxAncestors / depth];
        for (var i = 0; i < parents.Length; i++)
        {
            for (var level = 0; level < depth; level++)
            {
                parents[i] += $"/{i}";
                _driver.ChangeTree(new CreateNode(parents[i], null));
            }
        }

        return parents;
    }
}
