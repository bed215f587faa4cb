using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Classics.Simulator;

namespace Ordo.Classics.Tests.Primary;

/// <summary>Runs both protocols in the simulator, and shows that each checker catches an injected bug.</summary>
public sealed class PrimarySimulationTests
{
    private const int Seeds = 100;

    [Fact]
    public void The_primary_protocol_survives_crashes_partitions_and_lost_disks() => RunSeeds(Protocol.Primary);

    [Fact]
    public void The_multicast_protocol_survives_crashes_partitions_and_lost_disks() => RunSeeds(Protocol.Multicast);

    [Theory]
    [InlineData(nameof(Protocol.Primary))]
    [InlineData(nameof(Protocol.Multicast))]
    public void Without_faults_no_id_is_skipped(string protocol) => Assert.All(Enumerable.Range(1, 10), seed =>
        {
            var scenario = new PrimaryScenario((ulong)seed, Enum.Parse<Protocol>(protocol));
            var (ids, requests) = scenario.RunWithoutFaults(requestsPerServer: 150);
            Assert.Equal(Enumerable.Range(1, requests).Select(id => (long)id), ids.Order());
        });

    /// <summary>This is the original's defect: all waiting clients get the server's current value.</summary>
    [Fact]
    public void Answering_with_the_current_value_is_caught() =>
        AssertCaught(PrimaryCheckers.UniqueIds, Protocol.Primary, node => new BuggyNode<Message>(node)
        {
            Rewrite = (message, step) =>
                [message is IdIssued ? step.Messages.Last(sent => sent.Message is IdIssued).Message : message],
        });

    [Fact]
    public void Answering_with_a_prefetched_id_is_caught() =>
        AssertCaught(PrimaryCheckers.RealTimeOrder, Protocol.Primary, node =>
        {
            var prefetched = new Queue<Message>([new Unavailable("No ID has been prefetched yet.")]);
            return new BuggyNode<Message>(node)
            {
                Rewrite = (message, _) => [message is IdIssued ? Swap(message) : message],
            };

            Message Swap(Message response)
            {
                prefetched.Enqueue(response);
                return prefetched.Dequeue();
            }
        });

    [Fact]
    public void Applying_an_update_again_after_a_restart_is_caught() =>
        AssertCaught(PrimaryCheckers.SameOrder, Protocol.Primary, (settings, state) =>
            new PrimaryBackupNode(settings, state is null ? null : state with { LastId = state.LastId / 2 })
        );

    [Fact]
    public void Multicasting_with_a_different_timestamp_is_caught() =>
        AssertCaught(PrimaryCheckers.SameOrder, Protocol.Multicast, node => new BuggyNode<Message>(node)
        {
            Rewrite = (message, _) => [message is MulticastRequest sent ? sent with { Time = sent.Time + 5 } : message],
        });

    [Theory]
    [InlineData(nameof(Protocol.Primary))]
    [InlineData(nameof(Protocol.Multicast))]
    public void Acknowledging_without_storing_is_caught(string protocol) =>
        AssertCaught(PrimaryCheckers.Durability, Enum.Parse<Protocol>(protocol), node => new BuggyNode<Message>(node)
        {
            DropsRecords = true,
        });

    [Fact]
    public void Committing_under_the_view_of_another_primary_is_caught() =>
        AssertCaught(PrimaryCheckers.OnePrimaryPerView, Protocol.Primary, node => new BuggyNode<Message>(node)
        {
            Rewrite = (message, _) =>
                [message is UpdateId { IsCommitted: true } update ? update with { View = 1 } : message],
        });

    [Fact]
    public void Never_promising_a_later_view_is_caught() =>
        AssertCaught(PrimaryCheckers.Progress, Protocol.Primary, node => new BuggyNode<Message>(node)
        {
            Rewrite = (message, _) => [message is Promise promise ? promise with { View = 1 } : message],
        });

    [Fact]
    public void Adopting_any_number_is_caught()
    {
        AssertCaught(PrimaryCheckers.NumbersRemain, Protocol.Primary, (settings, state) =>
            new PrimaryBackupNode(settings, state)
        );
        AssertCaught(PrimaryCheckers.NumbersRemain, Protocol.Multicast, (settings, state) =>
            new MulticastNode(settings, state)
        );
    }

    private static void RunSeeds(Protocol protocol) =>
        Assert.All(Enumerable.Range(1, Seeds), seed => new PrimaryScenario((ulong)seed, protocol).Run());

    private static void AssertCaught(string invariant, Protocol protocol, Func<INode<Message>, INode<Message>> wrap) =>
        AssertCaught(invariant, protocol, (settings, state) => wrap(Nodes.Create(protocol, settings, state)));

    private static void AssertCaught(
        string invariant,
        Protocol protocol,
        Func<NodeSettings, ServerState?, INode<Message>> createNode
    )
    {
        var violations = Enumerable
            .Range(1, Seeds)
            .Select(seed => Record.Exception(new PrimaryScenario((ulong)seed, protocol, injectBug: createNode).Run))
            .OfType<InvariantViolationException>();
        Assert.Contains(violations, violation => violation.Invariant == invariant);
    }
}
