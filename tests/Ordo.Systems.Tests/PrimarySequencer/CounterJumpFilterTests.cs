using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using static Ordo.Systems.PrimarySequencer.Core.CounterJumpFilter;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>
/// Tests how a server handles messages with implausibly high IDs and counters. The tests send such messages to server 2
/// of 3. They cover both primary-based broadcast and Lamport's multicast.
/// </summary>
public sealed class CounterJumpFilterTests
{
    private const long NodeIncarnationNumber = 1000;

    private readonly Effects<Message> _effects = new();
    private INode<Message> _node = null!;
    private Instant _now;

    [Fact]
    public void Message_with_an_extreme_number_in_any_field_is_dropped_and_logged()
    {
        var epoch = new MulticastEpoch(Number: 5, BaseId: 40);
        Message[] messages =
        [
            new Prepare(MaxCounterValue),
            new Promise(MaxCounterValue, LastStoredId: 40),
            new Promise(View: 4, MaxCounterValue),
            new UpdateIdMessage(
                MaxCounterValue,
                LastAssignedId: 41,
                RequestingServerNumber: 1,
                RequestIds: [],
                IsCommitted: false
            ),
            new UpdateIdMessage(
                View: 4,
                MaxCounterValue,
                RequestingServerNumber: 1,
                RequestIds: [],
                IsCommitted: false
            ),
            new UpdateAck(MaxCounterValue, AcknowledgedId: 40, LastStoredId: 40),
            new UpdateAck(View: 4, AcknowledgedId: 40, MaxCounterValue),
            new StatusResponse(
                NodeIncarnationNumber,
                HasStoredState: true,
                HasPrimary: false,
                MaxCounterValue,
                LastStoredId: 40
            ),
            new StatusResponse(
                NodeIncarnationNumber,
                HasStoredState: true,
                HasPrimary: false,
                View: 4,
                MaxCounterValue
            ),
            new JoinEpochMessage(epoch with { Number = MaxCounterValue }, IsResponse: false),
            new JoinEpochMessage(epoch with { BaseId = MaxCounterValue }, IsResponse: false),
            new MulticastRequest(
                epoch with
                {
                    Number = MaxCounterValue,
                },
                SequenceNumber: 0,
                LogicalTime: 1,
                RequestId: 7
            ),
            new MulticastRequest(
                epoch with
                {
                    BaseId = MaxCounterValue,
                },
                SequenceNumber: 0,
                LogicalTime: 1,
                RequestId: 7
            ),
            new MulticastRequest(epoch, SequenceNumber: 0, MaxCounterValue, RequestId: 7),
            new MulticastRequestAck(
                epoch with
                {
                    Number = MaxCounterValue,
                },
                SequenceNumber: 0,
                SenderLogicalTime: 2,
                RequestLogicalTime: 1,
                RequestingServerNumber: 3
            ),
            new MulticastRequestAck(
                epoch with
                {
                    BaseId = MaxCounterValue,
                },
                SequenceNumber: 0,
                SenderLogicalTime: 2,
                RequestLogicalTime: 1,
                RequestingServerNumber: 3
            ),
            new MulticastRequestAck(
                epoch,
                SequenceNumber: 0,
                MaxCounterValue,
                RequestLogicalTime: 1,
                RequestingServerNumber: 3
            ),
            new MulticastRequestAck(
                epoch,
                SequenceNumber: 0,
                SenderLogicalTime: 2,
                MaxCounterValue,
                RequestingServerNumber: 3
            ),
        ];
        Assert.All(messages, message =>
        {
            var protocol = message is EpochMessage ? OrderingProtocol.Multicast : OrderingProtocol.Primary;
            StartNode(protocol, new PersistedServerState(protocol, ServerCount: 3, View: 4, LastIssuedId: 40));
            DeliverMessageToNode(1, message);
            Assert.Empty(_effects.RecordsToPersist);
            Assert.Empty(_effects.OutgoingMessages);
            Assert.Contains("dropped a message", Assert.Single(_effects.ConsoleLines), StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Flood_of_rising_numbers_advances_the_id_by_one_jump_per_tick()
    {
        StartNode(
            OrderingProtocol.Primary,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 1, LastIssuedId: 0)
        );
        for (var ticks = 0; ticks < 3; ticks++)
        {
            for (var jumps = 1; jumps <= 100; jumps++)
            {
                DeliverMessageToNode(1, CreateHeartbeat(jumps * MaxCounterJumpPerTick));
            }

            Assert.Equal(
                (ticks + 1) * MaxCounterJumpPerTick,
                PersistedServerState.DecodeLatest(_effects.RecordsToPersist)?.LastIssuedId
            );
            AdvanceOneTickAndClearEffects();
        }
    }

    [Fact]
    public void Backup_that_is_far_behind_catches_up()
    {
        StartNode(
            OrderingProtocol.Primary,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 1, LastIssuedId: 40)
        );
        AssertNodeCatchesUpAfter50Jumps(id => DeliverMessageToNode(1, CreateHeartbeat(id)));
    }

    [Fact]
    public void Empty_backup_catches_up()
    {
        StartNode(OrderingProtocol.Primary, stored: null);
        AssertNodeCatchesUpAfter50Jumps(id =>
        {
            DeliverMessageToNode(
                1,
                new StatusResponse(NodeIncarnationNumber, HasStoredState: true, HasPrimary: true, View: 1, id)
            );
            DeliverMessageToNode(
                3,
                new StatusResponse(NodeIncarnationNumber, HasStoredState: true, HasPrimary: true, View: 1, id)
            );
        });
    }

    [Fact]
    public void Empty_multicast_server_catches_up()
    {
        StartNode(OrderingProtocol.Multicast, stored: null);
        AssertNodeCatchesUpAfter50Jumps(id =>
            DeliverMessageToNode(1, new JoinEpochMessage(new MulticastEpoch(Number: 9, id), IsResponse: false))
        );
    }

    private static UpdateIdMessage CreateHeartbeat(long id) =>
        new(View: 1, id, RequestingServerNumber: 1, RequestIds: [], IsCommitted: false);

    /// <summary>
    /// Asserts that the node eventually accepts a very high ID that is sent once per tick. The highest ID that the node
    /// accepts rises by a fixed amount per tick. This ID is 50 times that amount, so only the 50th attempt succeeds.
    /// </summary>
    private void AssertNodeCatchesUpAfter50Jumps(Action<long> sendId)
    {
        const int Jumps = 50;
        for (var ticks = 1; ticks < Jumps; ticks++)
        {
            sendId(Jumps * MaxCounterJumpPerTick);
            Assert.Empty(_effects.RecordsToPersist);
            AdvanceOneTickAndClearEffects();
        }

        sendId(Jumps * MaxCounterJumpPerTick);
        Assert.Equal(
            Jumps * MaxCounterJumpPerTick,
            PersistedServerState.DecodeLatest(_effects.RecordsToPersist)?.LastIssuedId
        );
    }

    private void StartNode(OrderingProtocol protocol, PersistedServerState? stored)
    {
        var settings = new IdServerNodeSettings(
            ServerNumber: 2,
            ServerCount: 3,
            IdServerNodeSettings.DefaultFailureTimeout,
            NodeIncarnationNumber
        );
        _node = IdServerNodeFactory.Create(protocol, settings, stored);
        _node.Start(_now, _effects);
        _effects.Clear();
    }

    private void DeliverMessageToNode(int from, Message message) =>
        _node.Receive(Address.ForNode(from), message, _now, _effects);

    private void AdvanceOneTickAndClearEffects()
    {
        _now += IdServerNodeSettings.TickInterval;
        _node.Tick(_now, _effects);
        _effects.Clear();
    }
}
