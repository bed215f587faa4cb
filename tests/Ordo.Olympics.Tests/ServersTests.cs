using Ordo.Olympics.Core;

namespace Ordo.Olympics.Tests;

/// <summary>The list of all servers: who gets a client, who may begin an election, and who is silent.</summary>
public sealed class ServersTests
{
    private readonly Servers _servers = new();

    [Fact]
    public void Loads_differ_by_one_at_most()
    {
        for (var frontEnds = 2; frontEnds <= 4; frontEnds++)
        {
            for (var clients = 2; clients <= 20; clients++)
            {
                var servers = new Servers();
                Enumerable.Range(0, frontEnds).ToList().ForEach(port => Beat(servers, port));
                var loads = Enumerable
                    .Range(0, clients)
                    .Select(_ => servers.Apply(new ServerChange.Take())!)
                    .CountBy(server => server)
                    .Select(load => load.Value)
                    .ToList();
                Assert.True(clients < frontEnds || loads.Count == frontEnds);
                Assert.InRange(loads.Max() - loads.Min(), 0, 1);
            }
        }
    }

    [Fact]
    public void The_ring_is_the_front_ends_by_their_ports_and_then_the_database()
    {
        _servers.Apply(new ServerChange.Beat(new ServerEntry("a:8000", Tier.Database, 1, 0)));
        _servers.Apply(new ServerChange.Beat(new ServerEntry("a:7000", Tier.Dispatcher, 1, 0)));
        Beat(_servers, 11);
        Beat(_servers, 9);
        Assert.Equal(["a:9", "a:11", "a:8000"], _servers.Ring.Select(server => server.Address));
    }

    [Fact]
    public void A_server_that_starts_anew_has_no_clients_and_gets_the_next_ones()
    {
        Beat(_servers, 1);
        Beat(_servers, 2);
        Assert.Equal(
            ["a:1", "a:2", "a:1"],
            Enumerable.Range(0, 3).Select(_ => _servers.Apply(new ServerChange.Take()))
        );
        Beat(_servers, 1);
        Assert.Equal("a:2", _servers.Apply(new ServerChange.Take()));
        Beat(_servers, 2, run: 2);
        Assert.Equal(
            ["a:2", "a:2", "a:1"],
            Enumerable.Range(0, 3).Select(_ => _servers.Apply(new ServerChange.Take()))
        );
    }

    [Fact]
    public void Who_is_silent_for_three_seconds_gets_no_client_until_it_is_back()
    {
        var watch = new Watch();
        for (var second = 0; second < 4; second++)
        {
            Beat(_servers, 2);
            _ = second == 0 ? Beat(_servers, 1) : null;
            Assert.Equal(second == 3 ? 1 : 0, Tick(watch));
        }

        Assert.Equal(["a:2"], _servers.Ring.Select(server => server.Address));
        Beat(_servers, 1);
        Assert.Equal("a:1", _servers.Apply(new ServerChange.Take()));
    }

    [Fact]
    public void News_of_a_silence_that_is_over_changes_nothing()
    {
        Beat(_servers, 1);
        Beat(_servers, 1);
        Assert.Null(_servers.Apply(new ServerChange.Silence("a:1", Beats: 1)));
        Assert.Single(_servers.Ring);
    }

    [Fact]
    public void Only_a_client_that_is_there_can_leave()
    {
        Assert.Null(_servers.Apply(new ServerChange.Count("a:1", -1)));
        Beat(_servers, 1);
        Assert.Null(_servers.Apply(new ServerChange.Count("a:1", -1)));
        _servers.Apply(new ServerChange.Take());
        Assert.Equal("a:1", _servers.Apply(new ServerChange.Count("a:1", -1)));
    }

    [Fact]
    public void One_begins_an_election_and_a_dead_one_holds_up_nobody()
    {
        var watch = new Watch();
        Assert.NotNull(_servers.Apply(new ServerChange.Lock()));
        for (var second = 0; second < 10; second++)
        {
            Assert.Equal(0, Tick(watch));
            Assert.Null(_servers.Apply(new ServerChange.Lock()));
        }

        Assert.Equal(1, Tick(watch));
        Assert.NotNull(_servers.Apply(new ServerChange.Lock()));
        _servers.Apply(new ServerChange.Unlock(Election: 1)); // The late word of the first one.
        Assert.Null(_servers.Apply(new ServerChange.Lock()));
    }

    [Fact]
    public void A_leader_that_restarts_is_no_longer_the_leader()
    {
        Beat(_servers, 1);
        _servers.Apply(new ServerChange.Elect("a:1"));
        Beat(_servers, 1);
        Assert.Equal("a:1", _servers.Leader);
        Beat(_servers, 1, run: 2);
        Assert.Null(_servers.Leader);
    }

    private static string? Beat(Servers servers, int port, long run = 1) =>
        servers.Apply(new ServerChange.Beat(new ServerEntry($"a:{port}", Tier.FrontEnd, run, 0)));

    private int Tick(Watch watch)
    {
        var changes = watch.Tick(_servers);
        changes.ToList().ForEach(change => _servers.Apply(change));
        return changes.Count;
    }
}
