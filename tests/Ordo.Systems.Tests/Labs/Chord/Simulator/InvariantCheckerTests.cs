using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Checkers;
using Ordo.Systems.Simulator.Labs.Chord.Churn;
using Ordo.Systems.Simulator.Labs.Chord.World;
using Ordo.Systems.Tests.Labs.Chord.Core.Rings;

namespace Ordo.Systems.Tests.Labs.Chord.Simulator;

/// <summary>Verifies that each checker detects violations of its invariant.</summary>
public sealed class InvariantCheckerTests
{
    [Fact]
    public void Ring_and_successor_list_checkers_detect_a_skipped_node()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(5);
        Assert.Null(ring.RingInvariantViolationMessage);
        nodes[0].ChordNode.RoutingTable.RemoveNode(nodes[0].ChordNode.RoutingTable.Successor);
        Assert.Contains(
            "as its successor instead of",
            new SingleRingChecker().Validate(new GlobalRingState(ring.World)),
            StringComparison.Ordinal
        );
        Assert.NotNull(new SuccessorListChecker().Validate(new GlobalRingState(ring.World)));
    }

    [Fact]
    public void Replica_checker_detects_missing_extra_and_stale_replicas()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(6);
        ring.SaveKeysAndRunUntilStable(nodes[0], 1);
        var view = new GlobalRingState(ring.World);
        var name = new EntryName(IdSpace.FullWidthSha1.HashKey("key 0"), "key 0");
        var replicas = nodes.Where(node => node.ChordNode.Store.Find(name) is not null).ToList();
        var nonReplica = nodes.Find(node => node.ChordNode.Store.Find(name) is null)!;
        var entry = replicas[0].ChordNode.Store.Find(name)!;
        Assert.Equal(3, replicas.Count);
        Assert.Null(new ReplicaPlacementChecker().Validate(view));

        nonReplica.ChordNode.Store.MergeEntry(entry, default);
        Assert.NotNull(new ReplicaPlacementChecker().Validate(view));
        nonReplica.ChordNode.Store.Delete(entry);
        replicas[1].ChordNode.Store.Delete(entry);
        Assert.NotNull(new ReplicaPlacementChecker().Validate(view));
        replicas[1].ChordNode.Store.MergeEntry(StoreEntry.CreateNextVersion(entry, name, "newer", 5, 0), default);
        Assert.NotNull(new ReplicaPlacementChecker().Validate(view));
    }

    [Fact]
    public void Lookup_checker_detects_a_wrong_owner()
    {
        var ring = new SimulatedRingHarness();
        var nodes = StableRingBuilder.Build(ring.World, 3);
        nodes[1]
            .InvokeAndDrainOutbox(
                (node, now) => node.StartInPrecomputedRing(now, nodes[1].Self, [nodes[2].Self, nodes[0].Self], [])
            );
        Assert.Throws<InvariantViolationException>(() => LookupChecker.Check(ring.World, new SeededRandom(1), 20));
    }

    [Fact]
    public void Linearizability_checker_accepts_only_linearizable_histories()
    {
        var put = CreateSuccessfulOperation(OperationKind.Put, "1", 0, 10);
        var laterPut = CreateSuccessfulOperation(OperationKind.Put, "2", 20, 30);
        Assert.True(KeyLinearizabilityChecker.IsLinearizable([put, laterPut, CreateCompletedRead("2", 40, 50)]));
        Assert.False(KeyLinearizabilityChecker.IsLinearizable([put, laterPut, CreateCompletedRead("1", 40, 50)]));
        Assert.False(KeyLinearizabilityChecker.IsLinearizable([put, CreateCompletedRead(null, 40, 50)]));
        Assert.True(
            KeyLinearizabilityChecker.IsLinearizable([
                put,
                CreateSuccessfulOperation(OperationKind.Put, "2", 5, 30),
                CreateCompletedRead("1", 12, 20),
                CreateCompletedRead("2", 15, 40),
            ])
        );
        Assert.False(
            KeyLinearizabilityChecker.IsLinearizable([
                put,
                CreateSuccessfulOperation(OperationKind.Put, "2", 12, 30),
                CreateCompletedRead("2", 13, 15),
                CreateCompletedRead("1", 16, 18),
            ])
        );
        Assert.False(
            KeyLinearizabilityChecker.IsLinearizable([
                put,
                CreateSuccessfulOperation(OperationKind.PutIfAbsent, "2", 20, 30),
            ])
        );

        // A pending operation may take effect at any later time, or never. A rejected one never takes effect.
        var pending = new KeyOperation(OperationKind.Remove, null, new Instant(20));
        Assert.True(
            KeyLinearizabilityChecker.IsLinearizable([
                put,
                pending,
                CreateCompletedRead("1", 30, 40),
                CreateCompletedRead(null, 50, 60),
            ])
        );
        Assert.False(
            KeyLinearizabilityChecker.IsLinearizable([
                put,
                pending,
                CreateCompletedRead(null, 30, 40),
                CreateCompletedRead("1", 50, 60),
            ])
        );
        var rejected = new KeyOperation(OperationKind.Remove, null, new Instant(20));
        rejected.Complete(new Instant(25), OutcomeKind.Rejected, null);
        Assert.False(KeyLinearizabilityChecker.IsLinearizable([put, rejected, CreateCompletedRead(null, 30, 40)]));
    }

    [Fact]
    public void Detects_values_resurrected_or_lost_after_a_partition()
    {
        var partitionTime = new Instant(100);
        var put = CreateSuccessfulOperation(OperationKind.Put, "1", 0, 10);
        var overwrite = CreateSuccessfulOperation(OperationKind.Put, "2", 20, 30);
        Assert.Null(PartitionSafetyChecker.ValidateFinalValue([put, overwrite], partitionTime, "2"));
        Assert.NotNull(PartitionSafetyChecker.ValidateFinalValue([put, overwrite], partitionTime, "1"));
        Assert.NotNull(PartitionSafetyChecker.ValidateFinalValue([put], partitionTime, null));
        Assert.NotNull(PartitionSafetyChecker.ValidateFinalValue([put], partitionTime, "3"));

        // During a partition, one side may store the value of a PutIfAbsent while the other side responds with
        // AlreadyExists. The value may therefore survive despite that response.
        var exists = new KeyOperation(OperationKind.PutIfAbsent, "3", new Instant(110));
        exists.Complete(new Instant(120), OutcomeKind.AlreadyExists, null);
        Assert.Null(PartitionSafetyChecker.ValidateFinalValue([put, exists], partitionTime, "3"));
        Assert.NotNull(PartitionSafetyChecker.ValidateFinalValue([put, exists], new Instant(200), "3"));
        Assert.NotNull(
            PartitionSafetyChecker.ValidateFinalValue(
                [put, CreateSuccessfulOperation(OperationKind.Remove, null, 20, 30)],
                partitionTime,
                "1"
            )
        );
        Assert.Null(
            PartitionSafetyChecker.ValidateFinalValue(
                [put, CreateSuccessfulOperation(OperationKind.Remove, null, 120, 130)],
                partitionTime,
                "1"
            )
        );
    }

    [Fact]
    public void Failed_handover_is_a_violation()
    {
        var ring = new SimulatedRingHarness();
        ring.SaveKeysAndRunUntilStable(ring.CreateStableRing(1)[0], 10);
        new ChurnFaultInjector(
            ring.World,
            ChurnProfile.CreateRandom(1) with
            {
                ChordOptions = ring.World.Options,
                VirtualNodesPerHost = 1,
            }
        ).JoinHostThenMakeOthersLeave();
        ring.World.Network.Profile = new NetworkProfile { LossChance = 1 };

        var violation = Assert.Throws<InvariantViolationException>(() => ring.World.RunFor(TimeSpan.FromSeconds(15)));
        Assert.Contains("could not hand over its keys", violation.Message, StringComparison.Ordinal);
    }

    private static KeyOperation CreateSuccessfulOperation(OperationKind kind, string? text, long start, long end)
    {
        var operation = new KeyOperation(kind, text, new Instant(start));
        operation.Complete(new Instant(end), OutcomeKind.Success, null);
        return operation;
    }

    private static KeyOperation CreateCompletedRead(string? text, long start, long end)
    {
        var operation = new KeyOperation(OperationKind.Get, null, new Instant(start));
        operation.Complete(new Instant(end), text is null ? OutcomeKind.NotFound : OutcomeKind.Success, text);
        return operation;
    }
}
