using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Primitives;
using static Ordo.Classics.Core.Sequencer.SequencerMessage;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>The state machines, driven step by step. The sequencer has the servers A and B.</summary>
public sealed class FixedSequencerTests
{
    private static readonly Address A = Address.Node(7000);
    private static readonly Address B = Address.Node(7001);
    private static readonly Address Client = Address.Client(1);

    private readonly Effects<SequencerMessage> _effects = new();
    private INode<SequencerMessage> _node = new SequencerNode([7000, 7001], []);
    private IReadOnlyList<byte[]> _disk = [];
    private Instant _now;

    public FixedSequencerTests() => Step(() => _node.Start(_now, _effects));

    [Fact]
    public void The_client_is_answered_after_every_server_has_acknowledged()
    {
        Assert.Equal([(A, Broadcast(1)), (B, Broadcast(1))], Receive(Client, Request));
        Assert.Empty(Receive(B, Acknowledgment(1)));
        Assert.Equal([(Client, Response(1))], Receive(A, Acknowledgment(1)));
    }

    [Fact]
    public void A_silent_server_is_skipped_after_one_second_and_awaited_again_once_it_has_caught_up()
    {
        Receive(Client, Request);
        Receive(A, Acknowledgment(1));
        Assert.Empty(Wait(TimeSpan.FromMilliseconds(999)));
        Assert.Equal([(Client, Response(1))], Wait(TimeSpan.FromMilliseconds(1)));

        Receive(Client, Request);
        Assert.Equal([(Client, Response(2))], Receive(A, Acknowledgment(2)));

        // B is still one ID behind the clients.
        Receive(B, Acknowledgment(1));
        Receive(Client, Request);
        Assert.Equal([(Client, Response(3))], Receive(A, Acknowledgment(3)));

        Receive(B, Acknowledgment(3));
        Receive(Client, Request);
        Assert.Empty(Receive(A, Acknowledgment(4)));
    }

    [Fact]
    public void A_server_gets_a_limited_window_of_IDs_in_order()
    {
        var sent = Enumerable.Range(0, 15).SelectMany(_ => Receive(Client, Request)).ToList();
        Assert.Equal(Broadcasts(A, 1, 10), sent.Where(message => message.To == A));
        Assert.Equal(Broadcasts(A, 11, 12), Receive(A, Acknowledgment(2)));
    }

    [Fact]
    public void A_restarted_sequencer_resends_exactly_the_IDs_that_were_in_flight()
    {
        IssueIds(3);
        Assert.Empty(Restart(7000, 7001));

        Receive(Client, Request);
        Assert.Equal([(A, Broadcast(4)), (B, Broadcast(4))], Restart(7000, 7001));
        Assert.Equal([(A, Broadcast(5)), (B, Broadcast(5))], Receive(Client, Request));
    }

    [Fact]
    public void A_server_that_is_added_gets_all_IDs_without_delaying_clients()
    {
        IssueIds(20);
        Assert.Equal(Broadcasts(Address.Node(7002), 1, 10), Restart(7000, 7002));
        Receive(Client, Request);
        Assert.Equal([(Client, Response(21))], Receive(A, Acknowledgment(21)));
    }

    [Fact]
    public void A_server_that_returns_to_the_configuration_gets_only_the_IDs_that_it_missed()
    {
        IssueIds(20);
        Restart(7000);
        Receive(Client, Request);
        Receive(A, Acknowledgment(21));
        Assert.Equal([(B, Broadcast(21))], Restart(7000, 7001));
    }

    [Fact]
    public void Only_the_highest_positions_of_former_servers_are_kept()
    {
        var positions = Enumerable
            .Range(1, SequencerNode.MaxFormerServers + 1)
            .ToDictionary(port => port, port => (long)port);
        _disk = [new SequencerRecord(LastIssued: 5000, LastAnswered: 5000, positions).ToBytes()];
        Restart(7000);
        Receive(Client, Request);
        Assert.Equal([.. positions.Keys.Skip(1), 7000], SequencerRecord.Read(_disk).Acknowledged.Keys.Order());
    }

    [Fact]
    public void A_server_that_returns_with_its_position_gets_only_a_probe_and_what_it_missed()
    {
        IssueIds(20);
        Receive(Client, Request);
        Receive(A, Acknowledgment(21));
        Assert.Equal([(Client, Response(21))], Step(() => _node.OnDisconnected(B, _now, _effects)));

        Assert.Equal([(B, Broadcast(20))], Wait(ServerProgress.RetryDelay));
        Assert.Equal([(B, Broadcast(21))], Receive(B, Acknowledgment(20)));
    }

