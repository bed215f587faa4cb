using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Checkers;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Rings;

/// <summary>Tests the ring and its keys when nodes join, leave and crash.</summary>
public sealed class SimulatedRingTests
{
    [Fact]
    public void Single_node_serves_all_keys_with_minimal_traffic()
    {
        var ring = new SimulatedRingHarness();
        var node = ring.CreateStableRing(1)[0];
        Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(node, OperationKind.PutIfAbsent, "a", "1").Kind);
        Assert.Equal("1", ring.ExecuteOperation(node, OperationKind.Get, "a").Text);
        var sent = ring.World.Network.SentCount;
        ring.World.RunFor(TimeSpan.FromMinutes(1));
        Assert.InRange(ring.World.Network.SentCount - sent, 0, 60);
    }

    [Fact]
    public void Two_nodes_are_mutual_neighbors_and_the_survivor_serves_all_keys()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(2);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[1], 20);
        Assert.Equal(
            (nodes[1].Self, nodes[1].Self),
            (nodes[0].ChordNode.RoutingTable.Predecessor, nodes[0].ChordNode.RoutingTable.Successor)
        );
        ring.World.KillHost(nodes[0].Host, resetsConnections: false);
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[1], keys);
        Assert.True(nodes[1].ChordNode.RoutingTable.IsAlone);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Join_transfers_exactly_the_new_range(int replicas)
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = replicas });
        var nodes = ring.CreateStableRing(6);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 300);
        ring.World.RunFor(TimeSpan.FromSeconds(20));
        var before = ring.World.GetLiveNodes().ToDictionary(node => node, node => node.ChordNode.Store.LiveKeyCount);
        var fetched = 0;
        var stored = 0;
        ring.World.Network.OnMessageSent = envelope =>
        {
            fetched += envelope.Message is FetchEntriesResponse page ? page.Entries.Count : 0;
            stored += envelope.Message is StoreEntriesRequest storeRequest ? storeRequest.Entries.Count : 0;
        };
        var joiner = ring.AddNodeAndStartJoin(nodes[0]);
        ring.RunUntilStable();
        var view = new GlobalRingState(ring.World);
        var owned = keys.Count(key => view.FindOwner(IdSpace.FullWidthSha1.HashKey(key)) == joiner.Self);
        Assert.True(owned > 0, "The node's range contains no keys. Choose another seed.");
        Assert.Equal(300L * replicas, ring.World.GetLiveNodes().Sum(node => node.ChordNode.Store.LiveKeyCount));

        // Keys move in three ways. The new node asks its successor for the keys in its range. Other owners replicate
        // their keys to the new node. Finally, nodes send each copy that they no longer need to the key's owner, once.
        var copies = (int)joiner.ChordNode.Store.LiveKeyCount - owned;
        Assert.Equal(owned, fetched);
        Assert.Equal(copies + owned + copies, stored);
        if (replicas == 1)
        {
            Assert.Equal(1, before.Count(node => node.Key.ChordNode.Store.LiveKeyCount != node.Value));
        }

        ring.AssertAllKeysReadable(joiner, keys);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_key_is_lost_when_all_but_one_node_leave_in_sequence(int replicas)
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = replicas });
        var nodes = ring.CreateStableRing(5);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[2], 100);
        foreach (var node in nodes.GetRange(1, 4))
        {
            node.Leave();
            Assert.True(
                ring.World.RunUntil(
                    () => node.ChordNode.State == NodeState.Left,
                    TimeSpan.FromSeconds(5),
                    TimeSpan.FromMilliseconds(10)
                )
            );
            ring.World.KillHost(node.Host, resetsConnections: true);
            ring.AssertAllKeysReadable(nodes[0], keys);
        }

        Assert.Equal(100, nodes[0].ChordNode.Store.LiveKeyCount);
    }

    [Fact]
    public void No_key_is_lost_when_neighbors_leave_simultaneously()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 });
        var nodes = ring.CreateStableRing(6);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 200);
        var sorted = new GlobalRingState(ring.World).Nodes;
        var leaving = Enumerable
            .Range(0, sorted.Count)
            .Select(i => sorted[i])
            .Where(node => node != nodes[0])
            .Take(3)
            .ToList();
        leaving.ForEach(node => node.Leave());
        Assert.True(
            ring.World.RunUntil(
                () => leaving.TrueForAll(node => node.ChordNode.State == NodeState.Left),
                TimeSpan.FromSeconds(10),
                TimeSpan.FromMilliseconds(10)
            )
        );
        leaving.ForEach(node => ring.World.KillHost(node.Host, resetsConnections: true));
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[0], keys);
    }

    [Theory]
    [InlineData(true, 100)]
    [InlineData(false, 5000)]
    public void Successor_serves_a_key_soon_after_its_owner_crashes(bool refusesConnections, int timeoutMs)
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(8);
        ring.SaveKeysAndRunUntilStable(nodes[0], 1);
        var owner = ring.FindKeyOwner("key 0");
        var client = nodes.Find(node => node != owner)!;
        ring.World.KillHost(owner.Host, refusesConnections);
        var start = ring.World.Now;
        ring.World.RunFor(TimeSpan.FromMilliseconds(refusesConnections ? 20 : 0));
        var result = ring.ExecuteOperation(client, OperationKind.Get, "key 0");
        Assert.Equal((OutcomeKind.Success, "text 0"), (result.Kind, result.Text));
        Assert.NotEqual(owner.Self, result.Owner);
        Assert.InRange((ring.World.Now - start).TotalMilliseconds, 0, timeoutMs);
    }

    [Fact]
    public void Node_restarted_with_the_same_ID_rejoins_and_recovers_its_keys()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(6);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 100);
        var (address, id) = (nodes[3].Self.Address, nodes[3].Self.Id);
        ring.World.KillHost(nodes[3].Host, resetsConnections: false);
        var restarted = ring.World.AddNode(address, id);
        restarted.Join(NodeRef.WithUnknownId(nodes[0].Self.Address));
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(restarted, keys);
    }

    [Fact]
    public void Join_with_a_duplicate_ID_is_rejected()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(3);
        var second = ring.AddNodeAndStartJoin(nodes[0], nodes[1].Self.Id);
        ring.World.RunFor(TimeSpan.FromSeconds(3));
        Assert.Contains("is taken by " + nodes[1].Self.Address, second.ChordNode.JoinError, StringComparison.Ordinal);
        Assert.False(second.IsOnRing);
    }

    [Fact]
    public void Rings_merge_after_a_partition_and_keep_the_latest_values()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(10);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 50);
        for (var i = 0; i < nodes.Count; i++)
        {
            nodes[i].Host.PartitionSide = i % 2;
        }

        ring.World.RunFor(TimeSpan.FromSeconds(15));
        Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(nodes[0], OperationKind.Put, "only here", "x").Kind);
        ring.World.HealPartition();
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[1], keys);
        Assert.Equal("x", ring.ExecuteOperation(nodes[1], OperationKind.Get, "only here").Text);
    }

    [Fact]
    public void Resumed_owner_does_not_serve_stale_values()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(6);
        ring.SaveKeysAndRunUntilStable(nodes[0], 1);
        var owner = ring.FindKeyOwner("key 0");
        var client = nodes.Find(node => node != owner)!;
        ring.World.PauseHost(owner.Host);
        ring.World.RunFor(TimeSpan.FromSeconds(6));
        Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(client, OperationKind.Put, "key 0", "new").Kind);
        ring.World.ResumeHost(owner.Host);
        Assert.Equal("new", ring.ExecuteOperation(owner, OperationKind.Get, "key 0").Text);
    }

    [Fact]
    public void Node_paused_beyond_tombstone_retention_does_not_resurrect_keys()
    {
        var ring = new SimulatedRingHarness(
            new ChordOptions(IdSpace.FullWidthSha1) { TombstoneRetention = TimeSpan.FromMinutes(1) }
        );
        var nodes = ring.CreateStableRing(5);
        ring.SaveKeysAndRunUntilStable(nodes[0], 30);
        var pausedNode = nodes[4];
        ring.World.PauseHost(pausedNode.Host);
        ring.World.RunFor(TimeSpan.FromSeconds(10));
        for (var i = 0; i < 30; i++)
        {
            Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(nodes[0], OperationKind.Remove, $"key {i}").Kind);
        }

        ring.World.RunFor(TimeSpan.FromSeconds(90));
        Assert.All(nodes.Where(node => node != pausedNode), node =>
            Assert.Equal(0, node.ChordNode.Store.EntryCountWithTombstones)
        );
        ring.World.ResumeHost(pausedNode.Host);
        ring.World.RunFor(TimeSpan.FromSeconds(30));
        ring.RunUntilStable();
        Assert.All(nodes, node => Assert.Equal(0, node.ChordNode.Store.LiveKeyCount));
    }

    /// <summary>
    /// A stray copy is a key that is stored on a node that is not responsible for it. The node must keep the copy until
    /// the key's owner has replicated the key. If the node deleted the copy earlier, a crash of the owner would lose
    /// the key.
    /// </summary>
    [Fact]
    public void A_stray_copy_is_deleted_only_after_its_owner_has_replicated_it()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 2 });
        var nodes = ring.CreateStableRing(4);
        var view = new GlobalRingState(ring.World);
        var name = new EntryName(view.GetNodeAt(0).Self.Id, "key");
        var formerOwner = view.GetNodeAt(2).ChordNode.Store;
        formerOwner.MergeEntry(
            StoreEntry.CreateNextVersion(null, name, "text", operationId: 1, maxPurgedCounter: 0),
            ring.World.Now
        );

        Assert.True(
            ring.World.RunUntil(
                () => formerOwner.Find(name) is null,
                TimeSpan.FromSeconds(30),
                TimeSpan.FromMicroseconds(500)
            )
        );

        Assert.Equal(2, nodes.Count(node => node.ChordNode.Store.Find(name) is not null));
    }

    [Fact]
    public void Replicas_are_not_stored_on_virtual_nodes_of_the_same_host()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 2 });
        var nodes = StableRingBuilder.Build(ring.World, 5, virtualNodes: 4);
        ring.SaveKeysAndRunUntilStable(nodes[0], 100);
        ring.World.KillHost(nodes[7].Host, resetsConnections: true);
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(ring.World.GetLiveNodes()[0], [.. Enumerable.Range(0, 100).Select(i => $"key {i}")]);
    }

    [Theory]
    [InlineData(3, 5)]
    [InlineData(5, 12)]
    [InlineData(8, 40)]
    [InlineData(31, 60)]
    [InlineData(64, 30)]
    [InlineData(160, 100)]
    public void Lookups_from_every_node_find_the_correct_owner(int bits, int count)
    {
        var space = new IdSpace(bits, KeyHashAlgorithm.Sha1);
        var ring = new SimulatedRingHarness(new ChordOptions(space));
        var ids = new HashSet<RingId>();
        var random = new SeededRandom((ulong)bits);
        while (ids.Count < count)
        {
            ids.Add(space.NumberToId(random.NextUInt64() >> Math.Max(0, 64 - bits)));
        }

        StableRingBuilder.InitializeRoutingTables(ring.World, [.. ids.Select((id, i) => ring.World.AddNode(id: id))]);
        Assert.Null(
            ring.RingInvariantViolationMessage is { } error && !error.Contains("synced", StringComparison.Ordinal)
                ? error
                : null
        );
        LookupChecker.Check(ring.World, random, 20);
        ring.World.RunFor(TimeSpan.FromSeconds(60));
        LookupChecker.Check(ring.World, random, 20);
        Assert.Null(ring.RingInvariantViolationMessage);
    }
}
