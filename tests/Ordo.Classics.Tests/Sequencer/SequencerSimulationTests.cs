using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Simulator;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>Runs the sequencer in the simulator, and shows that each checker catches an injected bug.</summary>
public sealed class SequencerSimulationTests
{
    private const int MaxSeedsToCatchBug = 50;

    [Fact]
    public void The_invariants_hold_through_crashes_lost_disks_reordering_and_partitions()
    {
        Assert.All(TestSeed.Range(fixedCount: 100), seed => SequencerScenario.Run(seed, trace: null));
    }

    [Fact]
    public void A_sequencer_that_does_not_persist_its_counter_is_caught() =>
        AssertCaught(SequencerScenario.UniqueIds, inSequencer: true, node => new(node) { DropsRecords = true });

    [Fact]
    public void A_server_that_does_not_persist_its_position_is_caught() =>
        AssertCaught(SequencerScenario.Durability, inSequencer: false, node => new(node) { DropsRecords = true });

    [Fact]
    public void A_server_that_does_not_hold_IDs_back_is_caught() =>
        AssertCaught(SequencerScenario.DeliveryOrder, inSequencer: false, node =>
            new(node)
            {
                AfterReceive = (from, message, effects) =>
                    effects.Send(from, SequencerMessage.Acknowledgment(message.Id)),
            }
        );

    [Fact]
    public void A_sequencer_that_never_resends_is_caught() =>
        AssertCaught(SequencerScenario.Progress, inSequencer: true, node => new(node) { IgnoresTimeouts = true });

    [Fact]
    public void A_sequencer_that_responds_before_the_servers_deliver_is_caught() =>
        AssertCaught(SequencerScenario.DeliveryBeforeResponse, inSequencer: true, node => new(node)
            {
                Rewrite = (message, _) => message.Kind == SequencerMessageKind.Response ? [] : [message],
                AfterReceive = (from, message, effects) =>
                {
                    if (message.Kind == SequencerMessageKind.Request)
                    {
                        effects.Send(from, SequencerMessage.Response(SequencerRecord.Read(effects.Records).LastIssued));
                    }
                },
            });

    private static void AssertCaught(
        string invariant,
        bool inSequencer,
        Func<INode<SequencerMessage>, BuggyNode<SequencerMessage>> inject
    )
    {
        var violation = Assert.Throws<InvariantViolationException>(() =>
        {
            for (var seed = 1UL; seed <= MaxSeedsToCatchBug; seed++)
            {
                SequencerScenario.Run(seed, trace: null, (number, node) =>
                    (number == SequencerScenario.Sequencer) == inSequencer ? inject(node) : node
                );
            }
        });
        Assert.Equal(invariant, violation.Invariant);
    }
}
