using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Ring;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Three servers elect a leader and synchronize their clocks over HTTP, in one process.</summary>
[Kind(TestKind.RealTime)]
public sealed class ElectionAndClockSyncHostTests : IAsyncLifetime
{
    private static readonly ElectionAndClockSettings ElectionSettings = new()
    {
        MaxDriftRate = 100,
        ElectionPeriod = TimeSpan.FromMilliseconds(50),
    };

    private readonly HttpRpcClient _peerClient = new(timeoutSeconds: Eventually.DefaultTimeout.TotalSeconds);
    private readonly CancellationTokenSource _teardownTokenSource = new();
    private readonly Stack<IAsyncDisposable> _disposables = [];
    private readonly ConcurrentQueue<string> _requestedUrls = [];
    private readonly ConcurrentQueue<string> _outputLines = [];
    private readonly List<ElectionRingServer> _servers = [];

    /// <summary>The server with the lowest load, which must win the election.</summary>
    private ElectionRingServer ExpectedLeader => _servers[1];

    private string ElectionRequestedLine => $"Election requested at {_servers[0].Address}";

    private string LeaderAnnouncementLine => $"I am the leader {ExpectedLeader.Address}";

    private string ElectionResultLine =>
        $"Election started by {_servers[0].Address} chose {ExpectedLeader.Address} with load 1 among 3 servers";

    public async ValueTask InitializeAsync()
    {
        var store = new MemoryRegistryStore();
        await StartServerAsync(store, load: 3, offset: 100);
        await StartServerAsync(store, load: 1, offset: 1);
        await StartServerAsync(store, load: 2, offset: 22);
    }

    public async ValueTask DisposeAsync()
    {
        await _teardownTokenSource.CancelAsync();
        while (_disposables.TryPop(out var disposable))
        {
            await disposable.DisposeAsync();
        }

        _peerClient.Dispose();
        _teardownTokenSource.Dispose();
    }

    [Fact]
    public async Task Election_visits_every_server_and_announces_the_least_loaded()
    {
        await RunElectionToCompletionAsync();

        var passes = _requestedUrls.Where(request => request.Contains("/passElection/", StringComparison.Ordinal));
        Assert.Equal(
            _servers.Select(server => server.Address).Order(),
            passes.Select(pass => pass.Split('/')[0]).Order()
        );
        Assert.All(_servers, server =>
            Assert.Contains($"{server.Address}/coordinatorMessage/{ExpectedLeader.Address}", _requestedUrls)
        );
        Assert.Equal([ElectionRequestedLine, LeaderAnnouncementLine, ElectionResultLine], _outputLines);
    }

    [Fact]
    public async Task Election_lock_is_released_when_the_same_leader_is_reelected()
    {
        await RunElectionToCompletionAsync();
        await RunElectionToCompletionAsync();

        Assert.Equal(2, ExpectedLeader.Registry.Read(state => state.ElectionCount));
        Assert.Equal(
            [
                ElectionRequestedLine,
                LeaderAnnouncementLine,
                ElectionResultLine,
                ElectionRequestedLine,
                ElectionResultLine,
            ],
            _outputLines
        );
    }

    [Fact]
    public async Task Periodic_elections_of_the_same_leader_print_nothing()
    {
        await RunElectionToCompletionAsync();

        _ = _servers[0].RingMember.RunPeriodicElectionsAsync(_teardownTokenSource.Token);
        await Eventually.TrueAsync("a periodic election has ended", () =>
            ExpectedLeader.Registry.Read(state => state.ElectionCount) > 2
        );

        Assert.Equal([ElectionRequestedLine, LeaderAnnouncementLine, ElectionResultLine], _outputLines);
    }

    [Fact]
    public async Task Clocks_that_start_99_seconds_apart_move_to_their_average()
    {
        await RunElectionToCompletionAsync();
        foreach (var server in _servers)
        {
            _ = server.Registry.HeartbeatAndDetectFailuresAsync(
                () => server.Clock.OffsetSeconds,
                _teardownTokenSource.Token
            );
            _ = server.RingMember.RunPeriodicClockSyncAsync(_teardownTokenSource.Token);
        }

        await Eventually.TrueAsync("all offsets are (100 + 1 + 22) / 3", () =>
            _servers.TrueForAll(server => Math.Abs(server.Clock.OffsetSeconds - 41) < 0.001)
        );
    }

    [Theory]
    [InlineData("passElection")]
    [InlineData("passElection/127.0.0.1:1")]
    [InlineData("passElection/nobody/0")]
    [InlineData("passElection/127.0.0.1:1/-1")]
    [InlineData("coordinatorMessage/127.0.0.1:1")]
    [InlineData("setClock/NaN/0")]
    [InlineData("getClock/1e300")]
    public async Task An_invalid_call_is_rejected(string request)
    {
        var response = await _peerClient.CallAsync(ExpectedLeader.Address, request, _teardownTokenSource.Token);
        Assert.Equal("failure", $"{response?["response"]}");
    }

    private async Task RunElectionToCompletionAsync()
    {
        Assert.True(
            HttpRpcClient.IsSuccessResponse(
                await _peerClient.CallAsync(_servers[0].Address, "newElection", _teardownTokenSource.Token)
            )
        );
        await Eventually.TrueAsync("the election lock is released", () =>
            !ExpectedLeader.Registry.Read(state => state.IsElecting)
        );
    }

    private async Task StartServerAsync(MemoryRegistryStore store, int load, double offset)
    {
        var self = new ServerEntry(
            $"127.0.0.1:{TestPortAllocator.AllocateTcp()}",
            ServerTier.FrontEnd,
            Incarnation: 1,
            offset
        );
        await store.SubmitAsync(new RegistryChange.Heartbeat(self));
        var registry = new ServerRegistry(store, self);
        var clock = new OffsetClock(TimeProvider.System, offset);
        var ring = new ElectionAndClockSyncHost(
            registry,
            ElectionSettings,
            () => load,
            clock,
            _peerClient,
            _outputLines.Enqueue
        );
        var methods = new Dictionary<(string, int), RpcHandler>();
        ring.MapEndpoints(methods);

        var router = new RpcRouter(methods);
        var host = new KestrelHost();
        _disposables.Push(host);
        host.ListenHttp(IPEndPoint.Parse(self.Address));
        host.MapRoutes(app =>
            app.Run(context =>
            {
                _requestedUrls.Enqueue(self.Address + context.Request.Path.Value);
                return router.HandleAsync(context);
            })
        );
        await host.StartAsync(_teardownTokenSource.Token);
        _ = ring.RunElectionMessageLoopAsync(_teardownTokenSource.Token);
        _servers.Add(new ElectionRingServer(self.Address, registry, clock, ring));
    }

    private sealed record ElectionRingServer(
        string Address,
        ServerRegistry Registry,
        OffsetClock Clock,
        ElectionAndClockSyncHost RingMember
    );
}
