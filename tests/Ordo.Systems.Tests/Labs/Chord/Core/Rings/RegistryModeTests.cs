using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Rings;

/// <summary>Tests simulated rings whose routing tables come from a registry.</summary>
public sealed class RegistryModeTests
{
    /// <summary>
    /// A joining node is slow. Requests for keys in its range must wait, and must never
    /// report an existing key as missing.
    /// </summary>
    [Theory]
    [InlineData(100)]
    [InlineData(400)]
    [InlineData(700)]
    [InlineData(1500)]
    public void Slow_joiner_never_causes_a_false_not_found(int lagMs)
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 2, exhaustive: 8), variableCount: 0))
        {
            var ring = new SimulatedRingHarness(
                new ChordOptions(new IdSpace(16, KeyHashAlgorithm.Sha1)) { UsesRegistry = true },
                seed
            );
            var registry = new SimulatedRegistry(ring.World);
            var nodes = new List<SimulatedChordNode>();
            for (var i = 0; i < 4; i++)
            {
                nodes.Add(ring.World.AddNode(id: CreateRandomRingId(ring.World)));
                registry.Register(nodes[i]);
            }

            ring.RunUntilStable();
            var keys = ring.SaveKeysAndRunUntilStable(nodes[0], 40);
            var joiner = ring.World.AddNode(id: CreateRandomRingId(ring.World));
            joiner.Host.ExtraLatency = TimeSpan.FromMilliseconds(lagMs);
            registry.Register(joiner);
            ring.World.Events.ScheduleAfter(TimeSpan.FromSeconds(4), () => joiner.Host.ExtraLatency = TimeSpan.Zero);

            var violations = new List<string>();
            for (
                var deadline = ring.World.Now + TimeSpan.FromSeconds(8);
                ring.World.Now < deadline;
                ring.World.RunFor(TimeSpan.FromMilliseconds(200))
            )
            {
                foreach (var key in keys)
                {
                    foreach (var node in nodes)
                    {
                        node.SubmitOperation(OperationKind.Get, key, null, outcome =>
                            violations.AddRange(
                                outcome.Kind == OutcomeKind.NotFound
                                    ? [$"seed {seed}, {ring.World.Now}: '{key}' {outcome}"]
                                    : []
                            )
                        );
                    }
                }
            }

            Assert.Empty(violations);
            ring.RunUntilStable();
            ring.AssertAllKeysReadable(joiner, keys);
        }
    }

    private static RingId CreateRandomRingId(ChordSimulationWorld world) =>
        world.Options.IdSpace.NumberToId(world.Random.Next(1 << 16));
}
