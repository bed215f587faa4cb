using Ordo.Chord.Core;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Simulator;

namespace Ordo.Chord.Tests.Core.Rings;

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

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 20)]
    [InlineData(4, 0)]
    [InlineData(4, 20)]
    public void The_last_node_of_a_group_that_is_cut_off_reports_that_its_keys_were_not_handed_over(
        int groupSize,
        int secondsBeforeLeaving
    )
    {
        var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1 });
        var nodes = PerfectRing.Build(ring.World, hosts: 6).ToList();
        ring.Save(nodes[0], 50);
        var group = nodes[..groupSize];
        group.ForEach(node => node.Host.Side = 1);
        ring.World.Run(TimeSpan.FromSeconds(secondsBeforeLeaving));

        LeaveTogether(ring, group);

        Assert.Contains(group, node => node.Machine.LeaveProblem == "no other node was reachable after 10 s");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void A_group_that_has_formed_its_own_ring_hands_its_keys_to_the_nodes_that_stay(int groupSize)
    {
        var ring = new SmallWorld(new ChordOptions(RingSpace.Sha1) { Replicas = 1 });
        var nodes = PerfectRing.Build(ring.World, hosts: 6).ToList();
        var keys = ring.Save(nodes[0], 50);
        var group = nodes[..groupSize];
        group.ForEach(node => node.Host.Side = 1);
        ring.World.Run(TimeSpan.FromSeconds(20));
        Assert.Equal(group[0].Self, group[^1].Machine.Table.Successor);
        ring.World.Heal();

        LeaveTogether(ring, group);

        Assert.All(group, node => Assert.Null(node.Machine.LeaveProblem));
        ring.Settle();
        ring.AssertAllThere(nodes[^1], keys);
    }

    [Fact]
    public void A_leaving_node_finds_a_host_that_only_an_earlier_leaver_knew()
    {
        // With one successor and no fingers, each node knows only its two neighbors.
        var options = new ChordOptions(RingSpace.Sha1)
        {
            Replicas = 1,
            Successors = 1,
            FingerInterval = TimeSpan.FromHours(1),
        };
        var ring = new SmallWorld(options);
        var nodes = Enumerable.Range(0, 4).Select(_ => ring.World.Add()).OrderBy(node => node.Self.Id).ToList();
        for (var i = 0; i < nodes.Count; i++)
        {
            var (predecessor, successor) = (nodes[(i + 3) % 4].Self, nodes[(i + 1) % 4].Self);
            nodes[i].Do((machine, now) => machine.Place(now, predecessor, [successor], []));
        }

        var (survivor, first, second, crashed) = (nodes[0], nodes[1], nodes[2], nodes[3]);
        ring.Save(survivor, 50);
        var expectedKeys = 50 - crashed.Machine.Store.Texts;
        survivor.Host.Side = 1;
        ring.World.Kill(crashed.Host, refuses: true);
        ring.World.Run(TimeSpan.FromSeconds(20));
        LeaveTogether(ring, [first]);
        ring.World.Heal();

        LeaveTogether(ring, [second]);

        Assert.Null(second.Machine.LeaveProblem);
        Assert.Equal(expectedKeys, survivor.Machine.Store.Texts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_join_does_not_make_a_node_that_is_cut_off_the_last_one(bool joinsInOwnRange)
    {
        var ring = new SmallWorld();
        var nodes = PerfectRing.Build(ring.World, hosts: 2);
        ring.Save(nodes[0], 20);
        nodes[1].Host.Side = 1;
        ring.World.Run(TimeSpan.FromSeconds(10));
        var joiner = ring.Join(nodes[0], nodes[joinsInOwnRange ? 0 : 1].Self.Id - RingId.PowerOfTwo(0));
        ring.World.Run(TimeSpan.FromSeconds(10));
        Assert.True(joiner.IsOnRing);

        LeaveTogether(ring, [nodes[0]]);
        LeaveTogether(ring, [joiner]);

        Assert.Equal("no other node was reachable after 10 s", joiner.Machine.LeaveProblem);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void No_node_is_the_last_one_while_a_node_that_was_joining_is_cut_off(int oldNodes)
    {
        var ring = new SmallWorld();
        var old = ring.Grow(oldNodes);
        ring.Save(old[0], 20);
        var joiner = ring.World.Add();

        // The joiner enters the ring, but its first Notify is lost, and so is everything after it.
        ring.World.Network.OnSent = envelope =>
        {
            if (envelope.From == joiner.Self && envelope.Message is Notify)
            {
                joiner.Host.Side = 1;
            }
        };
        joiner.Join(old[0].Self);
        Assert.True(ring.World.RunUntil(() => joiner.IsOnRing, Limit, Step));

        LeaveTogether(ring, old);

        Assert.Contains(old, node => node.Machine.LeaveProblem == "no other node was reachable after 10 s");
    }

    [Fact]
    public void Mass_departures_lose_no_key_silently()
    {
        foreach (var seed in Seeds)
        {
            var violation = Record.Exception(() => MassDeparture.Run(seed));
            Assert.True(violation is null, $"seed {seed}: {violation}");
        }
    }

    [Fact]
    public void A_whole_ring_stops_without_an_error_a_minute_after_a_crash()
    {
        var ring = new SmallWorld();
        var nodes = ring.Grow(4);
        ring.Save(nodes[0], 20);
        ring.World.Kill(nodes[3].Host, refuses: true);
        ring.World.Run(TimeSpan.FromSeconds(65));

        LeaveTogether(ring, nodes[..3]);

        Assert.All(nodes, node => Assert.Null(node.Machine.LeaveProblem));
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
