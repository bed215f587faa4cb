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
    public void The_requesting_server_is_updated_after_all_other_live_servers()
    {
        var view = StartPrimary(servers: 5);
        Assert.Equal([3, 4, 5], Receivers<UpdateId>(Receive(2, new InsertIntoQueue(view, Request: 7))));
        Assert.Empty(Receive(3, new UpdateAck(view, Id: 1, LastId: 1)));
        Assert.Empty(Receive(4, new UpdateAck(view, Id: 1, LastId: 1))); // This is a quorum, but server 5 is live.
        Assert.DoesNotContain(Tick(NodeSettings.TickInterval), sent => sent is (2, UpdateId { Id: 1 }));
        Assert.Contains(Receive(5, new UpdateAck(view, Id: 1, LastId: 1)), sent =>
            sent is (2, UpdateId { Id: 1, Requests: [7], IsCommitted: true })
        );
    }

    [Fact]
    public void A_silent_backup_is_skipped_and_the_requesting_server_completes_the_quorum()
    {
        var view = StartPrimary(servers: 3);
        Receive(2, new InsertIntoQueue(view, Request: 7));
        var sent = Tick(NodeSettings.DefaultFailureTimeout);
        Assert.Contains(sent, each => each is (2, UpdateId { Id: 1, IsCommitted: false }));
        Assert.DoesNotContain(sent, each => each.Message is UpdateId { IsCommitted: true });
        Assert.Contains(Receive(2, new UpdateAck(view, Id: 1, LastId: 1)), each =>
            each is (2, UpdateId { Id: 1, IsCommitted: true })
        );
    }

    [Fact]
    public void A_primary_without_a_quorum_issues_no_id()
    {
        StartPrimary(servers: 3);
        _node.OnDisconnected(Address.Node(2), _now, _effects);
        _node.OnDisconnected(Address.Node(3), _now, _effects);
        _node.Receive(Address.Client(1), new GetId(), _now, _effects);
        var sent = Tick(NodeSettings.DefaultFailureTimeout).Concat(Tick(TimeSpan.FromMinutes(1)));
        Assert.IsType<Unavailable>(Assert.Single(sent, each => each.Message is not UpdateId).Message);
    }

    [Fact]
    public void A_server_with_an_empty_directory_joins_no_quorum_until_all_others_have_responded()
    {
        Start(number: 5, servers: 5, stored: null);
        foreach (var server in (int[])[1, 2, 3])
        {
            Receive(server, new Status(Incarnation, HasState: true, HasPrimary: true, View: 1, LastId: 40));
        }

        Assert.Empty(Receive(1, new UpdateId(View: 1, Id: 41, Requester: 1, Requests: [7], IsCommitted: false)));
        Assert.Empty(Receive(2, new Prepare(View: 2)));

        // Only server 4 knows of view 4, which this server may have promised before it lost its disk.
        Receive(4, new Status(Incarnation, HasState: true, HasPrimary: true, View: 4, LastId: 39));
        Assert.Empty(Receive(2, new Prepare(View: 2)));
        Assert.Equal([(4, new Promise(View: 4, LastId: 40))], Receive(4, new Prepare(View: 4)));
    }

    [Fact]
    public void Two_empty_directories_of_three_do_not_recover_from_the_third()
    {
        Start(number: 1, servers: 3, stored: null);
        Receive(2, new Status(Incarnation, HasState: false, HasPrimary: false, View: 0, LastId: 0));
        Receive(3, new Status(Incarnation, HasState: true, HasPrimary: false, View: 3, LastId: 40));
        Assert.Empty(Receive(3, new Prepare(View: 6)));
    }

    [Fact]
    public void A_server_of_a_new_cluster_joins_no_view_until_a_status_shows_that_one_has_started()
    {
        Start(number: 2, servers: 3, new ServerState(Protocol.Primary, Servers: 3, View: 0, LastId: 0));
        Assert.Empty(Receive(1, new Prepare(View: 1)));

        // Server 3 need not respond, because this server has its data.
        Receive(1, new Status(Incarnation, HasState: true, HasPrimary: true, View: 1, LastId: 0));
        Assert.Equal([(1, new Promise(View: 1, LastId: 0))], Receive(1, new Prepare(View: 1)));
    }

    [Fact]
    public void A_backup_does_not_pass_on_an_id_that_a_foreign_primary_repeats()
    {
        Start(number: 2, servers: 3, new ServerState(Protocol.Primary, Servers: 3, View: 0, LastId: 40));
        Receive(1, new ForeignServerFound());
        _node.Receive(Address.Client(1), new GetId(), _now, _effects);
        Assert.IsType<ForeignInsertIntoQueue>(Assert.Single(TakeMessages()).Message);
        Assert.IsType<Unavailable>(Assert.Single(Receive(1, new ForeignUpdateId(Id: 1, Requester: 2))).Message);
    }

    [Fact]
    public void One_stray_update_does_not_make_the_ids_of_a_foreign_primary_look_repeated()
    {
        Start(number: 2, servers: 3, new ServerState(Protocol.Primary, Servers: 3, View: 0, LastId: 40));
        Receive(1, new ForeignServerFound());
        Receive(1, new ForeignUpdateId(Id: 1_000_000, Requester: 3));
        _node.Receive(Address.Client(1), new GetId(), _now, _effects);
        TakeMessages();
        Assert.Equal([(1, new IdIssued(41))], Receive(1, new ForeignUpdateId(Id: 41, Requester: 2)));
    }

    [Fact]
    public void A_backup_that_has_missed_updates_of_a_foreign_primary_catches_up_with_the_second_one()
    {
        Start(number: 2, servers: 3, stored: null);
        Receive(1, new ForeignServerFound());
        _node.Receive(Address.Client(1), new GetId(), _now, _effects);
        TakeMessages();
        Assert.Equal([(1, new ForeignInsertIntoQueue())], Receive(1, new ForeignUpdateId(Id: 500, Requester: 2)));
        Assert.Equal([(1, new IdIssued(501))], Receive(1, new ForeignUpdateId(Id: 501, Requester: 2)));
    }

    private static IEnumerable<long> Receivers<T>(IEnumerable<(long To, Message Message)> messages) =>
        messages.Where(sent => sent.Message is T).Select(sent => sent.To);

    private void Start(int number, int servers, ServerState? stored)
    {
        var settings = new NodeSettings(number, servers, NodeSettings.DefaultFailureTimeout, Incarnation);
        _node = new PrimaryBackupNode(settings, stored);
        _node.Start(_now, _effects);
        TakeMessages();
    }

    /// <summary>Makes server 1 the primary, with all backups live, and returns its view.</summary>
    private long StartPrimary(int servers)
    {
        Start(number: 1, servers, new ServerState(Protocol.Primary, servers, View: servers, LastId: 0));
        var view = servers + 1;
        Message[] responses =
        [
            new Status(Incarnation, HasState: true, HasPrimary: false, View: servers, LastId: 0),
            new Promise(view, LastId: 0),
            new UpdateAck(view, Id: 0, LastId: 0),
        ];
        foreach (var response in responses)
        {
            for (var backup = 2; backup <= servers; backup++)
            {
                Receive(backup, response);
            }
        }

        return view;
    }

    private List<(long To, Message Message)> Receive(int from, Message message)
    {
        _node.Receive(Address.Node(from), message, _now, _effects);
        return TakeMessages();
    }

    private List<(long To, Message Message)> Tick(TimeSpan elapsed)
    {
        _now += elapsed;
        _node.Tick(_now, _effects);
        return TakeMessages();
    }

    private List<(long To, Message Message)> TakeMessages()
    {
        var messages = _effects.Messages.Select(sent => (sent.To.Number, sent.Message)).ToList();
        _effects.Clear();
        return messages;
    }
}
