using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Ordo.Client;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Systems.Hosting;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>Three servers elect a leader and synchronize their clocks over HTTP, in one process.</summary>
public sealed class RingMemberTests : IAsyncLifetime
{
    private static readonly RingSettings Settings = new() { Rho = 100, ElectionPeriod = TimeSpan.FromMilliseconds(50) };

    private readonly Peers _peers = new(seconds: Until.Limit.TotalSeconds);
    private readonly CancellationTokenSource _stop = new();
    private readonly Stack<IAsyncDisposable> _running = [];
    private readonly ConcurrentQueue<string> _requests = [];
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly List<Server> _servers = [];

    /// <summary>The server with the lowest load.</summary>
    private Server Leader => _servers[1];

    private string RequestLine => $"Election requested at {_servers[0].Address}";

    private string VictoryLine => $"I am the leader {Leader.Address}";

    private string ResultLine => $"Election started by {_servers[0].Address} chose {Leader.Address} with load 1";

    public async ValueTask InitializeAsync()
    {
        var member = await OrdoTestMember.StartAsync();
        _running.Push(member);
        var shared = await member.Client.Topic("olympics-servers").JoinAsync<SharedServers>();
        _running.Push(shared);
        await StartAsync(shared, load: 3, offset: 100);
        await StartAsync(shared, load: 1, offset: 1);
        await StartAsync(shared, load: 2, offset: 22);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        while (_running.TryPop(out var running))
        {
            await running.DisposeAsync();
        }

        _peers.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task A_new_election_passes_every_server_and_announces_the_least_loaded()
    {
        await ElectAsync();

        var passes = _requests.Where(request => request.Contains("/passElection/", StringComparison.Ordinal));
        Assert.Equal(
            _servers.Select(server => server.Address).Order(),
            passes.Select(pass => pass.Split('/')[0]).Order()
        );
        Assert.All(_servers, server =>
            Assert.Contains($"{server.Address}/coordinatorMessage/{Leader.Address}", _requests)
        );
        Assert.Equal([RequestLine, VictoryLine, ResultLine], _lines);
    }

    [Fact]
    public async Task The_lock_is_released_when_the_same_leader_is_elected_again()
    {
        await ElectAsync();
        await ElectAsync();

        Assert.Equal(2, Leader.Registry.Read(all => all.Elections));
        Assert.Equal([RequestLine, VictoryLine, ResultLine, RequestLine, ResultLine], _lines);
    }

    [Fact]
    public async Task Periodic_elections_of_the_same_leader_print_nothing()
    {
        await ElectAsync();

        _ = _servers[0].Ring.StartElectionsAsync(_stop.Token);
        await Until.TrueAsync("a periodic election has ended", () => Leader.Registry.Read(all => all.Elections) > 2);

        Assert.Equal([RequestLine, VictoryLine, ResultLine], _lines);
    }

    [Fact]
    public async Task Clocks_that_start_99_seconds_apart_move_to_their_average()
    {
        await ElectAsync();
        foreach (var server in _servers)
        {
            _ = server.Registry.RunAsync(() => server.Clock.Offset, _stop.Token);
            _ = server.Ring.SynchronizeClocksAsync(_stop.Token);
        }

        await Until.TrueAsync("all offsets are (100 + 1 + 22) / 3", () =>
            _servers.TrueForAll(server => Math.Abs(server.Clock.Offset - 41) < 0.001)
        );
    }

    [Theory]
    [InlineData("passElection")]
    [InlineData("passElection/127.0.0.1:1")]
    [InlineData("passElection/nobody/0")]
    [InlineData("passElection/127.0.0.1:1/-1")]
    [InlineData("coordinatorMessage/127.0.0.1:1")]
    [InlineData("setClock/NaN")]
    [InlineData("getClock/1e300")]
    public async Task An_invalid_call_is_rejected(string request)
    {
        var response = await _peers.AskAsync(Leader.Address, request, _stop.Token);
        Assert.Equal("failure", $"{response?["response"]}");
    }

    private async Task ElectAsync()
    {
        Assert.True(Peers.IsSuccess(await _peers.AskAsync(_servers[0].Address, "newElection", _stop.Token)));
        await Until.TrueAsync("the election lock is released", () => !Leader.Registry.Read(all => all.IsElecting));
    }

    private async Task StartAsync(IReplica<SharedServers> shared, int load, double offset)
    {
        var self = new ServerEntry($"127.0.0.1:{FreePorts.Tcp()}", Tier.FrontEnd, Run: 1, offset);
        await shared.SubmitAsync(new ServerChange.Beat(self));
        var registry = new Registry(shared, self);
        var clock = new GamesClock(TimeProvider.System, offset);
        var ring = new RingMember(registry, Settings, () => load, clock, _peers, _lines.Enqueue);
        var methods = new Dictionary<(string, int), Method>();
        ring.AddTo(methods);

        var api = new GetInterface(methods);
        var ports = new ServerPorts();
        _running.Push(ports);
        ports.ListenWeb(IPEndPoint.Parse(self.Address));
        ports.Map(app =>
            app.Run(context =>
            {
                _requests.Enqueue(self.Address + context.Request.Path.Value);
                return api.AnswerAsync(context);
            })
        );
        await ports.StartAsync(_stop.Token);
        _ = ring.PassElectionsAsync(_stop.Token);
        _servers.Add(new Server(self.Address, registry, clock, ring));
    }

    private sealed record Server(string Address, Registry Registry, GamesClock Clock, RingMember Ring);
}
