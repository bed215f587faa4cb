using Ordo.Classics.Machine;
using Ordo.Classics.Machine.Sequencer;
using Ordo.Classics.Simulator;
using Ordo.Machine;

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
        AssertCaught(SequencerScenario.UniqueIds, inSequencer: true, node => new LosesRecords(node));

    [Fact]
    public void A_server_that_does_not_persist_its_position_is_caught() =>
        AssertCaught(SequencerScenario.Durability, inSequencer: false, node => new LosesRecords(node));

    [Fact]
    public void A_server_that_does_not_hold_IDs_back_is_caught() =>
        AssertCaught(SequencerScenario.DeliveryOrder, inSequencer: false, node => new AcknowledgesAtOnce(node));

    [Fact]
    public void A_sequencer_that_never_resends_is_caught() =>
        AssertCaught(SequencerScenario.Progress, inSequencer: true, node => new HasNoTimeouts(node));

    [Fact]
    public void A_sequencer_that_responds_before_the_servers_deliver_is_caught() =>
        AssertCaught(SequencerScenario.DeliveryBeforeResponse, inSequencer: true, node => new RespondsAtOnce(node));

    private static void AssertCaught(
        string invariant,
        bool inSequencer,
        Func<INode<SequencerMessage>, INode<SequencerMessage>> inject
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

    /// <summary>Passes everything on to a node. Each subclass injects one bug.</summary>
    private abstract class Decorator(INode<SequencerMessage> node) : INode<SequencerMessage>
    {
        public virtual Instant NextTick => node.NextTick;

        public void Start(Instant now, Effects<SequencerMessage> effects) => node.Start(now, effects);

        public virtual void Receive(
            Address from,
            SequencerMessage message,
            Instant now,
            Effects<SequencerMessage> effects
        )
        {
            node.Receive(from, message, now, effects);
            Rewrite(effects);
        }

        public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects)
        {
            node.OnDisconnected(peer, now, effects);
            Rewrite(effects);
        }

        public void Tick(Instant now, Effects<SequencerMessage> effects)
        {
            node.Tick(now, effects);
            Rewrite(effects);
        }

        protected virtual void Rewrite(Effects<SequencerMessage> effects) { }
    }

    private sealed class LosesRecords(INode<SequencerMessage> node) : Decorator(node)
    {
        protected override void Rewrite(Effects<SequencerMessage> effects) => effects.PersistSnapshot();
    }

    private sealed class HasNoTimeouts(INode<SequencerMessage> node) : Decorator(node)
    {
        public override Instant NextTick => Instant.Forever;
    }

    private sealed class AcknowledgesAtOnce(INode<SequencerMessage> node) : Decorator(node)
    {
        public override void Receive(
            Address from,
            SequencerMessage message,
            Instant now,
            Effects<SequencerMessage> effects
        )
        {
            effects.Send(from, SequencerMessage.Acknowledgment(message.Id));
            base.Receive(from, message, now, effects);
        }
    }

    private sealed class RespondsAtOnce(INode<SequencerMessage> node) : Decorator(node)
    {
        public override void Receive(
            Address from,
            SequencerMessage message,
            Instant now,
            Effects<SequencerMessage> effects
        )
        {
            base.Receive(from, message, now, effects);
            if (message.Kind == SequencerMessageKind.Request)
            {
                effects.Send(from, SequencerMessage.Response(SequencerRecord.Read(effects.Records).LastIssued));
            }
        }

        /// <summary>Removes the regular responses.</summary>
        protected override void Rewrite(Effects<SequencerMessage> effects)
        {
            var records = effects.Records.ToList();
            var broadcasts = effects.Messages.Where(sent => !sent.To.IsClient).ToList();
            effects.Clear();
            records.ForEach(effects.Persist);
            broadcasts.ForEach(sent => effects.Send(sent.To, sent.Message));
        }
    }
}
