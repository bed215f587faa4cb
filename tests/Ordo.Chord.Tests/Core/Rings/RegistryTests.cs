using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Simulator;

namespace Ordo.Chord.Tests.Core.Rings;

/// <summary>Rings whose table comes from a registry (specs/s08).</summary>
public sealed class RegistryTests
{
    /// <summary>
    /// A newcomer hardly gets on, and hears others too late or not at all: whoever asks for a key of its range waits,
    /// and is never told that it does not exist.
    /// </summary>
    [Theory]
    [InlineData(100, true)]
    [InlineData(400, true)]
    [InlineData(700, true)]
    [InlineData(700, false)]
    [InlineData(1500, true)]
    [InlineData(1500, false)]
    public void A_slow_newcomer_hides_no_key(int lagMs, bool hearsOthers)
    {
        foreach (var seed in TestSeed.Range(TestRun.Rounds(defaultTier: 2, higherTiers: 8), variableCount: 0))
        {
            var ring = new SmallWorld(new ChordOptions(new RingSpace(16, KeyHash.Sha1)) { TableIsGiven = true }, seed);
            var registry = new SimRegistry(ring.World);
            var nodes = new List<SimNode>();
            for (var i = 0; i < 4; i++)
            {
                nodes.Add(ring.World.Add(id: AnyPlace(ring.World)));
                registry.Register(nodes[i]);
            }

            ring.Settle();
            var keys = ring.Save(nodes[0], 40);
            var newcomer = ring.World.Add(id: AnyPlace(ring.World));
            newcomer.Host.Lag = TimeSpan.FromMilliseconds(lagMs);
            registry.Register(newcomer, hearsOthers);
            ring.World.Events.After(TimeSpan.FromSeconds(4), () =>
                (newcomer.Host.Lag, registry.Deaf) = (TimeSpan.Zero, null)
            );

            var wrong = new List<string>();
            for (
                var until = ring.World.Now + TimeSpan.FromSeconds(8);
                ring.World.Now < until;
                ring.World.Run(TimeSpan.FromMilliseconds(200))
            )
            {
                foreach (var key in keys)
                {
                    foreach (var node in nodes)
                    {
                        node.Submit(OperationKind.Get, key, null, outcome =>
                            wrong.AddRange(
                                outcome.Kind == OutcomeKind.Absent
                                    ? [$"seed {seed}, {ring.World.Now}: '{key}' {outcome}"]
                                    : []
                            )
                        );
                    }
                }
            }

            Assert.Empty(wrong);
            ring.Settle();
            ring.AssertAllThere(newcomer, keys);
        }
    }

    private static RingId AnyPlace(World world) => world.Options.Space.FromNumber(world.Random.Below(1 << 16));
}
