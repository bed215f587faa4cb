using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Primitives;
using static Ordo.Classics.Core.Primary.JumpLimiter;

namespace Ordo.Classics.Tests.Primary;

/// <summary>Sends high numbers to server 2 of 3, under both protocols.</summary>
public sealed class JumpLimiterTests
{
    private const long Incarnation = 1000;

    private readonly Effects<Message> _effects = new();
    private INode<Message> _node = null!;
    private Instant _now;

    [Fact]
    public void An_absurd_number_in_any_field_changes_nothing_and_is_reported()
    {
        var epoch = new Epoch(Number: 5, Base: 40);
        Message[] messages =
        [
            new Prepare(MaxNumber),
            new Promise(MaxNumber, LastId: 40),
            new Promise(View: 4, MaxNumber),
            new UpdateId(MaxNumber, Id: 41, Requester: 1, Requests: [], IsCommitted: false),
            new UpdateId(View: 4, MaxNumber, Requester: 1, Requests: [], IsCommitted: false),
            new UpdateAck(MaxNumber, Id: 40, LastId: 40),
            new UpdateAck(View: 4, Id: 40, MaxNumber),
            new Status(Incarnation, HasState: true, HasPrimary: false, MaxNumber, LastId: 40),
            new Status(Incarnation, HasState: true, HasPrimary: false, View: 4, MaxNumber),
            new ForeignUpdateId(MaxNumber, Requester: 2),
            new Join(epoch with { Number = MaxNumber }, IsResponse: false),
            new Join(epoch with { Base = MaxNumber }, IsResponse: false),
            new MulticastRequest(epoch with { Number = MaxNumber }, Sequence: 0, Time: 1, Request: 7),
            new MulticastRequest(epoch with { Base = MaxNumber }, Sequence: 0, Time: 1, Request: 7),
            new MulticastRequest(epoch, Sequence: 0, MaxNumber, Request: 7),
            new MulticastRequestAck(epoch with { Number = MaxNumber }, Sequence: 0, Clock: 2, Time: 1, Requester: 3),
            new MulticastRequestAck(epoch with { Base = MaxNumber }, Sequence: 0, Clock: 2, Time: 1, Requester: 3),
            new MulticastRequestAck(epoch, Sequence: 0, MaxNumber, Time: 1, Requester: 3),
            new MulticastRequestAck(epoch, Sequence: 0, Clock: 2, MaxNumber, Requester: 3),
        ];
        Assert.All(messages, message =>
        {
            var protocol = message is EpochMessage ? Protocol.Multicast : Protocol.Primary;
            Start(protocol, new ServerState(protocol, Servers: 3, View: 4, LastId: 40));
            Receive(1, message);
            Assert.Empty(_effects.Records);
            Assert.Empty(_effects.Messages);
            Assert.Contains("dropped a message", Assert.Single(_effects.Lines), StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_flood_of_rising_numbers_gains_one_jump_per_tick()
    {
        Start(Protocol.Primary, new ServerState(Protocol.Primary, Servers: 3, View: 1, LastId: 0));
        for (var ticks = 0; ticks < 3; ticks++)
        {
            for (var jumps = 1; jumps <= 100; jumps++)
            {
                Receive(1, Heartbeat(jumps * MaxJump));
            }

            Assert.Equal((ticks + 1) * MaxJump, ServerState.Decode(_effects.Records)?.LastId);
            Tick();
        }
    }

    [Fact]
    public void A_backup_that_was_away_for_long_catches_up()
    {
        Start(Protocol.Primary, new ServerState(Protocol.Primary, Servers: 3, View: 1, LastId: 40));
        AssertCatchesUp(id => Receive(1, Heartbeat(id)));
    }

    [Fact]
    public void An_empty_backup_catches_up()
    {
        Start(Protocol.Primary, stored: null);
        AssertCatchesUp(id =>
        {
            Receive(1, new Status(Incarnation, HasState: true, HasPrimary: true, View: 1, id));
            Receive(3, new Status(Incarnation, HasState: true, HasPrimary: true, View: 1, id));
        });
    }

    [Fact]
    public void An_empty_multicast_server_catches_up()
    {
        Start(Protocol.Multicast, stored: null);
        AssertCatchesUp(id => Receive(1, new Join(new Epoch(Number: 9, id), IsResponse: false)));
    }

    private static UpdateId Heartbeat(long id) => new(View: 1, id, Requester: 1, Requests: [], IsCommitted: false);

    /// <summary>The other servers repeat their ID at every tick. It is 50 jumps ahead.</summary>
    private void AssertCatchesUp(Action<long> sendId)
    {
        const int Jumps = 50;
        for (var ticks = 1; ticks < Jumps; ticks++)
        {
            sendId(Jumps * MaxJump);
            Assert.Empty(_effects.Records);
            Tick();
        }

        sendId(Jumps * MaxJump);
        Assert.Equal(Jumps * MaxJump, ServerState.Decode(_effects.Records)?.LastId);
    }

    private void Start(Protocol protocol, ServerState? stored)
    {
        var settings = new NodeSettings(Number: 2, Servers: 3, NodeSettings.DefaultFailureTimeout, Incarnation);
        _node = Nodes.Create(protocol, settings, stored);
        _node.Start(_now, _effects);
        _effects.Clear();
    }

    private void Receive(int from, Message message) => _node.Receive(Address.Node(from), message, _now, _effects);

    private void Tick()
    {
        _now += NodeSettings.TickInterval;
        _node.Tick(_now, _effects);
        _effects.Clear();
    }
}
