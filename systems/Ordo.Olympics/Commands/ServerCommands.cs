using System.CommandLine;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Hosting;
using Ordo.Olympics.Faces;
using Ordo.Olympics.Machine;
using Ordo.Olympics.Scores;
using Ordo.Olympics.Web;
using Ordo.Systems;

namespace Ordo.Olympics.Commands;

/// <summary>The servers of the games: all together, or each by itself.</summary>
internal static class ServerCommands
{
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
                                _ => Task.CompletedTask,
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
            "Answers for the scores themselves.",
            $"ordo {SystemVerb.Name} database",
            (options, parsed, stop) =>
                GamesServer.RunAsync(
                    options,
                    parsed,
                    Tier.Database,
                    options.Database(parsed),
                    number: 0,
                    "Starting database at ",
                    async (server, end) =>
                    {
                        var board = await server.JoinAsync<Scoreboard>("olympics", end);
                        var methods = Tiers.Database(CreateGames(board, pullEvery: null));
                        var face = new GetInterface(methods);
                        var ring = CreateRing(options, parsed, server, () => face.Open);
                        ring.AddTo(methods);
                        var files = parsed.GetValue(options.Files) is { } directory
                            ? new ScoreFiles(directory, board)
                            : null;
                        await (files?.ReadAsync(end) ?? Task.CompletedTask);
                        return new Work(
                            face.AnswerAsync,
                            ring.TickAsync,
                            files is null ? [ring.PassAsync] : [ring.PassAsync, files.WriteAsync]
                        );
                    },
                    stop
                )
        );

    private static async Task<Work> CreateFrontEndAsync(
        GamesOptions options,
        ParseResult parsed,
        int place,
        GamesServer server,
        CancellationToken stop
    )
    {
        var registry = server.Registry;
        var board = await server.JoinAsync<Scoreboard>("olympics", stop);
        var order = new OrderLoop(
            place,
            registry.Self,
            await server.JoinAsync<SharedGroup>("olympics-requests", stop),
            options.FollowsCluster(parsed)
        );
        var pushes = new Pushes(registry, board, () => order.FrontEnds, server.Peers);
        var methods = Tiers.FrontEnd(
            CreateGames(board, parsed.GetValue(options.PullEvery)),
            server.Clock,
            registry,
            pushes,
            order
        );
        var ring = CreateRing(options, parsed, server, () => registry.Read(all => all.All[registry.Self].Clients));
        ring.AddTo(methods);
        var face = new GetInterface(methods);

        // Only the program that started all of them can end and start them; who sits before another machine may not.
        var isOfSet =
            IPAddress.IsLoopback(options.FrontEnd(parsed, place).Address)
            && parsed.Tokens.Any(token => token.Value == ParentPipe.Word);
        var web = new WebFace(
            board,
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
            ring.TickAsync,
            [ring.PassAsync, order.RunAsync, order.CountAsync, pushes.RunAsync]
        );
    }

    private static Games CreateGames(IReplica<Scoreboard> board, TimeSpan? pullEvery) =>
        new(board, new Copy(board, pullEvery, TimeProvider.System), GamesOptions.Secret, TimeProvider.System);

    private static RingMember CreateRing(
        GamesOptions options,
        ParseResult parsed,
        GamesServer server,
        Func<int> load
    ) =>
        new(server.Registry, load, server.Clock, server.Peers, server.Print)
        {
            Elects = parsed.GetValue(options.Elects),
            SetsClocks = parsed.GetValue(options.SetsClocks),
        };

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
        verb.SetServer((parsed, stop) => run(options, parsed, stop));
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
            if (frontEnds.Count > 0 && server.Registry.Read(all => all.Dispatcher) == server.Registry.Self)
            {
                var part = Random.Shared.NextDouble().ToString("F6", CultureInfo.InvariantCulture);
                if (
                    await server.Peers.AskAsync(
                        frontEnds[Random.Shared.Next(frontEnds.Count)].Address,
                        $"chooseRaffleWinner/{part}",
                        stop
                    )
                    is not { } answer
                )
                {
                    continue;
                }

                server.Print($"Winner of Raffle is {answer["winner"]}");
                await Task.WhenAll(
                    frontEnds.Select(each => server.Peers.AskAsync(each.Address, "clearReqQueue", stop))
                );
            }
        }
    }
}
