using Ordo.Systems.Hosting;

namespace Ordo.Systems.Tests.Hosting;

public sealed class ConnectionTableTests
{
    private readonly ConnectionTable _table = new(capacity: 6);
    private readonly List<string> _closed = [];

    [Fact]
    public void Full_server_evicts_the_oldest_silent_connection_not_the_active_one()
    {
        var server = new ConnectionTable.Group(_table, maxConnections: 3);
        Add(server, "peer").MarkActive();
        AddSilent(server, "a", "b", "c", "d");
        Assert.Equal(["a", "b"], _closed);
    }

    [Fact]
    public void Active_flood_evicts_the_least_recently_used_not_a_new_connection()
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
    public void Full_table_evicts_connections_of_the_flooded_server()
    {
        var quiet = new ConnectionTable.Group(_table, maxConnections: 100);
        var flooded = new ConnectionTable.Group(_table, maxConnections: 100);
        AddSilent(quiet, "first");
        AddSilent(flooded, "a", "b", "c", "d", "e", "f");
        AddSilent(quiet, "second");
        Assert.Equal(["a", "b"], _closed);
    }

    [Fact]
    public void Disposed_or_evicted_connections_do_not_count_toward_the_limit()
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
