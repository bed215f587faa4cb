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

/// <summary>The commands that start all Olympics servers together, or a single one.</summary>
internal static class ServerCliCommands
{
    private const string ScoresTopicName = "olympics";

    /// <summary><c>ordo olympics up</c>.</summary>
    public static CliCommand CreateUpCommand() =>
        CreateServerCommand(
            "up",
            "Run all Olympics servers (the dispatcher, the front ends and the database) as separate "
                + "processes. Press Ctrl-C to stop.",
            $"ordo {SystemCommand.Name} up --n_servers 4",
            async (options, parseResult, stop) =>
            {
                await using var printer = new LinePrinter(parseResult.InvocationConfiguration.Output);
                string[] arguments = [.. options.GetChildProcessArguments(parseResult)];
                var numbers = Enumerable.Range(0, parseResult.GetValue(options.FrontEndCountOption)).ToList();
                List<IPEndPoint> addresses =
                [
                    options.GetDispatcherAddress(parseResult),
                    .. numbers.Select(number => options.GetFrontEndAddress(parseResult, number)),
                    options.GetDatabaseAddress(parseResult),
                ];
                KestrelHost.EnsurePortsFree(addresses);
                var controller = new LocalServerController([.. addresses.Select(address => $"{address}")]);
                ServerProcessGroup? started = null;
                await using var servers = started = new ServerProcessGroup(
                    [
                        [SystemCommand.Name, "dispatcher", .. arguments],
                        .. numbers.Select(number =>
                            (string[])[SystemCommand.Name, "frontend", $"{number}", .. arguments]
                        ),
                        [SystemCommand.Name, "database", .. arguments],
                    ],
                    (_, line) =>
                    {
                        printer.EnqueueLine(line);
                        controller.ExecuteCommandInOutputLine(line, started!);
                    }
                );
                await servers.WaitUntilStartedAsync(stop);
                printer.EnqueueLine($"Scoreboard: http://{options.GetDispatcherAddress(parseResult)}/");
                printer.EnqueueLine("Press CTRL+C to exit");
                await servers.WaitUntilCanceledOrAllExitedAsync(stop);
            }
        );

    /// <summary><c>ordo olympics dispatcher</c>.</summary>
    public static CliCommand CreateDispatcherCommand() =>
        CreateServerCommand(
            "dispatcher",
            "Run the dispatcher, which assigns clients to front ends. Every 100th client request enters a raffle, "
                + "and the dispatcher draws the winners.",
            $"ordo {SystemCommand.Name} dispatcher",
            (options, parseResult, stop) =>
                OlympicsServer.RunAsync(
                    options,
                    parseResult,
                    ServerTier.Dispatcher,
                    options.GetDispatcherAddress(parseResult),
                    number: 0,
                    "Starting dispatcher at ",
                    (server, serverStop) =>
                    {
                        var registry = server.Registry;
                        var router = new RpcRouter(
                            TierEndpoints.ForDispatcher(registry, async address =>
                                await server.RpcClient.CallAsync(address, "ping", serverStop) is not null
                            )
                        );
                        return Task.FromResult(
                            new TierHandlerAndLoops(
                                context =>
                                    context.Request.Path.Value == "/" && registry.LiveFrontEnds is [var first, ..]
                                        ? Results.Redirect($"http://{first.Address}/").ExecuteAsync(context)
                                        : router.HandleAsync(context),
                                parseResult.GetValue(options.EnableRaffleOption)
                                    ? [token => RunPeriodicRaffleDrawsAsync(server, token)]
                                    : []
                            )
                        );
                    },
                    stop
                )
        );

    /// <summary><c>ordo olympics frontend N</c>.</summary>
    public static CliCommand CreateFrontEndCommand()
    {
        var number = CliOptions.IntegerArgument(
            "N",
            "The number that identifies this front end. The first front end is 0.",
            0,
            OlympicsCliOptions.MaxFrontEnds - 1
        );
        var host = OlympicsCliOptions.CreateHostOption(
            "--fes_ip",
            "The IP address of this front end. The default is the dispatcher's IP address (--disp_ip).",
            defaultValue: null
        );
        var command = CreateServerCommand(
            "frontend",
            "Run a front end, which serves scores to clients and accepts score updates from the "
                + "score-reporting client ('ordo olympics cacofonix').",
            $"ordo {SystemCommand.Name} frontend 1",
            (options, parseResult, stop) =>
            {
                var (frontEndId, address) = (
                    parseResult.GetValue(number),
                    options.GetFrontEndAddress(parseResult, parseResult.GetValue(number))
                );
                address.Address = parseResult.GetValue(host) ?? address.Address;
                return OlympicsServer.RunAsync(
                    options,
                    parseResult,
                    ServerTier.FrontEnd,
                    address,
                    frontEndId,
                    $"Starting server {frontEndId} at ",
                    (server, serverStop) =>
                        CreateFrontEndHandlersAsync(options, parseResult, frontEndId, server, serverStop),
                    stop
                );
            }
        );
        command.Add(number);
        command.Add(host);
        return command;
    }

