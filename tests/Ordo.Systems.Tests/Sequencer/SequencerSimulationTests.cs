using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Sequencer;
using Ordo.Systems.Simulator.Shared;
using Ordo.Systems.Tests.Shared;

namespace Ordo.Systems.Tests.Sequencer;

/// <summary>Runs the sequencer in the simulator, and shows that each checker catches an injected bug.</summary>
public sealed class SequencerSimulationTests
{
    private const int MaxSeedsToFindBug = 50;

    [Fact]
    public void Invariants_hold_through_crashes_lost_disks_reordering_and_partitions()
    {
        Assert.All(TestSeed.GetSeeds(fixedCount: 100), seed => SequencerScenario.Run(seed, recording: null));
    }

    [Fact]
    public void Detects_a_sequencer_that_does_not_persist_its_counter() =>
        AssertBugDetected(SequencerScenario.UniqueIdsInvariant, inSequencer: true, node =>
            new(node) { DropsJournalRecords = true }
        );

    [Fact]
    public void Detects_a_server_that_does_not_persist_its_position() =>
        AssertBugDetected(SequencerScenario.DurabilityInvariant, inSequencer: false, node =>
            new(node) { DropsJournalRecords = true }
        );

    [Fact]
    public void Detects_a_server_that_does_not_hold_back_early_IDs() =>
        AssertBugDetected(SequencerScenario.DeliveryOrderInvariant, inSequencer: false, node =>
            new(node)
            {
                AfterReceiveHook = (from, message, effects) =>
                    effects.Send(from, SequencerMessage.Acknowledgment(message.LastId)),
            }
        );

    [Fact]
    public void Detects_a_sequencer_whose_timer_never_fires() =>
        AssertBugDetected(SequencerScenario.ProgressInvariant, inSequencer: true, node =>
            new(node) { SuppressesTimerTicks = true }
        );

    [Fact]
    public void Detects_a_sequencer_that_returns_an_ID_that_the_servers_have_not_delivered() =>
        AssertBugDetected(SequencerScenario.DeliveryBeforeResponseInvariant, inSequencer: true, node =>
            new(node)
            {
                MessageRewriter = (message, _) =>
                    message.Kind == SequencerMessageKind.Response
                        ? [SequencerMessage.Response(message.LastId + 1)]
                        : [message],
            }
        );

    private static void AssertBugDetected(
        string invariant,
        bool inSequencer,
        Func<INode<SequencerMessage>, BuggyNode<SequencerMessage>> injectBug
    )
    {
        var violation = Assert.Throws<InvariantViolationException>(() =>
        {
            for (var seed = 1UL; seed <= MaxSeedsToFindBug; seed++)
            {
                SequencerScenario.Run(seed, recording: null, (number, node) =>
                    (number == SequencerScenario.SequencerNodeNumber) == inSequencer ? injectBug(node) : node
                );
            }
        });
        Assert.Equal(invariant, violation.InvariantName);
    }
}
