using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Shared.Hosting;

public sealed class InboundConnectionLimiterTests
{
    private readonly InboundConnectionLimiter _table = new(capacity: 6);
    private readonly List<string> _closedConnectionNames = [];

    [Fact]
    public void Full_server_evicts_the_oldest_silent_connection_not_the_active_one()
    {
        var server = new InboundConnectionLimiter.ServerConnections(_table, maxConnections: 3);
        AddConnection(server, "peer").MarkActive();
        AddSilentConnections(server, "a", "b", "c", "d");
        Assert.Equal(["a", "b"], _closedConnectionNames);
    }

    [Fact]
    public void Active_flood_evicts_the_least_recently_used_not_a_new_connection()
    {
        var server = new InboundConnectionLimiter.ServerConnections(_table, maxConnections: 4);
        var peer = AddConnection(server, "peer");
        AddSilentConnections(server, "new");
        foreach (var name in (string[])["a", "b", "c", "d"])
        {
            AddConnection(server, name).MarkActive();
            peer.MarkActive();
        }

        Assert.Equal(["a", "b"], _closedConnectionNames);
    }

    [Fact]
    public void Full_table_evicts_connections_of_the_flooded_server()
    {
        var quiet = new InboundConnectionLimiter.ServerConnections(_table, maxConnections: 100);
        var flooded = new InboundConnectionLimiter.ServerConnections(_table, maxConnections: 100);
        AddSilentConnections(quiet, "first");
        AddSilentConnections(flooded, "a", "b", "c", "d", "e", "f");
        AddSilentConnections(quiet, "second");
        Assert.Equal(["a", "b"], _closedConnectionNames);
    }

    [Fact]
    public void Disposed_or_evicted_connections_do_not_count_toward_the_limit()
    {
        var server = new InboundConnectionLimiter.ServerConnections(_table, maxConnections: 1);
        for (var count = 0; count <= _table.Capacity; count++)
        {
            AddConnection(server, "ended").Dispose();
        }

        var evicted = AddConnection(server, "a");
        AddSilentConnections(server, "b");
        evicted.MarkActive();
        evicted.Dispose();
        AddSilentConnections(server, "c");
        Assert.Equal(["a", "b"], _closedConnectionNames);
    }

    private InboundConnectionLimiter.Entry AddConnection(
        InboundConnectionLimiter.ServerConnections server,
        string name
    ) => server.AddAndEvictIfFull(() => _closedConnectionNames.Add(name));

    private void AddSilentConnections(InboundConnectionLimiter.ServerConnections server, params string[] names) =>
        Array.ForEach(names, name => AddConnection(server, name));
}