    /// <summary><c>ordo olympics database</c>.</summary>
    public static CliCommand CreateDatabaseCommand() =>
        CreateServerCommand(
            "database",
            "Run the database server. With --store files, it holds the only copy of the scores.",
            $"ordo {SystemCommand.Name} database",
            (options, parseResult, stop) =>
                OlympicsServer.RunAsync(
                    options,
                    parseResult,
                    ServerTier.Database,
                    options.GetDatabaseAddress(parseResult),
                    number: 0,
                    "Starting database at ",
                    (server, serverStop) => CreateDatabaseHandlersAsync(options, parseResult, server, serverStop),
                    stop
                )
        );

    private static async Task<TierHandlerAndLoops> CreateDatabaseHandlersAsync(
        OlympicsCliOptions options,
        ParseResult parseResult,
        OlympicsServer server,
        CancellationToken stop
    )
    {
        List<Func<CancellationToken, Task>> loops = [];
        IScoreStore store;
        if (options.UsesFileStore(parseResult))
        {
            var directory = server.RegisterForDispose(
                ScoreDirectory.CreateAndLock(options.GetScoreDirectory(parseResult))
            );
            store = new FileScoreStore(directory, TimeProvider.System);
        }
        else
        {
            var board = await server.OpenReplicaAsync<Scoreboard>(ScoresTopicName, stop);
            store = new ReplicatedScoreStore(board, pullInterval: null, TimeProvider.System);
            if (parseResult.GetValue(options.ScoreFilesDirectoryOption) is { } path)
            {
                var exporter = await ScoreFileSynchronizer.CreateAndImportChangesAsync(
                    server.RegisterForDispose(ScoreDirectory.CreateAndLock(path)),
                    board,
                    stop
                );
                loops.Add(exporter.RunExportLoopAsync);
            }
        }

        // Only score requests count as load. The election and clock endpoints are added later, without the counter.
        var requests = new InFlightRequestCounter();
        var scoreService = new ScoreService(store, OlympicsCliOptions.ScoreUpdateSecret, TimeProvider.System);
        var methods = TierEndpoints
            .ForDatabase(scoreService)
            .ToDictionary(entry => entry.Key, entry => requests.WrapHandler(entry.Value));
        loops.AddRange(SetUpElectionAndClockSync(options, parseResult, server, methods, () => requests.Count));
        return new TierHandlerAndLoops(new RpcRouter(methods).HandleAsync, loops);
    }

