using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the snapshot section of the tree.</summary>
public sealed class TreeSnapshotTests
{
    private const int EndRecordBytes = 18;

    private static readonly TreeNode Node = new("/a") { CreatedPosition = 1, ModifiedPosition = 1 };
    private static readonly TreeNode Ephemeral = Node with { Lifetime = NodeLifetime.Ephemeral, LeaseId = 1 };
    private static readonly TreeNode Child = Node with { Path = "/a/b" };

    private static readonly Dictionary<string, byte[][]> InvalidRecords = new()
    {
        ["unknown kind"] =
        [
            [3, .. Encode(Node)[1..]],
        ],
        ["key without a depth"] =
        [
            [TreeNode.RecordKind, 1, 0, 0],
        ],
        ["wrong depth"] =
        [
            [.. Encode(Node)[..4], 2, .. Encode(Node)[5..]],
        ],
        ["truncated node"] = [Encode(Node)[..^1]],
        ["invalid path"] = [Encode(Node with { Path = "/.." })],
        ["duplicate node"] = [Encode(Node), Encode(Node)],
        ["duplicate ephemeral node"] = [Encode(Ephemeral), Encode(Ephemeral)],
        ["descending nodes"] = [Encode(Child), Encode(Node)],
        ["ephemeral parent"] = [Encode(Ephemeral), Encode(Child), EncodeStatistics("/a")],
        ["unknown lifetime"] = [Encode(Node with { Lifetime = (NodeLifetime)4 })],
        ["unknown lease"] = [Encode(Ephemeral with { LeaseId = 2 })],
        ["persistent node with a lease"] = [Encode(Node with { LeaseId = 1 })],
        ["statistics without a node"] = [EncodeStatistics("/a")],
        ["duplicate statistics"] = [EncodeStatistics("/"), EncodeStatistics("/")],
        ["statistics with trailing bytes"] =
        [
            [.. EncodeStatistics("/"), 0],
        ],
        ["node after statistics"] = [EncodeStatistics("/"), Encode(Node)],
    };

    public static TheoryData<string> InvalidRecordNames => [.. InvalidRecords.Keys];

    [Fact]
    public void Accepts_the_records_from_which_the_invalid_ones_are_derived()
    {
        LoadAfterRoot(Encode(Node), Encode(Child), EncodeStatistics("/"), EncodeStatistics("/a"));
        LoadAfterRoot(Encode(Ephemeral));
    }

    [Theory]
    [MemberData(nameof(InvalidRecordNames))]
    public void Rejects_an_invalid_record(string name) =>
        Assert.Throws<StateCorruptException>(() => LoadAfterRoot(InvalidRecords[name]));

    [Fact]
    public void Rejects_a_snapshot_with_any_flipped_bit()
    {
        var driver = new StateMachineDriver();
        driver.ChangeTree(new CreateNode("/ü", [1], NodeLifetime.Ttl, TtlMs: 1000));
        driver.CreateEphemeral("/ü/b", driver.GrantLease());
        var snapshot = driver.State.ToSnapshotBytes();

        for (var bit = 8 * snapshot.AsSpan().LastIndexOf("tree"u8); bit < 8 * snapshot.Length; bit++)
        {
            byte[] damaged = [.. snapshot];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            var exception = Record.Exception(() => SnapshotHelpers.LoadStateFromSnapshot(damaged));
            Assert.True(exception is StateCorruptException or SnapshotFormatException, $"bit {bit}: {exception}");
        }
    }

    [Fact]
    public void A_flipped_bit_in_memory_is_detected_even_after_the_node_is_overwritten()
    {
        var driver = new StateMachineDriver();
        driver.ChangeTree(new CreateNode("/a", [1]));

        driver.State.Tree.NodeRecords.EnumerateFrom(TreeKey.GetDescendantPrefix("/", 1)).First()[^1] ^= 1;
        driver.ChangeTree(new SetNodeData("/a", [2]));

        Assert.Throws<StateCorruptException>(driver.State.CreateSnapshot().VerifyContentHash);
    }

