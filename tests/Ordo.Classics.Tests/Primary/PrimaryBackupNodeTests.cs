using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Primary;

/// <summary>Drives one node by hand, through the cases that random faults rarely reach.</summary>
public sealed class PrimaryBackupNodeTests
{
    private const long Incarnation = 1000;

    private readonly Effects<Message> _effects = new();
    private PrimaryBackupNode _node = null!;
    private Instant _now;

    [Fact]
    public void Requesting_server_is_updated_after_all_other_live_servers()
    {
        var view = StartPrimary(serverCount: 5);
        Assert.Equal(
            [3, 4, 5],
            GetReceivers<UpdateIdMessage>(Receive(2, new InsertIntoQueueMessage(view, RequestId: 7)))
        );
        Assert.Empty(Receive(3, new UpdateAck(view, Id: 1, LastId: 1)));
        Assert.Empty(Receive(4, new UpdateAck(view, Id: 1, LastId: 1))); // This is a quorum, but server 5 is live.
        Assert.DoesNotContain(Tick(NodeSettings.TickInterval), sent => sent is (2, UpdateIdMessage { Id: 1 }));
        Assert.Contains(Receive(5, new UpdateAck(view, Id: 1, LastId: 1)), sent =>
            sent is (2, UpdateIdMessage { Id: 1, RequestIds: [7], IsCommitted: true })
        );
    }

    [Fact]
    public void Unresponsive_backup_is_skipped_and_the_requester_completes_the_quorum()
    {
        var view = StartPrimary(serverCount: 3);
        Receive(2, new InsertIntoQueueMessage(view, RequestId: 7));
        var sent = Tick(NodeSettings.DefaultFailureTimeout);
        Assert.Contains(sent, outgoing => outgoing is (2, UpdateIdMessage { Id: 1, IsCommitted: false }));
        Assert.DoesNotContain(sent, outgoing => outgoing.Message is UpdateIdMessage { IsCommitted: true });
        Assert.Contains(Receive(2, new UpdateAck(view, Id: 1, LastId: 1)), outgoing =>
            outgoing is (2, UpdateIdMessage { Id: 1, IsCommitted: true })
        );
    }

    [Fact]
    public void Primary_without_a_quorum_issues_no_id()
    {
        StartPrimary(serverCount: 3);
        _node.OnDisconnected(Address.ForNode(2), _now, _effects);
        _node.OnDisconnected(Address.ForNode(3), _now, _effects);
        _node.Receive(Address.ForClient(1), new GetIdRequest(), _now, _effects);
        var sent = Tick(NodeSettings.DefaultFailureTimeout).Concat(Tick(TimeSpan.FromMinutes(1)));
        Assert.IsType<UnavailableResponse>(
            Assert.Single(sent, outgoing => outgoing.Message is not UpdateIdMessage).Message
        );
    }

    [Fact]
    public void Empty_server_joins_no_quorum_until_all_others_have_responded()
    {
        StartNode(number: 5, serverCount: 5, stored: null);
        foreach (var server in (int[])[1, 2, 3])
        {
            Receive(
                server,
                new StatusResponse(Incarnation, HasStoredState: true, HasPrimary: true, View: 1, LastId: 40)
            );
        }

        Assert.Empty(
            Receive(1, new UpdateIdMessage(View: 1, Id: 41, RequestingServer: 1, RequestIds: [7], IsCommitted: false))
        );
        Assert.Empty(Receive(2, new Prepare(View: 2)));

        // Only server 4 knows of view 4, which this server may have promised before it lost its disk.
        Receive(4, new StatusResponse(Incarnation, HasStoredState: true, HasPrimary: true, View: 4, LastId: 39));
        Assert.Empty(Receive(2, new Prepare(View: 2)));
        Assert.Equal([(4, new Promise(View: 4, LastId: 40))], Receive(4, new Prepare(View: 4)));
    }

    [Fact]
    public void Two_empty_servers_of_three_do_not_recover_from_the_third()
    {
        StartNode(number: 1, serverCount: 3, stored: null);
        Receive(2, new StatusResponse(Incarnation, HasStoredState: false, HasPrimary: false, View: 0, LastId: 0));
        Receive(3, new StatusResponse(Incarnation, HasStoredState: true, HasPrimary: false, View: 3, LastId: 40));
        Assert.Empty(Receive(3, new Prepare(View: 6)));
    }

