using Ordo.Chord.Machine;
using Ordo.Chord.Machine.Maintenance;
using Ordo.Chord.Machine.Messages;
using Ordo.Chord.Simulator;

namespace Ordo.Chord.Tests.Machine.Rings;

/// <summary>Nodes that leave at awkward moments either hand over every key or report that they could not.</summary>
public sealed class DepartureTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);

    private static IEnumerable<ulong> Seeds =>
        TestSeed.Range(TestRun.Rounds(defaultTier: 20, higherTiers: 200), variableCount: 0);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(6, 3)]
    public void No_key_is_lost_when_all_old_nodes_leave_right_after_a_join(int oldNodes, int replicas)
    {
        foreach (var seed in Seeds)
        {
            var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = replicas }, seed);
            var old = ring.Grow(oldNodes);
            var keys = ring.Save(old[0], 20);
            var joiner = ring.Join(old[0], RingSpace.Sha1.PlaceOf($"joiner {seed}"));
            Assert.True(ring.World.RunUntil(() => joiner.IsOnRing, Limit, Step));
            ring.World.Run(TimeSpan.FromMilliseconds(ring.World.Random.Below(10)));

            LeaveTogether(ring, old);

            ring.Settle();
            Assert.True(
                joiner.Machine.Store.Texts == keys.Count,
                $"seed {seed}: {joiner.Machine.Store.Texts} keys are left"
            );
            Assert.All(old, node => Assert.Null(node.Machine.LeaveProblem));
            ring.AssertAllThere(joiner, keys);
        }
    }

    [Fact]
    public void No_key_is_lost_when_all_but_one_node_of_a_registry_ring_leave()
    {
        foreach (var seed in Seeds)
        {
            var ring = new SmallWorld(
                new ChordOptions(new RingSpace(16, KeyHash.Sha1)) { TableIsGiven = true, Replicas = 1 },
                seed
            );
            var registry = new SimRegistry(ring.World);
            var nodes = Enumerable.Range(0, 5).Select(_ => ring.World.Add()).ToList();
            nodes.ForEach(node => registry.Register(node));
            ring.Settle();
            var keys = ring.Save(nodes[0], 20);
            var survivor = nodes[ring.World.Random.Below(nodes.Count)];
            nodes.Remove(survivor);

            LeaveTogether(ring, nodes);

            nodes.ForEach(registry.Deregister);
            ring.Settle();
            Assert.True(
                survivor.Machine.Store.Texts == keys.Count,
                $"seed {seed}: {survivor.Machine.Store.Texts} keys are left"
            );
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(8)]
    public void A_whole_ring_stops_without_an_error_and_its_last_node_has_every_key(int count)
    {
        foreach (var seed in Seeds)
        {
            var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1 }, seed);
            var nodes = ring.Grow(count);
            var keys = ring.Save(nodes[0], 20);
            var start = ring.World.Now;

            LeaveTogether(ring, nodes);

            Assert.True(nodes.TrueForAll(node => node.Machine.LeaveProblem is null), $"seed {seed}");
            Assert.True(ring.World.Now - start < TimeSpan.FromSeconds(2), $"seed {seed}: {ring.World.Now - start}");
            Assert.Equal(keys.Count, Assert.Single(nodes, node => node.Machine.Range.IsWholeRing).Machine.Store.Texts);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void A_node_that_is_cut_off_reports_that_its_keys_were_not_handed_over(int secondsBeforeLeaving)
    {
        var ring = new SmallWorld();
        var nodes = ring.Grow(3);
        ring.Save(nodes[0], 20);
        nodes[0].Host.Side = 1;
        ring.World.Run(TimeSpan.FromSeconds(secondsBeforeLeaving));

        LeaveTogether(ring, [nodes[0]]);

        Assert.Equal("no other node was reachable after 10 s", nodes[0].Machine.LeaveProblem);
    }

    [Fact]
    public void A_node_that_is_cut_off_briefly_hands_over_its_keys_afterward()
    {
        var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1 });
        var nodes = ring.Grow(3);
        var keys = ring.Save(nodes[0], 50);
        nodes[0].Host.Side = 1;
        ring.World.Events.After(TimeSpan.FromSeconds(5), ring.World.Heal);

        LeaveTogether(ring, [nodes[0]]);

        Assert.Null(nodes[0].Machine.LeaveProblem);
        ring.Settle();
        ring.AssertAllThere(nodes[1], keys);
    }

    [Fact]
    public void A_node_whose_successor_is_full_reports_that_its_keys_were_not_handed_over()
    {
        var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1, MaxStoreBytes = 10_000 });
        var nodes = ring.Grow(2);
        foreach (var node in nodes)
        {
            var key = Enumerable.Range(0, 1000).Select(i => $"key {i}").First(each => ring.OwnerOf(each) == node);
            Assert.Equal(OutcomeKind.Done, ring.Do(node, OperationKind.Save, key, new string('x', 6_000)).Kind);
        }

        LeaveTogether(ring, [nodes[0]]);

        Assert.NotNull(nodes[0].Machine.LeaveProblem);
        Assert.Contains(nodes[1].Self.Address, nodes[0].Machine.LeaveProblem, StringComparison.Ordinal);
    }

    [Fact]
    public void Joins_that_never_finish_do_not_prevent_the_handover()
    {
        var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1 });
        var nodes = ring.Grow(3);
        var keys = ring.Save(nodes[0], 50);
        var leaver = nodes[0];
        var request = new FetchRange(1, leaver.Machine.Range.Start, leaver.Self.Id, null);
        var envelope = new Envelope(NodeRef.At("10.9.9.9:1"), leaver.Self, request);
        leaver.Receive(envelope);
        for (var second = 1; second < 15; second++)
        {
            ring.World.Events.After(TimeSpan.FromSeconds(second), () => leaver.Host.Receive(envelope));
        }

        LeaveTogether(ring, [leaver]);

        Assert.Null(leaver.Machine.LeaveProblem);
        ring.Settle();
        ring.AssertAllThere(nodes[1], keys);
    }

    /// <summary>Lets nodes leave at the same instant, and ends each process shortly after it has left.</summary>
    private static void LeaveTogether(SmallWorld ring, List<SimNode> nodes)
    {
        nodes.ForEach(node => node.Leave());
        var running = new List<SimNode>(nodes);
        var allHaveLeft = ring.World.RunUntil(
            () =>
            {
                foreach (var node in running.FindAll(node => node.Machine.Standing == Standing.Gone))
                {
                    running.Remove(node);
                    ring.World.Events.After(TimeSpan.FromMilliseconds(10), () =>
                        ring.World.Kill(node.Host, refuses: true)
                    );
                }

                return !nodes.Exists(node => node.Exists);
            },
            Limit,
            Step
        );
        Assert.True(allHaveLeft, $"seed {ring.World.Seed}: some nodes are still leaving");
    }
}