    [Fact]
    public void A_state_from_a_snapshot_has_the_same_results_indexes_and_usage_as_the_original()
    {
        var seed = TestSeed.Get();
        var random = new SeededRandom((ulong)seed);
        var original = new StateMachineDriver();
        AccessUser[] users =
        [
            original.CreateOrUpdateUserWithPermission("root", Permission.Admin),
            original.CreateOrUpdateUserWithPermission("app", Permission.Write, "/ü"),
        ];
        for (var step = 0; step < TestRun.ChooseCount(usual: 1000, exhaustive: 2000); step++)
        {
            var user = users[random.Next(2)];
            var lease = original.State.Leases.EnumerateAfter(0).FirstOrDefault(lease => lease.OwnerUserId == user.Id);
            var command = lease.Id == 0 ? new CreateLeaseCommand(1000) : CreateRandomCommand(random, lease);
            var snapshot = original.State.CreateSnapshot();
            original.ClusterTimeMs += random.Next(100);
            original.WallClockMs = random.Next(100_000);
            var result = original.ApplyAs(user.TokenPrincipal, command);

            // The snapshot is written after the command, which must not affect it.
            var copy = new StateMachineDriver(SnapshotHelpers.LoadStateFromSnapshot(snapshot.ToBytes()))
            {
                ClusterTimeMs = original.ClusterTimeMs,
                WallClockMs = original.WallClockMs,
            };
            Assert.True(
                copy.ApplyAs(user.TokenPrincipal, command) == result
                    && Summarize(copy.State).SequenceEqual(Summarize(original.State)),
                $"seed {seed}, step {step}"
            );
        }

        object[] Summarize(OrdoState state) =>
            [
                state.Hash,
                state.Quotas.Memory.UsedBytes,
                .. users.Select(user => state.Quotas.GetUsage(QuotaResource.Tree, user)),
                state.Tree.NodeCount,
                .. state.Tree.SweepQueue,
                .. state.Tree.LeaseIds.SelectMany(state.Tree.GetEphemerals),
            ];
    }

    private static Command CreateRandomCommand(SeededRandom random, LeaseState lease)
    {
        var path = string.Concat(
            Enumerable.Range(0, 1 + random.Next(3)).Select(_ => random.NextBool(0.5) ? "/a" : "/ü")
        );
        var data = random.NextBool(0.8) ? new byte[random.Next(200)] : null;
        var lifetime = (NodeLifetime)random.Next(4);
        var create = new CreateNode(path, data, lifetime, TtlMs: lifetime == NodeLifetime.Ttl ? 2000 : 0);
        return random.Next(20) switch
        {
            0 => new DeleteLeaseCommand(lease.Id),
            1 => new SweepTreeCommand(),
            2 => Update(new SetNodeAcl(path, [AclEntry.Open, new(NodePermissions.Read, AclEntry.DigestScheme, "a:b")])),
            3 => Update(create, new CheckNode("/missing")),
            4 => Update(new SetNodeData("/", data)),
            < 8 => Update(new SetNodeData(path, data)),
            < 14 => Update(new DeleteNode(path)),
            _ => Update(create),
        };

        UpdateTreeCommand Update(params TreeOperation[] operations) =>
            new(operations, AclIdentity.Anyone, lease.Id, lease.LastWrite.GetNext());
    }

    private static byte[] Encode(TreeNode node)
    {
        var writer = new ByteWriter();
        node.WriteTo(writer);
        return writer.ToArray();
    }

    private static byte[] EncodeStatistics(string path)
    {
        var writer = new ByteWriter();
        new ChildStatistics(Count: 1, CreatedCount: 1, ChangedPosition: 1, ChangedAtMs: 0).WriteTo(writer, path);
        return writer.ToArray();
    }

    /// <summary>Loads a snapshot without its end record, so that the hash cannot cause a rejection.</summary>
    private static void LoadAfterRoot(params byte[][] records)
    {
        var driver = new StateMachineDriver();
        driver.GrantLease();
        var snapshot = new ByteWriter();
        snapshot.WriteBytes(driver.State.ToSnapshotBytes().AsSpan(..^EndRecordBytes));
        snapshot.WriteLengthPrefixedBytes([StateSnapshot.SectionHeaderKind, 4, .. "tree"u8, 1]);
        foreach (var record in records.Prepend(Encode(new TreeNode(TreePath.Root))))
        {
            snapshot.WriteLengthPrefixedBytes(record);
        }

        new StateSnapshotLoader().LoadChunk(snapshot.WrittenSpan);
    }
}