    [Fact]
    public void Server_of_a_new_cluster_joins_no_view_until_a_status_reports_one()
    {
        StartNode(
            number: 2,
            serverCount: 3,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 0, LastIssuedId: 0)
        );
        Assert.Empty(Receive(1, new Prepare(View: 1)));

        // Server 3 need not respond, because this server has its data.
        Receive(1, new StatusResponse(Incarnation, HasStoredState: true, HasPrimary: true, View: 1, LastId: 0));
        Assert.Equal([(1, new Promise(View: 1, LastId: 0))], Receive(1, new Prepare(View: 1)));
    }

    [Fact]
    public void Backup_does_not_return_an_id_that_a_legacy_primary_repeats()
    {
        StartNode(
            number: 2,
            serverCount: 3,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 0, LastIssuedId: 40)
        );
        Receive(1, new LegacyServerDetected());
        _node.Receive(Address.ForClient(1), new GetIdRequest(), _now, _effects);
        Assert.IsType<LegacyInsertIntoQueueMessage>(Assert.Single(DrainMessages()).Message);
        Assert.IsType<UnavailableResponse>(
            Assert.Single(Receive(1, new LegacyUpdateIdMessage(Id: 1, RequestingServer: 2))).Message
        );
    }

    [Fact]
    public void One_stray_update_does_not_make_legacy_primary_ids_look_like_duplicates()
    {
        StartNode(
            number: 2,
            serverCount: 3,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 0, LastIssuedId: 40)
        );
        Receive(1, new LegacyServerDetected());
        Receive(1, new LegacyUpdateIdMessage(Id: 1_000_000, RequestingServer: 3));
        _node.Receive(Address.ForClient(1), new GetIdRequest(), _now, _effects);
        DrainMessages();
        Assert.Equal(
            [(1, new IdIssuedResponse(41))],
            Receive(1, new LegacyUpdateIdMessage(Id: 41, RequestingServer: 2))
        );
    }

    [Fact]
    public void Lagging_backup_catches_up_on_the_second_update_from_a_legacy_primary()
    {
        StartNode(number: 2, serverCount: 3, stored: null);
        Receive(1, new LegacyServerDetected());
        _node.Receive(Address.ForClient(1), new GetIdRequest(), _now, _effects);
        DrainMessages();
        Assert.Equal(
            [(1, new LegacyInsertIntoQueueMessage())],
            Receive(1, new LegacyUpdateIdMessage(Id: 500, RequestingServer: 2))
        );
        Assert.Equal(
            [(1, new IdIssuedResponse(501))],
            Receive(1, new LegacyUpdateIdMessage(Id: 501, RequestingServer: 2))
        );
    }

    private static IEnumerable<long> GetReceivers<T>(IEnumerable<(long To, Message Message)> messages) =>
        messages.Where(sent => sent.Message is T).Select(sent => sent.To);

    private void StartNode(int number, int serverCount, PersistedServerState? stored)
    {
        var settings = new NodeSettings(number, serverCount, NodeSettings.DefaultFailureTimeout, Incarnation);
        _node = new PrimaryBackupNode(settings, stored);
        _node.Start(_now, _effects);
        DrainMessages();
    }

    /// <summary>Makes server 1 the primary, with all backups live, and returns its view.</summary>
    private long StartPrimary(int serverCount)
    {
        StartNode(
            number: 1,
            serverCount,
            new PersistedServerState(OrderingProtocol.Primary, serverCount, View: serverCount, LastIssuedId: 0)
        );
        var view = serverCount + 1;
        Message[] responses =
        [
            new StatusResponse(Incarnation, HasStoredState: true, HasPrimary: false, View: serverCount, LastId: 0),
            new Promise(view, LastId: 0),
            new UpdateAck(view, Id: 0, LastId: 0),
        ];
        foreach (var response in responses)
        {
            for (var backup = 2; backup <= serverCount; backup++)
            {
                Receive(backup, response);
            }
        }

        return view;
    }

    private List<(long To, Message Message)> Receive(int from, Message message)
    {
        _node.Receive(Address.ForNode(from), message, _now, _effects);
        return DrainMessages();
    }

    private List<(long To, Message Message)> Tick(TimeSpan elapsed)
    {
        _now += elapsed;
        _node.Tick(_now, _effects);
        return DrainMessages();
    }

    private List<(long To, Message Message)> DrainMessages()
    {
        var messages = _effects.OutgoingMessages.Select(sent => (sent.To.Number, sent.Message)).ToList();
        _effects.Clear();
        return messages;
    }
}
