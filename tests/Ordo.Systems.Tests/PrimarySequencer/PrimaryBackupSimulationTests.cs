using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.PrimarySequencer;
using Ordo.Systems.Simulator.Shared;
using Ordo.Systems.Tests.Shared;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>Runs both protocols in the simulator, and shows that each checker catches an injected bug.</summary>
[Tier(TestTier.Integration)]
public sealed class PrimaryBackupSimulationTests
{
    private const int SeedCount = 100;

    [Fact]
    public void Primary_protocol_survives_crashes_partitions_and_lost_disks() =>
        RunScenarioForAllSeeds(OrderingProtocol.Primary);

    [Fact]
    public void Multicast_protocol_survives_crashes_partitions_and_lost_disks() =>
        RunScenarioForAllSeeds(OrderingProtocol.Multicast);

    [Theory]
    [InlineData(nameof(OrderingProtocol.Primary))]
    [InlineData(nameof(OrderingProtocol.Multicast))]
    public void No_id_is_skipped_without_faults(string protocol) => Assert.All(Enumerable.Range(1, 10), seed =>
        {
            var scenario = new PrimaryBackupScenario((ulong)seed, Enum.Parse<OrderingProtocol>(protocol));
            var (ids, requests) = scenario.RunWithoutFaults(requestsPerServer: 150);
            Assert.Equal(Enumerable.Range(1, requests).Select(id => (long)id), ids.Order());
        });

    /// <summary>
    /// Injects a defect of the program that this sequencer reimplements. All waiting clients get the server's current
    /// counter value, so they receive duplicate IDs.
    /// </summary>
    [Fact]
    public void Detects_responding_to_all_clients_with_the_current_value() =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.UniqueIdsInvariant,
            OrderingProtocol.Primary,
            node => new BuggyNode<Message>(node)
            {
                MessageRewriter = (message, step) =>
                    [
                        message is IdIssuedResponse
                            ? step.OutgoingMessages.Last(sent => sent.Message is IdIssuedResponse).Message
                            : message,
                    ],
            }
        );

    [Fact]
    public void Detects_responding_with_a_prefetched_id() =>
        AssertBugDetected(PrimaryBackupInvariantChecker.RealTimeOrderInvariant, OrderingProtocol.Primary, node =>
        {
            var prefetched = new Queue<Message>([new UnavailableResponse("No ID has been prefetched yet.")]);
            return new BuggyNode<Message>(node)
            {
                MessageRewriter = (message, _) => [message is IdIssuedResponse ? Swap(message) : message],
            };

            Message Swap(Message response)
            {
                prefetched.Enqueue(response);
                return prefetched.Dequeue();
            }
        });

    [Fact]
    public void Detects_reapplying_an_update_after_a_restart() =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.TotalOrderInvariant,
            OrderingProtocol.Primary,
            (settings, state) =>
                new PrimaryBackupNode(
                    settings,
                    state is null ? null : state with { LastIssuedId = state.LastIssuedId / 2 }
                )
        );

    [Fact]
    public void Detects_multicasting_with_a_different_timestamp() =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.TotalOrderInvariant,
            OrderingProtocol.Multicast,
            node => new BuggyNode<Message>(node)
            {
                MessageRewriter = (message, _) =>
                    [message is MulticastRequest sent ? sent with { LogicalTime = sent.LogicalTime + 5 } : message],
            }
        );

    [Theory]
    [InlineData(nameof(OrderingProtocol.Primary))]
    [InlineData(nameof(OrderingProtocol.Multicast))]
    public void Detects_acknowledging_without_persisting(string protocol) =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.DurabilityInvariant,
            Enum.Parse<OrderingProtocol>(protocol),
            node => new BuggyNode<Message>(node) { DropsJournalRecords = true }
        );

    [Fact]
    public void Detects_committing_in_the_view_of_another_primary() =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.OnePrimaryPerViewInvariant,
            OrderingProtocol.Primary,
            node => new BuggyNode<Message>(node)
            {
                MessageRewriter = (message, _) =>
                    [message is UpdateIdMessage { IsCommitted: true } update ? update with { View = 1 } : message],
            }
        );

    [Fact]
    public void Detects_never_promising_a_later_view() =>
        AssertBugDetected(
            PrimaryBackupInvariantChecker.ProgressInvariant,
            OrderingProtocol.Primary,
            node => new BuggyNode<Message>(node)
            {
                MessageRewriter = (message, _) => [message is Promise promise ? promise with { View = 1 } : message],
            }
        );

    private static void RunScenarioForAllSeeds(OrderingProtocol protocol) =>
        Assert.All(Enumerable.Range(1, SeedCount), seed => new PrimaryBackupScenario((ulong)seed, protocol).Run());

    private static void AssertBugDetected(
        string invariant,
        OrderingProtocol protocol,
        Func<INode<Message>, INode<Message>> wrap
    ) =>
        AssertBugDetected(invariant, protocol, (settings, state) =>
            wrap(IdServerNodeFactory.Create(protocol, settings, state))
        );

    private static void AssertBugDetected(
        string invariant,
        OrderingProtocol protocol,
        Func<IdServerNodeSettings, PersistedServerState?, INode<Message>> createNode
    )
    {
        var violations = Enumerable
            .Range(1, SeedCount)
            .Select(seed =>
                Record.Exception(new PrimaryBackupScenario((ulong)seed, protocol, injectBug: createNode).Run)
            )
            .OfType<InvariantViolationException>();
        Assert.Contains(violations, violation => violation.InvariantName == invariant);
    }
}