    [Fact]
    public void An_original_server_that_returns_empty_gets_every_ID_exactly_once()
    {
        IssueIds(5);
        Receive(Client, Request);
        Receive(A, Acknowledgment(6));
        Receive(B, Unanswered(6));
        Assert.Equal([(B, Broadcast(5))], Wait(ServerProgress.RetryDelay));
        Assert.Equal([(B, Broadcast(1))], Receive(B, Unanswered(5)));

        // The server has queued 5 and 6, and acknowledges them together with 4.
        Assert.Equal(Broadcasts(B, 2, 4), Receive(B, Acknowledgment(1)));
        Assert.Empty(Receive(B, Acknowledgment(3)));
        Assert.Empty(Receive(B, Acknowledgment(6)));
        Assert.Equal([(A, Broadcast(7)), (B, Broadcast(7))], Receive(Client, Request));
    }

    [Fact]
    public void A_server_that_wakes_from_a_long_pause_does_not_get_all_IDs_again()
    {
        IssueIds(20);
        Receive(Client, Request);
        Receive(A, Acknowledgment(21));
        Assert.Contains((B, Broadcast(20)), Wait(ServerProgress.ResendTimeout));
        Assert.Equal([(B, Broadcast(1))], Wait(ServerProgress.ProbeTimeout));

        Assert.Equal([(B, Broadcast(21))], Receive(B, Acknowledgment(20)));
        Assert.Empty(Receive(B, Acknowledgment(1)));
    }

    [Fact]
    public void An_acknowledgment_does_not_cover_IDs_that_have_not_been_issued()
    {
        Receive(Client, Request);
        Receive(A, Acknowledgment(long.MaxValue));
        Assert.Equal([(A, Broadcast(2)), (B, Broadcast(2))], Receive(Client, Request));
    }

    [Fact]
    public void A_server_holds_IDs_back_and_answers_each_on_its_own_connection()
    {
        _node = new ServerNode([]);
        var (first, second, third) = (Address.Client(1), Address.Client(2), Address.Client(3));
        Assert.Empty(Receive(first, Broadcast(3)));
        Assert.Empty(Receive(second, Broadcast(2)));
        Assert.Equal(
            [(third, Acknowledgment(1)), (second, Acknowledgment(2)), (first, Acknowledgment(3))],
            Receive(third, Broadcast(1))
        );

        Assert.Equal([(Client, Acknowledgment(2))], Receive(Client, Broadcast(2)));
        Assert.Equal(3, new ServerNode(_disk).Delivered);
    }

    [Fact]
    public void A_full_hold_back_queue_drops_its_highest_ID()
    {
        _node = new ServerNode([]);
        var flood = Address.Client(2);
        for (var offset = 0; offset < ServerNode.MaxHeldBack; offset++)
        {
            Assert.Empty(Receive(flood, Broadcast(long.MaxValue - offset)));
        }

        Assert.Equal([(flood, Unanswered(long.MaxValue))], Receive(Client, Broadcast(2)));
        Assert.Equal([(Client, Acknowledgment(1)), (Client, Acknowledgment(2))], Receive(Client, Broadcast(1)));
    }

    [Fact]
    public void The_records_of_a_sequencer_are_not_mistaken_for_those_of_a_server()
    {
        IssueIds(1);
        Assert.Throws<FormatException>(() => new ServerNode(_disk));
        Assert.Throws<FormatException>(() => new SequencerNode([7000], [new ServerRecord(1).ToBytes()]));
    }

    private static IEnumerable<(Address, SequencerMessage)> Broadcasts(Address server, int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(id => (server, Broadcast(id)));

    private void IssueIds(int count)
    {
        for (var id = 1; id <= count; id++)
        {
            Receive(Client, Request);
            Receive(A, Acknowledgment(id));
            Receive(B, Acknowledgment(id));
        }
    }

    private List<(Address To, SequencerMessage Message)> Receive(Address from, SequencerMessage message) =>
        Step(() => _node.Receive(from, message, _now, _effects));

    private List<(Address To, SequencerMessage Message)> Wait(TimeSpan duration)
    {
        _now += duration;
        return _node.NextTick <= _now ? Step(() => _node.Tick(_now, _effects)) : [];
    }

    private List<(Address To, SequencerMessage Message)> Restart(params int[] ports)
    {
        _node = new SequencerNode(ports, _disk);
        return Step(() => _node.Start(_now, _effects));
    }

    /// <summary>Applies an input, saves the node's snapshot, and returns the messages that the node sends.</summary>
    private List<(Address To, SequencerMessage Message)> Step(Action input)
    {
        _effects.Clear();
        input();
        if (_effects.ReplacesRecords)
        {
            _disk = [.. _effects.Records];
        }

        return [.. _effects.Messages];
    }
}
