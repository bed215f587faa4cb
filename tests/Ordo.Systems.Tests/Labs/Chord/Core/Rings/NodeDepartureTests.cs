using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Churn;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Rings;

/// <summary>
/// Tests that a leaving node either hands over every key or reports a failure, even while other nodes join or leave.
/// </summary>
public sealed class NodeDepartureTests
{
    private static readonly TimeSpan SimulatedWaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    private static IEnumerable<ulong> RandomSeeds =>
        TestSeed.GetSeeds(TestRun.ChooseCount(usual: 20, exhaustive: 200), variableCount: 0);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(6, 3)]
    public void No_key_is_lost_when_all_old_nodes_leave_right_after_a_join(int oldNodeCount, int replicas)
    {
        foreach (var seed in RandomSeeds)
        {
            var ring = new SimulatedRingHarness(
                new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = replicas },
                seed
            );
            var existingNodes = ring.CreateStableRing(oldNodeCount);
            var keys = ring.SaveKeysAndRunUntilStable(existingNodes[0], 20);
            var joiner = ring.AddNodeAndStartJoin(existingNodes[0], IdSpace.FullWidthSha1.HashKey($"joiner {seed}"));
            Assert.True(ring.World.RunUntil(() => joiner.IsOnRing, SimulatedWaitTimeout, PollInterval));
            ring.World.RunFor(TimeSpan.FromMilliseconds(ring.World.Random.Next(10)));

            LeaveTogetherAndKillHosts(ring, existingNodes);

            ring.RunUntilStable();
            Assert.True(
                joiner.ChordNode.Store.LiveKeyCount == keys.Count,
                $"seed {seed}: {joiner.ChordNode.Store.LiveKeyCount} keys are left"
            );
            Assert.All(existingNodes, node => Assert.Null(node.ChordNode.LeaveError));
            ring.AssertAllKeysReadable(joiner, keys);
        }
    }

    [Fact]
    public void No_key_is_lost_when_all_but_one_node_of_a_registry_ring_leave()
    {
        foreach (var seed in RandomSeeds)
        {
            var ring = new SimulatedRingHarness(
                new ChordOptions(new IdSpace(16, KeyHashAlgorithm.Sha1)) { UsesRegistry = true, ReplicationFactor = 1 },
                seed
            );
            var registry = new SimulatedRegistry(ring.World);
            var nodes = Enumerable.Range(0, 5).Select(_ => ring.World.AddNode()).ToList();
            nodes.ForEach(node => registry.Register(node));
            ring.RunUntilStable();
            var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 20);
            var survivor = nodes[ring.World.Random.Next(nodes.Count)];
            nodes.Remove(survivor);

            LeaveTogetherAndKillHosts(ring, nodes);

            nodes.ForEach(registry.Deregister);
            ring.RunUntilStable();
            Assert.True(
                survivor.ChordNode.Store.LiveKeyCount == keys.Count,
                $"seed {seed}: {survivor.ChordNode.Store.LiveKeyCount} keys are left"
            );
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(8)]
    public void A_whole_ring_stops_without_an_error_and_its_last_node_has_every_key(int count)
    {
        foreach (var seed in RandomSeeds)
        {
            var ring = new SimulatedRingHarness(
                new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 },
                seed
            );
            var nodes = ring.CreateStableRing(count);
            var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 20);
            var start = ring.World.Now;

            LeaveTogetherAndKillHosts(ring, nodes);

            Assert.True(nodes.TrueForAll(node => node.ChordNode.LeaveError is null), $"seed {seed}");
            Assert.True(ring.World.Now - start < TimeSpan.FromSeconds(2), $"seed {seed}: {ring.World.Now - start}");
            Assert.Equal(
                keys.Count,
                Assert.Single(nodes, node => node.ChordNode.OwnedRange.IsWholeRing).ChordNode.Store.LiveKeyCount
            );
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void Partitioned_node_reports_a_failed_key_handover(int secondsBeforeLeaving)
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(3);
        ring.SaveKeysAndRunUntilStable(nodes[0], 20);
        nodes[0].Host.PartitionSide = 1;
        ring.World.RunFor(TimeSpan.FromSeconds(secondsBeforeLeaving));

        LeaveTogetherAndKillHosts(ring, [nodes[0]]);

        Assert.Equal("no other node was reachable after 10 s", nodes[0].ChordNode.LeaveError);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 20)]
    [InlineData(4, 0)]
    [InlineData(4, 20)]
    public void Last_node_of_a_partitioned_group_reports_a_failed_key_handover(int groupSize, int secondsBeforeLeaving)
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 });
        var nodes = StableRingBuilder.Build(ring.World, hosts: 6).ToList();
        ring.SaveKeysAndRunUntilStable(nodes[0], 50);
        var group = nodes[..groupSize];
        group.ForEach(node => node.Host.PartitionSide = 1);
        ring.World.RunFor(TimeSpan.FromSeconds(secondsBeforeLeaving));

        LeaveTogetherAndKillHosts(ring, group);

        Assert.Contains(group, node => node.ChordNode.LeaveError == "no other node was reachable after 10 s");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void Group_in_a_separate_ring_hands_its_keys_to_the_remaining_nodes(int groupSize)
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 });
        var nodes = StableRingBuilder.Build(ring.World, hosts: 6).ToList();
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 50);
        var group = nodes[..groupSize];
        group.ForEach(node => node.Host.PartitionSide = 1);
        ring.World.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal(group[0].Self, group[^1].ChordNode.RoutingTable.Successor);
        ring.World.HealPartition();

        LeaveTogetherAndKillHosts(ring, group);

        Assert.All(group, node => Assert.Null(node.ChordNode.LeaveError));
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[^1], keys);
    }

    [Fact]
    public void Leaving_node_finds_a_successor_via_addresses_from_a_departed_node()
    {
        // With one successor and no fingers, each node knows only its two neighbors.
        var options = new ChordOptions(IdSpace.FullWidthSha1)
        {
            ReplicationFactor = 1,
            SuccessorListLength = 1,
            FixFingersInterval = TimeSpan.FromHours(1),
        };
        var ring = new SimulatedRingHarness(options);
        var nodes = Enumerable.Range(0, 4).Select(_ => ring.World.AddNode()).OrderBy(node => node.Self.Id).ToList();
        for (var i = 0; i < nodes.Count; i++)
        {
            var (predecessor, successor) = (nodes[(i + 3) % 4].Self, nodes[(i + 1) % 4].Self);
            nodes[i]
                .InvokeAndDrainOutbox(
                    (machine, now) => machine.StartInPrecomputedRing(now, predecessor, [successor], [])
                );
        }

        var (survivor, first, second, crashed) = (nodes[0], nodes[1], nodes[2], nodes[3]);
        ring.SaveKeysAndRunUntilStable(survivor, 50);
        var expectedKeys = 50 - crashed.ChordNode.Store.LiveKeyCount;
        survivor.Host.PartitionSide = 1;
        ring.World.KillHost(crashed.Host, resetsConnections: true);
        ring.World.RunFor(TimeSpan.FromSeconds(20));
        LeaveTogetherAndKillHosts(ring, [first]);
        ring.World.HealPartition();

        LeaveTogetherAndKillHosts(ring, [second]);

        Assert.Null(second.ChordNode.LeaveError);
        Assert.Equal(expectedKeys, survivor.ChordNode.Store.LiveKeyCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Partitioned_node_does_not_leave_as_the_last_node_after_a_join(bool joinsInOwnRange)
    {
        var ring = new SimulatedRingHarness();
        var nodes = StableRingBuilder.Build(ring.World, hosts: 2);
        ring.SaveKeysAndRunUntilStable(nodes[0], 20);
        nodes[1].Host.PartitionSide = 1;
        ring.World.RunFor(TimeSpan.FromSeconds(10));
        var joiner = ring.AddNodeAndStartJoin(nodes[0], nodes[joinsInOwnRange ? 0 : 1].Self.Id - RingId.PowerOfTwo(0));
        ring.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(joiner.IsOnRing);

        LeaveTogetherAndKillHosts(ring, [nodes[0]]);
        LeaveTogetherAndKillHosts(ring, [joiner]);

        Assert.Equal("no other node was reachable after 10 s", joiner.ChordNode.LeaveError);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void No_node_leaves_as_the_last_node_while_a_joining_node_is_partitioned(int oldNodeCount)
    {
        var ring = new SimulatedRingHarness();
        var existingNodes = ring.CreateStableRing(oldNodeCount);
        ring.SaveKeysAndRunUntilStable(existingNodes[0], 20);
        var joiner = ring.World.AddNode();

        // Cut the joining node off from the network just as it announces itself with its first Notify request. That
        // request and all later messages from the node are lost.
        ring.World.Network.OnMessageSent = envelope =>
        {
            if (envelope.From == joiner.Self && envelope.Message is NotifyRequest)
            {
                joiner.Host.PartitionSide = 1;
            }
        };
        joiner.Join(existingNodes[0].Self);
        Assert.True(ring.World.RunUntil(() => joiner.IsOnRing, SimulatedWaitTimeout, PollInterval));

        LeaveTogetherAndKillHosts(ring, existingNodes);

        Assert.Contains(existingNodes, node => node.ChordNode.LeaveError == "no other node was reachable after 10 s");
    }

    [Fact]
    public void Mass_departures_lose_no_key_silently()
    {
        foreach (var seed in RandomSeeds)
        {
            var violation = Record.Exception(() => MassDepartureScenario.Run(seed));
            Assert.True(violation is null, $"seed {seed}: {violation}");
        }
    }

    [Fact]
    public void A_whole_ring_stops_without_an_error_a_minute_after_a_crash()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(4);
        ring.SaveKeysAndRunUntilStable(nodes[0], 20);
        ring.World.KillHost(nodes[3].Host, resetsConnections: true);
        ring.World.RunFor(TimeSpan.FromSeconds(65));

        LeaveTogetherAndKillHosts(ring, nodes[..3]);

        Assert.All(nodes, node => Assert.Null(node.ChordNode.LeaveError));
    }

    [Fact]
    public void Briefly_partitioned_node_hands_over_its_keys_after_the_partition_heals()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 });
        var nodes = ring.CreateStableRing(3);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 50);
        nodes[0].Host.PartitionSide = 1;
        ring.World.Events.ScheduleAfter(TimeSpan.FromSeconds(5), ring.World.HealPartition);

        LeaveTogetherAndKillHosts(ring, [nodes[0]]);

        Assert.Null(nodes[0].ChordNode.LeaveError);
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[1], keys);
    }

    [Fact]
    public void A_node_whose_successor_is_full_reports_that_its_keys_were_not_handed_over()
    {
        var ring = new SimulatedRingHarness(
            new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1, MaxStoreBytes = 10_000 }
        );
        var nodes = ring.CreateStableRing(2);
        foreach (var node in nodes)
        {
            var key = Enumerable
                .Range(0, 1000)
                .Select(i => $"key {i}")
                .First(candidate => ring.FindKeyOwner(candidate) == node);
            Assert.Equal(
                OutcomeKind.Success,
                ring.ExecuteOperation(node, OperationKind.PutIfAbsent, key, new string('x', 6_000)).Kind
            );
        }

        LeaveTogetherAndKillHosts(ring, [nodes[0]]);

        Assert.NotNull(nodes[0].ChordNode.LeaveError);
        Assert.Contains(nodes[1].Self.Address, nodes[0].ChordNode.LeaveError, StringComparison.Ordinal);
    }

    [Fact]
    public void Joins_that_never_finish_do_not_prevent_the_handover()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { ReplicationFactor = 1 });
        var nodes = ring.CreateStableRing(3);
        var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 50);
        var leaver = nodes[0];
        var request = new FetchRangeRequest(1, leaver.ChordNode.OwnedRange.Start, leaver.Self.Id, null);
        var envelope = new Envelope(NodeRef.WithUnknownId("10.9.9.9:1"), leaver.Self, request);
        leaver.Receive(envelope);
        for (var second = 1; second < 15; second++)
        {
            ring.World.Events.ScheduleAfter(TimeSpan.FromSeconds(second), () => leaver.Host.Receive(envelope));
        }

        LeaveTogetherAndKillHosts(ring, [leaver]);

        Assert.Null(leaver.ChordNode.LeaveError);
        ring.RunUntilStable();
        ring.AssertAllKeysReadable(nodes[1], keys);
    }

    /// <summary>
    /// Makes the nodes leave the ring at the same instant, and kills each node's process shortly after the node has
    /// left.
    /// </summary>
    private static void LeaveTogetherAndKillHosts(SimulatedRingHarness ring, List<SimulatedChordNode> nodes)
    {
        nodes.ForEach(node => node.Leave());
        var running = new List<SimulatedChordNode>(nodes);
        var allHaveLeft = ring.World.RunUntil(
            () =>
            {
                foreach (var node in running.FindAll(node => node.ChordNode.State == NodeState.Left))
                {
                    running.Remove(node);
                    ring.World.Events.ScheduleAfter(TimeSpan.FromMilliseconds(10), () =>
                        ring.World.KillHost(node.Host, resetsConnections: true)
                    );
                }

                return !nodes.Exists(node => node.IsAlive);
            },
            SimulatedWaitTimeout,
            PollInterval
        );
        Assert.True(allHaveLeft, $"seed {ring.World.Seed}: some nodes are still leaving");
    }
}
