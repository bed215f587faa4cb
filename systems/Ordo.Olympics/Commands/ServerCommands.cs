using System.CommandLine;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;
using Ordo.Olympics.Web;
using Ordo.Systems;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Commands;

/// <summary>The servers of the games: all together, or each by itself.</summary>
internal static class ServerCommands
{
    private const string ScoresTopic = "olympics";

    /// <summary><c>ordo olympics up</c>.</summary>
    public static Verb CreateUp() =>
        Create(
            "up",
            "Starts the dispatcher, the front-ends and the database, each in a process of its own. Ctrl-C ends them.",
            $"ordo {SystemVerb.Name} up --n_servers 4",
            async (options, parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                string[] words = [.. options.WordsFor(parsed)];
                var numbers = Enumerable.Range(0, parsed.GetValue(options.Servers)).ToList();
                List<IPEndPoint> addresses =
                [
                    options.Dispatcher(parsed),
                    .. numbers.Select(number => options.FrontEnd(parsed, number)),
                    options.Database(parsed),
                ];
                ServerPorts.EnsureFree(addresses);
                var set = new LocalSet([.. addresses.Select(address => $"{address}")]);
                ServerProcesses? started = null;
                await using var servers = started = new ServerProcesses(
                    [
                        [SystemVerb.Name, "dispatcher", .. words],
                        .. numbers.Select(number => (string[])[SystemVerb.Name, "frontend", $"{number}", .. words]),
                        [SystemVerb.Name, "database", .. words],
                    ],
                    (_, line) =>
                    {
                        printer.Print(line);
                        set.Obey(line, started!);
                    }
                );
                await servers.StartedAsync(stop);
                printer.Print($"Scoreboard: http://{options.Dispatcher(parsed)}/");
                printer.Print("Press CTRL+C to exit");
                await servers.EndedAsync(stop);
            }
        );

    /// <summary><c>ordo olympics dispatcher</c>.</summary>
    public static Verb CreateDispatcher() =>
        Create(
            "dispatcher",
            "Leads clients to the front-ends, and draws the raffle.",
            $"ordo {SystemVerb.Name} dispatcher",
            (options, parsed, stop) =>
                GamesServer.RunAsync(
                    options,
                    parsed,
                    Tier.Dispatcher,
                    options.Dispatcher(parsed),
                    number: 0,
                    "Starting dispatcher at ",
                    (server, end) =>
                    {
                        var registry = server.Registry;
                        var face = new GetInterface(
                            Tiers.Dispatcher(registry, async address =>
                                await server.Peers.AskAsync(address, "ping", end) is not null
                            )
                        );
                        return Task.FromResult(
                            new Work(
                                context =>
                                    context.Request.Path.Value == "/" && registry.FrontEnds is [var first, ..]
                                        ? Results.Redirect($"http://{first.Address}/").ExecuteAsync(context)
                                        : face.AnswerAsync(context),
                                parsed.GetValue(options.Draws) ? [token => DrawAsync(server, token)] : []
                            )
                        );
                    },
                    stop
                )
        );

    /// <summary><c>ordo olympics frontend N</c>.</summary>
    public static Verb CreateFrontEnd()
    {
        var number = VerbOptions.NumberArgument("N", "Which of the front-ends.", 0, GamesOptions.MaxServers - 1);
        var host = GamesOptions.Host(
            "--fes_ip",
            "Where it listens, when that is not beside the dispatcher.",
            standard: null
        );
        var verb = Create(
            "frontend",
            "Shows scores to clients, and takes those of Cacofonix.",
            $"ordo {SystemVerb.Name} frontend 1",
            (options, parsed, stop) =>
            {
                var (place, address) = (parsed.GetValue(number), options.FrontEnd(parsed, parsed.GetValue(number)));
                address.Address = parsed.GetValue(host) ?? address.Address;
                return GamesServer.RunAsync(
                    options,
                    parsed,
                    Tier.FrontEnd,
                    address,
                    place,
                    $"Starting server {place} at ",
                    (server, end) => CreateFrontEndAsync(options, parsed, place, server, end),
                    stop
                );
            }
        );
        verb.Add(number);
        verb.Add(host);
        return verb;
    }

    /// <summary><c>ordo olympics database</c>.</summary>
    public static Verb CreateDatabase() =>
        Create(
            "database",
            "Serves the database API. With --store files, it also stores the scores.",
            $"ordo {SystemVerb.Name} database",
            (options, parsed, stop) =>
                GamesServer.RunAsync(
                    options,
                    parsed,
                    Tier.Database,
                    options.Database(parsed),
                    number: 0,
                    "Starting database at ",
                    (server, end) => CreateDatabaseAsync(options, parsed, server, end),
                    stop
                )
        );

