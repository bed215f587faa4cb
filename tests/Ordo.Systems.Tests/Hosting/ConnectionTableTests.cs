using Ordo.Systems.Hosting;

namespace Ordo.Systems.Tests.Hosting;

public sealed class ConnectionTableTests
{
    private readonly ConnectionTable _table = new(capacity: 6);
    private readonly List<string> _closed = [];

    [Fact]
    public void A_full_server_closes_its_oldest_silent_connection_and_keeps_the_active_one()
    {
        var server = new ConnectionTable.Group(_table, maxConnections: 3);
        Add(server, "peer").MarkActive();
        AddSilent(server, "a", "b", "c", "d");
        Assert.Equal(["a", "b"], _closed);
    }

    [Fact]
    public void A_flood_of_active_connections_closes_the_least_recently_used_and_keeps_a_new_one()
    {
        var server = new ConnectionTable.Group(_table, maxConnections: 4);
        var peer = Add(server, "peer");
        AddSilent(server, "new");
        foreach (var name in (string[])["a", "b", "c", "d"])
        {
            Add(server, name).MarkActive();
            peer.MarkActive();
        }

        Assert.Equal(["a", "b"], _closed);
    }

    [Fact]
    public void A_full_table_closes_the_connections_of_the_flooded_server()
    {
        var quiet = new ConnectionTable.Group(_table, maxConnections: 100);
        var flooded = new ConnectionTable.Group(_table, maxConnections: 100);
        AddSilent(quiet, "first");
        AddSilent(flooded, "a", "b", "c", "d", "e", "f");
        AddSilent(quiet, "second");
        Assert.Equal(["a", "b"], _closed);
    }

    [Fact]
    public void A_connection_that_has_ended_or_was_closed_no_longer_counts()
    {
        var server = new ConnectionTable.Group(_table, maxConnections: 1);
        for (var count = 0; count <= _table.Capacity; count++)
        {
            Add(server, "ended").Dispose();
        }

        var evicted = Add(server, "a");
        AddSilent(server, "b");
        evicted.MarkActive();
        evicted.Dispose();
        AddSilent(server, "c");
        Assert.Equal(["a", "b"], _closed);
    }

    private ConnectionTable.Entry Add(ConnectionTable.Group server, string name) => server.Add(() => _closed.Add(name));

    private void AddSilent(ConnectionTable.Group server, params string[] names) =>
        Array.ForEach(names, name => Add(server, name));
}
