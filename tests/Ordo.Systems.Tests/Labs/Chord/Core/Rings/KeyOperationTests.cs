using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Rings;

/// <summary>Tests the outcomes that clients receive for key operations.</summary>
public sealed class KeyOperationTests
{
    [Fact]
    public void Each_operation_kind_returns_the_expected_outcome()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(5);
        (OperationKind Kind, string? Text, OutcomeKind Outcome, string? ExpectedText)[] script =
        [
            (OperationKind.Get, null, OutcomeKind.NotFound, null),
            (OperationKind.Remove, null, OutcomeKind.NotFound, null),
            (OperationKind.PutIfAbsent, "1", OutcomeKind.Success, null),
            (OperationKind.PutIfAbsent, "2", OutcomeKind.AlreadyExists, null),
            (OperationKind.Get, null, OutcomeKind.Success, "1"),
            (OperationKind.Put, "3", OutcomeKind.Success, null),
            (OperationKind.Find, null, OutcomeKind.Success, null),
            (OperationKind.Get, null, OutcomeKind.Success, "3"),
            (OperationKind.Remove, null, OutcomeKind.Success, null),
            (OperationKind.Find, null, OutcomeKind.NotFound, null),
            (OperationKind.PutIfAbsent, "4", OutcomeKind.Success, null),
            (OperationKind.Get, null, OutcomeKind.Success, "4"),
        ];
        for (var i = 0; i < script.Length; i++)
        {
            var outcome = ring.ExecuteOperation(nodes[i % 5], script[i].Kind, "some key", script[i].Text);
            Assert.Equal((i, script[i].Outcome, script[i].ExpectedText), (i, outcome.Kind, outcome.Text));
            Assert.Equal(ring.FindKeyOwner("some key").Self, outcome.Owner);
            Assert.Equal((nodes[i % 5].Self, outcome.Owner), (outcome.VisitedNodes[0], outcome.VisitedNodes[^1]));
        }
    }

    [Fact]
    public void Retried_operation_is_applied_once_even_after_failover()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(5);
        Operation? sent = null;
        ring.World.Network.OnMessageSent = envelope => sent = envelope.Message as Operation ?? sent;
        var owner = ring.FindKeyOwner("k");
        var client = nodes.Find(node => node != owner)!;
        Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(client, OperationKind.Put, "k", "first").Kind);
        var first = sent!;
        Assert.Equal(OutcomeKind.Success, ring.ExecuteOperation(client, OperationKind.Put, "k", "second").Kind);

        owner.Receive(new Envelope(client.Self, owner.Self, first with { IsRetry = true, IsAddressedToOwner = true }));
        ring.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("second", ring.ExecuteOperation(client, OperationKind.Get, "k").Text);

        ring.World.KillHost(owner.Host, resetsConnections: true);
        ring.RunUntilStable();
        var newOwner = ring.FindKeyOwner("k");
        newOwner.Receive(
            new Envelope(client.Self, newOwner.Self, first with { IsRetry = true, IsAddressedToOwner = true })
        );
        ring.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("second", ring.ExecuteOperation(nodes.Find(node => node.IsAlive)!, OperationKind.Get, "k").Text);
    }

    [Fact]
    public void Write_to_an_unreachable_owner_completes_within_the_timeout()
    {
        var ring = new SimulatedRingHarness();
        var nodes = ring.CreateStableRing(2);
        var key = Enumerable
            .Range(0, 100)
            .Select(i => $"k{i}")
            .First(candidate => ring.FindKeyOwner(candidate) == nodes[1]);
        ring.World.Network.Profile = new NetworkProfile { LossChance = 1 };
        var start = ring.World.Now;
        var outcome = ring.ExecuteOperation(nodes[0], OperationKind.Put, key, "x");
        Assert.True(outcome.Kind is OutcomeKind.Unknown or OutcomeKind.Success, outcome.ToString());
        Assert.InRange((ring.World.Now - start).TotalSeconds, 0, 6);
    }

    [Fact]
    public void Rejects_operations_before_joining_and_oversized_keys_or_texts()
    {
        var ring = new SimulatedRingHarness();
        Assert.Equal(
            OutcomeKind.Rejected,
            ring.ExecuteOperation(ring.World.AddNode("10.9.9.9:1"), OperationKind.Get, "a").Kind
        );
        var node = ring.World.AddNode();
        node.CreateRing();
        Assert.Equal(
            OutcomeKind.Rejected,
            ring.ExecuteOperation(
                node,
                OperationKind.PutIfAbsent,
                new string('k', ChordOptions.MaxKeyBytes + 1),
                ""
            ).Kind
        );
        Assert.Equal(
            OutcomeKind.Rejected,
            ring.ExecuteOperation(
                node,
                OperationKind.PutIfAbsent,
                "a",
                new string('t', ChordOptions.MaxTextBytes + 1)
            ).Kind
        );
        Assert.Equal(
            OutcomeKind.Success,
            ring.ExecuteOperation(node, OperationKind.PutIfAbsent, "", new string('t', ChordOptions.MaxTextBytes)).Kind
        );
    }

    [Fact]
    public void Full_node_rejects_writes_and_suggests_a_remedy()
    {
        var ring = new SimulatedRingHarness(new ChordOptions(IdSpace.FullWidthSha1) { MaxStoreBytes = 10_000 });
        var node = ring.CreateStableRing(1)[0];
        Assert.Equal(
            OutcomeKind.Success,
            ring.ExecuteOperation(node, OperationKind.PutIfAbsent, "a", new string('x', 9_000)).Kind
        );
        var rejected = ring.ExecuteOperation(node, OperationKind.PutIfAbsent, "b", new string('x', 2_000));
        Assert.Equal(OutcomeKind.Rejected, rejected.Kind);
        Assert.Contains("Remove keys or add nodes", rejected.Error, StringComparison.Ordinal);
    }
}