    private static async Task<TierHandlerAndLoops> CreateFrontEndHandlersAsync(
        OlympicsCliOptions options,
        ParseResult parseResult,
        int frontEndId,
        OlympicsServer server,
        CancellationToken stop
    )
    {
        var registry = server.Registry;
        IScoreStore store = options.UsesFileStore(parseResult)
            ? server.RegisterForDispose(
                new DatabaseClient($"{options.GetDatabaseAddress(parseResult)}", OlympicsCliOptions.ScoreUpdateSecret)
            )
            : new ReplicatedScoreStore(
                await server.OpenReplicaAsync<Scoreboard>(ScoresTopicName, stop),
                parseResult.GetValue(options.ScorePullIntervalOption),
                TimeProvider.System
            );
        var scoreService = new ScoreService(store, OlympicsCliOptions.ScoreUpdateSecret, TimeProvider.System);
        var group = await server.OpenReplicaAsync<ReplicatedMulticastGroup>("olympics-multicast", stop);
        var multicast = new MulticastLoop(
            frontEndId,
            registry.SelfAddress,
            group,
            options.UsesClusterLogForRaffle(parseResult)
        );
        var pushNotifier = new PushNotifier(registry, store, () => multicast.LiveFrontEndAddresses, server.RpcClient);
        var methods = TierEndpoints.ForFrontEnd(scoreService, server.Clock, registry, pushNotifier, multicast);
        new ForeignMemberMulticastEndpoints(group, multicast, scoreService).MapEndpoints(methods);
        var ringLoops = SetUpElectionAndClockSync(options, parseResult, server, methods, () =>
            registry.Read(state => state.Servers.GetValueOrDefault(registry.SelfAddress)?.ClientCount ?? 0)
        );
        var router = new RpcRouter(methods);

        // The page's Kill and Start buttons need the parent process of 'olympics up'. The front end enables them only
        // on a loopback address, so that remote users cannot stop servers.
        var isLocalChildProcess =
            IPAddress.IsLoopback(options.GetFrontEndAddress(parseResult, frontEndId).Address)
            && parseResult.Tokens.Any(token => token.Value == ParentWatcher.ExitOnStdinCloseArgument);
        var scoreboardEndpoints = new ScoreboardEndpoints(
            store,
            registry,
            multicast,
            TimeProvider.System,
            isLocalChildProcess
                ? (action, address) => server.PrintLine(LocalServerController.FormatCommand(action, address))
                : null
        );
        return new TierHandlerAndLoops(
            context =>
                context.WebSockets.IsWebSocketRequest
                    ? multicast.AcceptAndReadWebSocketAsync(context)
                    : (scoreboardEndpoints.FindHandler(context.Request) ?? router.HandleAsync)(context),
            [
                .. ringLoops,
                multicast.JoinGroupAndRunAsync,
                multicast.ReportRequestCountsToClusterAsync,
                pushNotifier.RunAsync,
            ]
        );
    }

    /// <summary>
    /// Adds the endpoints for elections and clock synchronization. Returns the background loops to run, except those
    /// that the options disable.
    /// </summary>
    private static List<Func<CancellationToken, Task>> SetUpElectionAndClockSync(
        OlympicsCliOptions options,
        ParseResult parseResult,
        OlympicsServer server,
        Dictionary<(string, int), RpcHandler> methods,
        Func<int> load
    )
    {
        var ring = new ElectionAndClockSyncHost(
            server.Registry,
            options.GetElectionAndClockSettings(parseResult),
            load,
            server.Clock,
            server.RpcClient,
            server.PrintLine
        );
        ring.MapEndpoints(methods);
        List<Func<CancellationToken, Task>> loops = [ring.RunElectionMessageLoopAsync];
        if (parseResult.GetValue(options.EnableElectionsOption))
        {
            loops.Add(ring.RunPeriodicElectionsAsync);
        }

        if (parseResult.GetValue(options.EnableClockSyncOption))
        {
            loops.Add(ring.RunPeriodicClockSyncAsync);
        }

        return loops;
    }

    private static CliCommand CreateServerCommand(
        string name,
        string description,
        string example,
        Func<OlympicsCliOptions, ParseResult, CancellationToken, Task> run
    )
    {
        var options = new OlympicsCliOptions();
        var command = new CliCommand(name, description, example);
        options.AddTo(command);
        command.SetRunUntilShutdownAction(
            (parseResult, stop) =>
            {
                options.Validate(parseResult);
                return run(options, parseResult, stop);
            }
        );
        return command;
    }

    /// <summary>
    /// Draws a winner every five seconds while this is the active dispatcher. It asks a random front end, because all
    /// front ends have the same raffle entries.
    /// </summary>
    private static async Task RunPeriodicRaffleDrawsAsync(OlympicsServer server, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (await timer.WaitForNextTickAsync(stop))
        {
            var frontEnds = server.Registry.LiveFrontEnds;
            if (
                frontEnds.Count == 0
                || server.Registry.Read(state => state.ActiveDispatcher) != server.Registry.SelfAddress
            )
            {
                continue;
            }

            var frontEnd = frontEnds[Random.Shared.Next(frontEnds.Count)].Address;
            var fraction = Random.Shared.NextDouble().ToString(CultureInfo.InvariantCulture);
            var response = await server.RpcClient.CallAsync(frontEnd, $"chooseRaffleWinner/{fraction}", stop);
            if (response?["winner"] is { } winner)
            {
                server.PrintLine($"Winner of Raffle is {winner}");
                await Task.WhenAll(
                    frontEnds.Select(target => server.RpcClient.CallAsync(target.Address, "clearReqQueue", stop))
                );
            }
        }
    }
}
