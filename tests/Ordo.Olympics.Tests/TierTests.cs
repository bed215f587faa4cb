using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Time.Testing;
using Ordo.Client;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;
using Ordo.Systems.Hosting;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Two front-ends, the database and the dispatcher as their clients see them, over HTTP.
/// </summary>
public sealed class TierTests : IAsyncLifetime
{
    private const string Secret = "3f7ec58a7fb3617730d1d458de624044";

    private readonly Peers _peers = new(seconds: Until.Limit.TotalSeconds);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<IAsyncDisposable> _running = [];
    private readonly List<string> _frontEnds = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly FakeTimeProvider _time = new();
    private string _database = "";
    private string _dispatcher = "";

    public async ValueTask InitializeAsync()
    {
        var member = await OrdoTestMember.StartAsync();
        _running.Add(member);
        for (var place = 0; place < 2; place++)
        {
            var address = NewAddress();
            var registry = await RegisterAsync(member.Client, address, Tier.FrontEnd);
            var group = await member.Client.Topic("olympics-requests").JoinAsync<SharedGroup>();
            _running.Add(group);
            var board = await JoinAsync(member.Client);
            var pushes = new Pushes(registry, board, () => _frontEnds, _peers);
            _ = pushes.RunAsync(_stop.Token);
            await StartAsync(
                address,
                Tiers.FrontEnd(
                    GamesOf(board),
                    new GamesClock(TimeProvider.System, 0),
                    registry,
                    pushes,
                    new OrderLoop(place, address, group)
                )
            );
            _frontEnds.Add(address);
        }

        _database = await StartAsync(NewAddress(), Tiers.Database(GamesOf(await JoinAsync(member.Client))));
        _dispatcher = NewAddress();
        await StartAsync(
            _dispatcher,
            Tiers.Dispatcher(await RegisterAsync(member.Client, _dispatcher, Tier.Dispatcher), async server =>
                await _peers.AskAsync(server, "ping") is not null
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var running in Enumerable.Reverse(_running))
        {
            await running.DisposeAsync();
        }

        _http.Dispose();
        _peers.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task What_was_never_changed_is_nought()
    {
        var answer = await AskAsync(_frontEnds[0], "getMedalTally/Rome");
        Assert.Equal(
            """{"response":"success","medals":{"Bronze":0,"Silver":0,"Gold":0},"time":{"Bronze":0,"Silver":0,"Gold":0}}""",
            answer.ToJsonString()
        );
    }

    [Fact]
    public async Task A_score_is_there_once_it_is_set()
    {
        Assert.Equal(
            """{"response":"success"}""",
            (await AskAsync(_frontEnds[0], $"/setScore/Stone%20Curling/3/7/{Secret}/")).ToJsonString()
        );
        var answer = await AskAsync(_frontEnds[0], "getScore/Stone%20Curling");
        Assert.Equal("""{"Gaul":7,"Rome":3}""", answer["scores"]!.ToJsonString());
        Assert.Matches("^[0-9]{10}\\.[0-9]{6}$", (string)answer["time"]!["Gaul"]!);
    }

    [Fact]
    public async Task A_thousand_increments_at_once_are_a_thousand_medals()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 1000)
                .Select(number => AskAsync(_frontEnds[number % 2], $"incrementMedalTally/Gaul/gold/{Secret}"))
        );
        await AskAsync(_database, $"increment_medal_tally/Gaul/Gold/{Secret}/1795173585.5");
        var answer = await AskAsync(_database, "query_medal_tally_by_team/Gaul");
        Assert.Equal((1001, "1795173585.500000"), ((int)answer["medals"]!["Gold"]!, (string)answer["time"]!["Gold"]!));
    }

    [Theory]
    [InlineData("getMedalTally/Gual", "Invalid team 'Gual'")]
    [InlineData("getScore/<script>", "Invalid game '<script>'")]
    [InlineData("incrementMedalTally/Gaul/Tin/" + Secret, "Invalid Medal: 'Tin'")]
    [InlineData("incrementMedalTally/Gaul/Gold/guess", "Authentication Failed 'guess'")]
    [InlineData("setScore/Luge/-1/2/" + Secret, "Invalid Request '-1'")]
    [InlineData("getScore", "Invalid Request '/getScore'")]
    [InlineData("toString", "Invalid Request '/toString'")]
    [InlineData("", "Invalid Request '/'")]
    public async Task A_bad_request_gets_its_reason(string request, string reason)
    {
        var asked = AskAsync(_frontEnds[0], request);
        await Until.TrueAsync("it is answered", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1)); // A wrong secret has to wait.
            return asked.IsCompleted;
        });
        var answer = await asked;
        Assert.Equal(("failure", reason), ((string)answer["response"]!, (string)answer["message"]!));
    }

    [Fact]
    public async Task Who_guesses_the_secret_waits_and_nobody_else()
    {
        var guess = AskAsync(_frontEnds[0], "signIn/guess");
        Assert.Equal("success", (string)(await AskAsync(_frontEnds[0], $"signIn/{Secret}"))["response"]!);
        Assert.False(guess.IsCompleted);
        await Until.TrueAsync("the guess is answered", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return guess.IsCompleted;
        });
    }

    [Fact]
    public async Task The_dispatcher_gives_clients_to_front_ends_in_turn_and_takes_them_back()
    {
        Assert.Equal(_frontEnds.Order(), new[] { await ServerAsync(), await ServerAsync() }.Order());
        Assert.Equal(
            "success",
            (string)(await AskAsync(_dispatcher, $"releaseServer/http://{_frontEnds[1]}"))["response"]!
        );
        Assert.Equal(_frontEnds[1], await ServerAsync());
    }

    private static string NewAddress() => $"127.0.0.1:{FreePorts.Tcp()}";

    private Games GamesOf(IScoreStore store) => new(store, Secret, _time);

    private async Task<ReplicatedStore> JoinAsync(IOrdoClient client)
    {
        var board = await client.Topic("olympics").JoinAsync<Scoreboard>();
        _running.Add(board);
        return new ReplicatedStore(board, pullEvery: null, TimeProvider.System);
    }

    private async Task<Registry> RegisterAsync(IOrdoClient client, string address, Tier tier)
    {
        var servers = await client.Topic("olympics-servers").JoinAsync<SharedServers>();
        _running.Add(servers);
        var self = new ServerEntry(address, tier, 1, 0);
        await servers.SubmitAsync(new ServerChange.Beat(self));
        return new Registry(servers, self);
    }

    private async Task<string> ServerAsync() => (string)(await AskAsync(_dispatcher, "getServer"))["server"]!;

    private async Task<JsonObject> AskAsync(string server, string request) =>
        JsonNode
            .Parse(
                await _http.GetStringAsync(
                    new Uri($"http://{server}/{request.TrimStart('/')}"),
                    TestContext.Current.CancellationToken
                )
            )!
            .AsObject();

    private async Task<string> StartAsync(string address, Dictionary<(string, int), Method> methods)
    {
        var ports = new ServerPorts();
        _running.Add(ports);
        ports.ListenWeb(IPEndPoint.Parse(address));
        ports.Map(app => app.Run(new GetInterface(methods).AnswerAsync));
        await ports.StartAsync(TestContext.Current.CancellationToken);
        return address;
    }
}
