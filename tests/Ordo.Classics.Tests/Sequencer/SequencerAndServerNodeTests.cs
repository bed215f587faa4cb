using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Primitives;
using static Ordo.Classics.Core.Sequencer.SequencerMessage;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>
/// Tests the state machines of the sequencer and its servers one input at a time. The two servers are called A and B.
/// </summary>
public sealed class SequencerAndServerNodeTests
{
    private static readonly Address ServerAAddress = Address.ForNode(7000);
    private static readonly Address ServerBAddress = Address.ForNode(7001);
    private static readonly Address ClientAddress = Address.ForClient(1);

    private readonly Effects<SequencerMessage> _effects = new();
    private INode<SequencerMessage> _node = new SequencerNode([7000, 7001], []);
    private IReadOnlyList<byte[]> _persistedRecords = [];
    private Instant _now;

    public SequencerAndServerNodeTests() => ApplyInputAndGetSentMessages(() => _node.Start(_now, _effects));

    [Fact]
    public void Client_gets_its_response_after_every_server_has_acknowledged()
    {
        Assert.Equal(
            [(ServerAAddress, Broadcast(1)), (ServerBAddress, Broadcast(1))],
            DeliverAndGetSentMessages(ClientAddress, Request)
        );
        Assert.Empty(DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(1)));
        Assert.Equal([(ClientAddress, Response(1))], DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(1)));
    }

    [Fact]
    public void Unresponsive_server_is_skipped_after_one_second_until_it_catches_up()
    {
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(1));
        Assert.Empty(AdvanceTimeAndGetSentMessages(TimeSpan.FromMilliseconds(999)));
        Assert.Equal([(ClientAddress, Response(1))], AdvanceTimeAndGetSentMessages(TimeSpan.FromMilliseconds(1)));

        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Equal([(ClientAddress, Response(2))], DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(2)));

        // Server B acknowledges only ID 1, although the client has already received ID 2.
        DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(1));
        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Equal([(ClientAddress, Response(3))], DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(3)));

        DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(3));
        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Empty(DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(4)));
    }

    [Fact]
    public void Server_receives_a_limited_window_of_IDs_in_order()
    {
        var sent = Enumerable.Range(0, 15).SelectMany(_ => DeliverAndGetSentMessages(ClientAddress, Request)).ToList();
        Assert.Equal(CreateBroadcasts(ServerAAddress, 1, 10), sent.Where(message => message.To == ServerAAddress));
        Assert.Equal(
            CreateBroadcasts(ServerAAddress, 11, 12),
            DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(2))
        );
    }

    [Fact]
    public void Restarted_sequencer_resends_exactly_the_IDs_that_were_in_flight()
    {
        IssueAndAcknowledgeIds(3);
        Assert.Empty(RestartSequencer(7000, 7001));

        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Equal([(ServerAAddress, Broadcast(4)), (ServerBAddress, Broadcast(4))], RestartSequencer(7000, 7001));
        Assert.Equal(
            [(ServerAAddress, Broadcast(5)), (ServerBAddress, Broadcast(5))],
            DeliverAndGetSentMessages(ClientAddress, Request)
        );
    }

    [Fact]
    public void Added_server_receives_all_IDs_without_delaying_clients()
    {
        IssueAndAcknowledgeIds(20);
        Assert.Equal(CreateBroadcasts(Address.ForNode(7002), 1, 10), RestartSequencer(7000, 7002));
        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Equal([(ClientAddress, Response(21))], DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(21)));
    }

    [Fact]
    public void Server_added_back_to_the_configuration_receives_only_the_missed_IDs()
    {
        IssueAndAcknowledgeIds(20);
        RestartSequencer(7000);
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(21));
        Assert.Equal([(ServerBAddress, Broadcast(21))], RestartSequencer(7000, 7001));
    }

    [Fact]
    public void Only_the_highest_positions_of_former_servers_are_kept()
    {
        var positions = Enumerable
            .Range(1, SequencerNode.MaxRememberedFormerServers + 1)
            .ToDictionary(port => port, port => (long)port);
        _persistedRecords = [new SequencerStateRecord(LastIssuedId: 5000, LastRespondedId: 5000, positions).ToBytes()];
        RestartSequencer(7000);
        DeliverAndGetSentMessages(ClientAddress, Request);
        Assert.Equal(
            [.. positions.Keys.Skip(1), 7000],
            SequencerStateRecord.ReadLatest(_persistedRecords).AcknowledgedIdByPort.Keys.Order()
        );
    }

    [Fact]
    public void Reconnected_server_receives_only_a_probe_and_the_missed_IDs()
    {
        IssueAndAcknowledgeIds(20);
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(21));
        Assert.Equal(
            [(ClientAddress, Response(21))],
            ApplyInputAndGetSentMessages(() => _node.OnDisconnected(ServerBAddress, _now, _effects))
        );

        Assert.Equal(
            [(ServerBAddress, Broadcast(20))],
            AdvanceTimeAndGetSentMessages(ServerDeliveryProgress.ReconnectDelay)
        );
        Assert.Equal([(ServerBAddress, Broadcast(21))], DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(20)));
    }

    [Fact]
    public void Legacy_server_that_restarts_empty_receives_every_ID_exactly_once()
    {
        IssueAndAcknowledgeIds(5);
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(6));
        DeliverAndGetSentMessages(ServerBAddress, ClosedWithoutAck(6));
        Assert.Equal(
            [(ServerBAddress, Broadcast(5))],
            AdvanceTimeAndGetSentMessages(ServerDeliveryProgress.ReconnectDelay)
        );
        Assert.Equal([(ServerBAddress, Broadcast(1))], DeliverAndGetSentMessages(ServerBAddress, ClosedWithoutAck(5)));

        // Server B has queued IDs 5 and 6. When ID 4 arrives, the server acknowledges all three.
        Assert.Equal(
            CreateBroadcasts(ServerBAddress, 2, 4),
            DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(1))
        );
        Assert.Empty(DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(3)));
        Assert.Empty(DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(6)));
        Assert.Equal(
            [(ServerAAddress, Broadcast(7)), (ServerBAddress, Broadcast(7))],
            DeliverAndGetSentMessages(ClientAddress, Request)
        );
    }

    [Fact]
    public void Server_resuming_after_a_long_pause_does_not_receive_all_IDs_again()
    {
        IssueAndAcknowledgeIds(20);
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(21));
        Assert.Contains(
            (ServerBAddress, Broadcast(20)),
            AdvanceTimeAndGetSentMessages(ServerDeliveryProgress.ResendTimeout)
        );
        Assert.Equal(
            [(ServerBAddress, Broadcast(1))],
            AdvanceTimeAndGetSentMessages(ServerDeliveryProgress.ProbeTimeout)
        );

        Assert.Equal([(ServerBAddress, Broadcast(21))], DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(20)));
        Assert.Empty(DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(1)));
    }

    [Fact]
    public void Acknowledgment_does_not_cover_IDs_that_have_not_been_issued()
    {
        DeliverAndGetSentMessages(ClientAddress, Request);
        DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(long.MaxValue));
        Assert.Equal(
            [(ServerAAddress, Broadcast(2)), (ServerBAddress, Broadcast(2))],
            DeliverAndGetSentMessages(ClientAddress, Request)
        );
    }

    [Fact]
    public void Server_holds_back_early_IDs_and_acknowledges_each_on_its_connection()
    {
        _node = new DeliveryServerNode([]);
        var (first, second, third) = (Address.ForClient(1), Address.ForClient(2), Address.ForClient(3));
        Assert.Empty(DeliverAndGetSentMessages(first, Broadcast(3)));
        Assert.Empty(DeliverAndGetSentMessages(second, Broadcast(2)));
        Assert.Equal(
            [(third, Acknowledgment(1)), (second, Acknowledgment(2)), (first, Acknowledgment(3))],
            DeliverAndGetSentMessages(third, Broadcast(1))
        );

        Assert.Equal([(ClientAddress, Acknowledgment(2))], DeliverAndGetSentMessages(ClientAddress, Broadcast(2)));
        Assert.Equal(3, new DeliveryServerNode(_persistedRecords).LastDeliveredId);
    }

    [Fact]
    public void Full_hold_back_queue_drops_its_highest_ID()
    {
        _node = new DeliveryServerNode([]);
        var floodingClient = Address.ForClient(2);
        for (var offset = 0; offset < DeliveryServerNode.MaxHoldBackQueueLength; offset++)
        {
            Assert.Empty(DeliverAndGetSentMessages(floodingClient, Broadcast(long.MaxValue - offset)));
        }

        Assert.Equal(
            [(floodingClient, ClosedWithoutAck(long.MaxValue))],
            DeliverAndGetSentMessages(ClientAddress, Broadcast(2))
        );
        Assert.Equal(
            [(ClientAddress, Acknowledgment(1)), (ClientAddress, Acknowledgment(2))],
            DeliverAndGetSentMessages(ClientAddress, Broadcast(1))
        );
    }

    [Fact]
    public void Sequencer_and_server_reject_each_others_records()
    {
        IssueAndAcknowledgeIds(1);
        Assert.Throws<FormatException>(() => new DeliveryServerNode(_persistedRecords));
        Assert.Throws<FormatException>(() => new SequencerNode([7000], [new DeliveryServerStateRecord(1).ToBytes()]));
    }

    private static IEnumerable<(Address, SequencerMessage)> CreateBroadcasts(Address server, int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(id => (server, Broadcast(id)));

    private void IssueAndAcknowledgeIds(int count)
    {
        for (var id = 1; id <= count; id++)
        {
            DeliverAndGetSentMessages(ClientAddress, Request);
            DeliverAndGetSentMessages(ServerAAddress, Acknowledgment(id));
            DeliverAndGetSentMessages(ServerBAddress, Acknowledgment(id));
        }
    }

    private List<(Address To, SequencerMessage Message)> DeliverAndGetSentMessages(
        Address from,
        SequencerMessage message
    ) => ApplyInputAndGetSentMessages(() => _node.Receive(from, message, _now, _effects));

    private List<(Address To, SequencerMessage Message)> AdvanceTimeAndGetSentMessages(TimeSpan duration)
    {
        _now += duration;
        return _node.NextTickAt <= _now ? ApplyInputAndGetSentMessages(() => _node.Tick(_now, _effects)) : [];
    }

    private List<(Address To, SequencerMessage Message)> RestartSequencer(params int[] ports)
    {
        _node = new SequencerNode(ports, _persistedRecords);
        return ApplyInputAndGetSentMessages(() => _node.Start(_now, _effects));
    }

    /// <summary>Applies an input, saves the node's snapshot, and returns the messages that the node sends.</summary>
    private List<(Address To, SequencerMessage Message)> ApplyInputAndGetSentMessages(Action applyInput)
    {
        _effects.Clear();
        applyInput();
        if (_effects.ReplacesEarlierRecords)
        {
            _persistedRecords = [.. _effects.RecordsToPersist];
        }

        return [.. _effects.OutgoingMessages];
    }
}
