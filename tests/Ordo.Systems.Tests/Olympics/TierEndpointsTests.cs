using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Ordo.Storage;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Multicast;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Ring;
using Ordo.Systems.Olympics.Scores;
using Ordo.Systems.Olympics.Servers;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests the HTTP endpoints of two front ends, the database server and the dispatcher.</summary>
[Kind(TestKind.RealTime)]
public sealed class TierEndpointsTests : IAsyncLifetime
{
    private const string ScoreUpdateSecret = "3f7ec58a7fb3617730d1d458de624044";

    private readonly HttpRpcClient _peerClient = new(timeoutSeconds: Eventually.DefaultTimeout.TotalSeconds);
    private readonly HttpClient _httpClient = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<IAsyncDisposable> _disposables = [];
    private readonly List<string> _frontEndAddresses = [];
    private readonly MemoryRegistryStore _registryStore = new();
    private readonly ScoreDirectory _directory = new(new MemoryDisk());
    private readonly TestClock _timeProvider = new();
    private string _databaseAddress = "";
    private string _dispatcherAddress = "";

    public async ValueTask InitializeAsync()
    {
        var board = new FileScoreStore(_directory);
        for (var frontEndId = 0; frontEndId < 2; frontEndId++)
        {
            var address = AllocateAddress();
            var registry = await RegisterServerAsync(address, ServerTier.FrontEnd);
            await StartRpcServerAsync(
                address,
                TierEndpoints.ForFrontEnd(
                    CreateScoreService(board),
                    new OffsetClock(TimeProvider.System, 0),
                    registry,
                    new MulticastLoop(frontEndId, address, registry)
                )
            );
            _frontEndAddresses.Add(address);
        }

        _databaseAddress = await StartRpcServerAsync(
            AllocateAddress(),
            TierEndpoints.ForDatabase(CreateScoreService(board))
        );
        _dispatcherAddress = AllocateAddress();
        await StartRpcServerAsync(
            _dispatcherAddress,
            TierEndpoints.ForDispatcher(
                await RegisterServerAsync(_dispatcherAddress, ServerTier.Dispatcher),
                async server => await _peerClient.CallAsync(server, "ping") is not null
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var disposable in Enumerable.Reverse(_disposables))
        {
            await disposable.DisposeAsync();
        }

        _httpClient.Dispose();
        _peerClient.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Medal_tally_is_initially_zero()
    {
        var response = await CallServerAsync(_frontEndAddresses[0], "getMedalTally/Rome");
        Assert.Equal(
            """{"response":"success","medals":{"Bronze":0,"Silver":0,"Gold":0},"time":{"Bronze":0,"Silver":0,"Gold":0}}""",
            response.ToJsonString()
        );
    }

    [Fact]
    public async Task GetScore_returns_the_score_that_was_set()
    {
        Assert.Equal(
            """{"response":"success"}""",
            (
                await CallServerAsync(_frontEndAddresses[0], $"/setScore/Stone%20Curling/3/7/{ScoreUpdateSecret}/")
            ).ToJsonString()
        );
        var response = await CallServerAsync(_frontEndAddresses[0], "getScore/Stone%20Curling");
        Assert.Equal("""{"Gaul":7,"Rome":3}""", response["scores"]!.ToJsonString());
        Assert.Matches("^[0-9]{10}\\.[0-9]{6}$", (string)response["time"]!["Gaul"]!);
    }

    [Fact]
    public async Task Concurrent_medal_increments_are_all_counted()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 1000)
                .Select(number =>
                    CallServerAsync(
                        _frontEndAddresses[number % 2],
                        $"incrementMedalTally/Gaul/gold/{ScoreUpdateSecret}"
                    )
                )
        );
        await CallServerAsync(_databaseAddress, $"increment_medal_tally/Gaul/Gold/{ScoreUpdateSecret}/1795173585.5");
        var response = await CallServerAsync(_databaseAddress, "query_medal_tally_by_team/Gaul");
        Assert.Equal(
            (1001, "1795173585.500000"),
            ((int)response["medals"]!["Gold"]!, (string)response["time"]!["Gold"]!)
        );
    }

    [Theory]
    [InlineData("getMedalTally/Gual", "Invalid team 'Gual'")]
    [InlineData("getScore/<script>", "Invalid game '<script>'")]
    [InlineData("incrementMedalTally/Gaul/Tin/" + ScoreUpdateSecret, "Invalid Medal: 'Tin'")]
    [InlineData("incrementMedalTally/Gaul/Gold/guess", "Authentication Failed 'guess'")]
    [InlineData("setScore/Luge/-1/2/" + ScoreUpdateSecret, "Invalid Request '-1'")]
    [InlineData("getScore", "Invalid Request '/getScore'")]
    [InlineData("toString", "Invalid Request '/toString'")]
    [InlineData("", "Invalid Request '/'")]
    public async Task Invalid_request_fails_with_a_reason(string request, string reason)
    {
        var pendingResponse = CallServerAsync(_frontEndAddresses[0], request);
        await Eventually.TrueAsync("it is answered", () =>
        {
            _timeProvider.Advance(TimeSpan.FromSeconds(1)); // The response to a wrong secret is delayed.
            return pendingResponse.IsCompleted;
        });
        var response = await pendingResponse;
        Assert.Equal(("failure", reason), ((string)response["response"]!, (string)response["message"]!));
    }

    [Fact]
    public async Task Wrong_secret_delays_only_its_own_request()
    {
        var guess = CallServerAsync(_frontEndAddresses[0], "signIn/guess");
        Assert.Equal(
            "success",
            (string)(await CallServerAsync(_frontEndAddresses[0], $"signIn/{ScoreUpdateSecret}"))["response"]!
        );
        Assert.False(guess.IsCompleted);
        await Eventually.TrueAsync("the guess is answered", () =>
        {
            _timeProvider.Advance(TimeSpan.FromSeconds(1));
            return guess.IsCompleted;
        });
    }

    [Fact]
    public async Task Dispatcher_balances_clients_and_reuses_a_released_front_end()
    {
        Assert.Equal(
            _frontEndAddresses.Order(),
            new[] { await RequestFrontEndAssignmentAsync(), await RequestFrontEndAssignmentAsync() }.Order()
        );
        Assert.Equal(
            "success",
            (string)
                (await CallServerAsync(_dispatcherAddress, $"releaseServer/http://{_frontEndAddresses[1]}"))[
                    "response"
                ]!
        );
        Assert.Equal(_frontEndAddresses[1], await RequestFrontEndAssignmentAsync());
    }

    private static string AllocateAddress() => $"127.0.0.1:{TestPortAllocator.AllocateTcp()}";

    private ScoreService CreateScoreService(IScoreStore store) => new(store, ScoreUpdateSecret, _timeProvider);

    private async Task<ServerRegistry> RegisterServerAsync(string address, ServerTier tier)
    {
        var self = new ServerEntry(address, tier, 1, 0);
        await _registryStore.SubmitAsync(new RegistryChange.Heartbeat(self));
        return new ServerRegistry(_registryStore, self);
    }

    private async Task<string> RequestFrontEndAssignmentAsync() =>
        (string)(await CallServerAsync(_dispatcherAddress, "getServer"))["server"]!;

    private async Task<JsonObject> CallServerAsync(string server, string request) =>
        JsonNode
            .Parse(
                await _httpClient.GetStringAsync(
                    new Uri($"http://{server}/{request.TrimStart('/')}"),
                    TestContext.Current.CancellationToken
                )
            )!
            .AsObject();

    private async Task<string> StartRpcServerAsync(string address, Dictionary<(string, int), RpcHandler> methods)
    {
        var host = new KestrelHost();
        _disposables.Add(host);
        host.ListenHttp(IPEndPoint.Parse(address));
        host.MapRoutes(app => app.Run(new RpcRouter(methods).HandleAsync));
        await host.StartAsync(TestContext.Current.CancellationToken);
        return address;
    }
}
