using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Simulator.Labs.Chord;
using Ordo.Systems.Simulator.Shared;
using Ordo.Systems.Tests.Shared;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Runs the simulation, and shows that its checker notices lost and outdated values.</summary>
public sealed class SimulationTests
{
    [Fact]
    [Tier(TestTier.Integration)]
    public void Keys_survive_random_faults()
    {
        var count = TestRun.ChooseCount(usual: 20, exhaustive: 200);
        Assert.All(TestSeed.GetSeeds(count, count), seed => ChordScenario.Run(seed, recording: null));
    }

    [Fact]
    public void Checker_catches_nodes_that_are_ready_before_their_keys_have_arrived() =>
        AssertCaught(message => [message is Heartbeat heartbeat ? heartbeat with { IsReady = true } : message]);

    [Fact]
    public void Checker_catches_writes_that_are_sent_twice() =>
        AssertCaught(message => message is Execute ? [message, message] : [message]);

    [Fact]
    public void Checker_catches_removals_that_are_not_copied() =>
        AssertCaught(message =>
        {
            return [message is Copy copy ? copy with { Entries = [.. copy.Entries.Select(DisableRemoval)] } : message];

            static Entry? DisableRemoval(Entry? entry) =>
                entry is { Text: null } ? entry with { Key = "unused" } : entry;
        });

    [Fact]
    public void Checker_catches_a_registry_that_does_not_say_for_whom_it_waits() =>
        AssertCaught(message => message is Warning ? [] : [message], "Progress");

    private static void AssertCaught(Func<ChordMessage, ChordMessage[]> rewrite, string invariant = "LatestValue")
    {
        var violation = Assert.Throws<InvariantViolationException>(() =>
        {
            for (ulong seed = 1; seed <= 50; seed++)
            {
                ChordScenario.RunWithBug(seed, node => new BuggyNode<ChordMessage>(node)
                {
                    MessageRewriter = (message, _) => rewrite(message),
                });
            }
        });
        Assert.Equal(invariant, violation.InvariantName);
    }
}
