using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Checkers;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Rings;

/// <summary>A simulated ring with helpers for tests.</summary>
internal sealed class SimulatedRingHarness(ChordOptions? options = null, ulong seed = 1)
{
    private static readonly TimeSpan SimulatedWaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public ChordSimulationWorld World { get; } = new(seed, options ?? new ChordOptions(IdSpace.FullWidthSha1));

    /// <summary>A description of a ring invariant that is currently violated, or null if all invariants hold.</summary>
    public string? RingInvariantViolationMessage
    {
        get
        {
            var ring = new GlobalRingState(World);
            return new SingleRingChecker().Validate(ring)
                ?? new SuccessorListChecker().Validate(ring)
                ?? new ReplicaPlacementChecker().Validate(ring);
        }
    }

    /// <summary>
    /// Creates a ring of the given size by letting nodes join, and returns the nodes once the ring is stable.
    /// </summary>
    public List<SimulatedChordNode> CreateStableRing(int count)
    {
        var nodes = new List<SimulatedChordNode> { World.AddNode() };
        nodes[0].CreateRing();
        for (var i = 1; i < count; i++)
        {
            nodes.Add(AddNodeAndStartJoin(nodes[0]));
        }

        RunUntilStable();
        return nodes;
    }

    public SimulatedChordNode AddNodeAndStartJoin(SimulatedChordNode seedNode, RingId? id = null)
    {
        var node = World.AddNode(id: id);
        node.Join(NodeRef.WithUnknownId(seedNode.Self.Address));
        return node;
    }

    /// <summary>Runs until the ring has converged and every key is on its replicas.</summary>
    public void RunUntilStable() =>
        Assert.True(
            World.RunUntil(
                () => RingInvariantViolationMessage is null && World.GetLiveNodes().TrueForAll(node => node.IsOnRing),
                SimulatedWaitTimeout,
                PollInterval
            ),
            RingInvariantViolationMessage ?? "a node has not joined the ring"
        );

    /// <summary>Submits an operation and waits for its outcome.</summary>
    public OperationOutcome ExecuteOperation(
        SimulatedChordNode node,
        OperationKind kind,
        string key,
        string? text = null
    )
    {
        OperationOutcome? outcome = null;
        node.SubmitOperation(kind, key, text, result => outcome = result);
        World.RunUntil(() => outcome is not null, SimulatedWaitTimeout, TimeSpan.FromMilliseconds(1));
        return outcome!;
    }

    /// <summary>Saves keys and waits until every replica has them.</summary>
    public List<string> SaveKeysAndRunUntilStable(SimulatedChordNode node, int count)
    {
        var keys = new List<string>();
        for (var i = 0; i < count; i++)
        {
            keys.Add($"key {i}");
            Assert.Equal(
                OutcomeKind.Success,
                ExecuteOperation(node, OperationKind.PutIfAbsent, keys[i], $"text {i}").Kind
            );
        }

        RunUntilStable();
        return keys;
    }

    /// <summary>Checks that each saved key still has its value.</summary>
    public void AssertAllKeysReadable(SimulatedChordNode node, List<string> keys)
    {
        for (var i = 0; i < keys.Count; i++)
        {
            Assert.Equal(
                (OutcomeKind.Success, $"text {i}"),
                (
                    ExecuteOperation(node, OperationKind.Get, keys[i]) is var result
                        ? (result.Kind, result.Text)
                        : default
                )
            );
        }
    }

    public SimulatedChordNode FindKeyOwner(string key)
    {
        var owner = new GlobalRingState(World).FindOwner(World.Options.IdSpace.HashKey(key));
        return World.GetLiveNodes().Find(node => node.Self == owner)!;
    }
}
