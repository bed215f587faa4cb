using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Simulator;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>Runs the sequencer in the simulator, and shows that each checker catches an injected bug.</summary>
public sealed class SequencerSimulationTests
{
    private const int MaxSeedsToFindBug = 50;

    [Fact]
    public void Invariants_hold_through_crashes_lost_disks_reordering_and_partitions()
    {
        Assert.All(TestSeed.GetSeeds(fixedCount: 100), seed => SequencerScenario.Run(seed, trace: null));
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
                    effects.Send(from, SequencerMessage.Acknowledgment(message.Id)),
            }
        );

    [Fact]
    public void Detects_a_sequencer_that_never_resends() =>
        AssertBugDetected(SequencerScenario.ProgressInvariant, inSequencer: true, node =>
            new(node) { SuppressesTimerTicks = true }
        );

    [Fact]
    public void Detects_a_sequencer_that_responds_before_the_servers_deliver() =>
        AssertBugDetected(SequencerScenario.DeliveryBeforeResponseInvariant, inSequencer: true, node => new(node)
            {
                MessageRewriter = (message, _) => message.Kind == SequencerMessageKind.Response ? [] : [message],
                AfterReceiveHook = (from, message, effects) =>
                {
                    if (message.Kind == SequencerMessageKind.Request)
                    {
                        effects.Send(
                            from,
                            SequencerMessage.Response(
                                SequencerStateRecord.ReadLatest(effects.RecordsToPersist).LastIssuedId
                            )
                        );
                    }
                },
            });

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
                SequencerScenario.Run(seed, trace: null, (number, node) =>
                    (number == SequencerScenario.SequencerNodeNumber) == inSequencer ? injectBug(node) : node
                );
            }
        });
        Assert.Equal(invariant, violation.InvariantName);
    }
}