    private static async Task<Work> CreateDatabaseAsync(
        GamesOptions options,
        ParseResult parsed,
        GamesServer server,
        CancellationToken stop
    )
    {
        List<Func<CancellationToken, Task>> loops = [];
        IScoreStore store;
        if (options.StoresFiles(parsed))
        {
            var directory = server.Own(ScoreDirectory.Open(options.ScoreDirectory(parsed)));
            store = new FileStore(directory, TimeProvider.System);
        }
        else
        {
            var board = await server.JoinAsync<Scoreboard>(ScoresTopic, stop);
            store = new ReplicatedStore(board, pullEvery: null, TimeProvider.System);
            if (parsed.GetValue(options.Files) is { } path)
            {
                var export = await ScoreExport.ImportAsync(server.Own(ScoreDirectory.Open(path)), board, stop);
                loops.Add(export.RunAsync);
            }
        }

        // The endpoints of the ring are added afterward, so that an election message does not count as load.
        var requests = new RequestCounter();
        var games = new Games(store, GamesOptions.Secret, TimeProvider.System);
        var methods = Tiers.Database(games).ToDictionary(entry => entry.Key, entry => requests.Count(entry.Value));
        loops.AddRange(JoinRing(options, parsed, server, methods, () => requests.InProgress));
        return new Work(new GetInterface(methods).AnswerAsync, loops);
    }

    private static async Task<Work> CreateFrontEndAsync(
        GamesOptions options,
        ParseResult parsed,
        int place,
        GamesServer server,
        CancellationToken stop
    )
    {
        var registry = server.Registry;
        IScoreStore store = options.StoresFiles(parsed)
            ? server.Own(new DatabaseClient($"{options.Database(parsed)}", GamesOptions.Secret))
            : new ReplicatedStore(
                await server.JoinAsync<Scoreboard>(ScoresTopic, stop),
                parsed.GetValue(options.PullEvery),
                TimeProvider.System
            );
        var games = new Games(store, GamesOptions.Secret, TimeProvider.System);
        var group = await server.JoinAsync<SharedGroup>("olympics-multicast", stop);
        var order = new OrderLoop(place, registry.Self, group, options.FollowsCluster(parsed));
        var pushes = new Pushes(registry, store, () => order.FrontEnds, server.Peers);
        var methods = Tiers.FrontEnd(games, server.Clock, registry, pushes, order);
        new ForeignFrontEnd(group, order, games).AddTo(methods);
        var ringLoops = JoinRing(options, parsed, server, methods, () =>
            registry.Read(all => all.All.GetValueOrDefault(registry.Self)?.Clients ?? 0)
        );
        var face = new GetInterface(methods);

        // Only the program that started all of them can end and start them; who sits before another machine may not.
        var isOfSet =
            IPAddress.IsLoopback(options.FrontEnd(parsed, place).Address)
            && parsed.Tokens.Any(token => token.Value == ParentPipe.Word);
        var web = new WebFace(
            store,
            registry,
            order,
            TimeProvider.System,
            isOfSet ? (word, other) => server.Print(LocalSet.LineOf(word, other)) : null
        );
        return new Work(
            context =>
                context.WebSockets.IsWebSocketRequest
                    ? order.ListenAsync(context)
                    : (web.Find(context.Request) ?? face.AnswerAsync)(context),
            [.. ringLoops, order.RunAsync, order.CountAsync, pushes.RunAsync]
        );
    }

    /// <summary>Adds the endpoints of election and clock synchronization, and returns their enabled loops.</summary>
    private static List<Func<CancellationToken, Task>> JoinRing(
        GamesOptions options,
        ParseResult parsed,
        GamesServer server,
        Dictionary<(string, int), Method> methods,
        Func<int> load
    )
    {
        var ring = new RingMember(
            server.Registry,
            options.Ring(parsed),
            load,
            server.Clock,
            server.Peers,
            server.Print
        );
        ring.AddTo(methods);
        List<Func<CancellationToken, Task>> loops = [ring.PassElectionsAsync];
        if (parsed.GetValue(options.Elects))
        {
            loops.Add(ring.StartElectionsAsync);
        }

        if (parsed.GetValue(options.SetsClocks))
        {
            loops.Add(ring.SynchronizeClocksAsync);
        }

        return loops;
    }

    private static Verb Create(
        string name,
        string description,
        string example,
        Func<GamesOptions, ParseResult, CancellationToken, Task> run
    )
    {
        var options = new GamesOptions();
        var verb = new Verb(name, description, example);
        options.AddTo(verb);
        verb.SetServer(
            (parsed, stop) =>
            {
                options.Validate(parsed);
                return run(options, parsed, stop);
            }
        );
        return verb;
    }

    /// <summary>
    /// Draws a winner every few seconds from the list of any front-end: all have the same. One dispatcher does.
    /// </summary>
    private static async Task DrawAsync(GamesServer server, CancellationToken stop)
    {
        using var next = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (await next.WaitForNextTickAsync(stop))
        {
            var frontEnds = server.Registry.FrontEnds;
            if (frontEnds.Count == 0 || server.Registry.Read(all => all.Dispatcher) != server.Registry.Self)
            {
                continue;
            }

            var frontEnd = frontEnds[Random.Shared.Next(frontEnds.Count)].Address;
            var fraction = Random.Shared.NextDouble().ToString(CultureInfo.InvariantCulture);
            var response = await server.Peers.AskAsync(frontEnd, $"chooseRaffleWinner/{fraction}", stop);
            if (response?["winner"] is { } winner)
            {
                server.Print($"Winner of Raffle is {winner}");
                await Task.WhenAll(
                    frontEnds.Select(each => server.Peers.AskAsync(each.Address, "clearReqQueue", stop))
                );
            }
        }
    }
}
