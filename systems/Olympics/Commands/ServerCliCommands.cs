using System.CommandLine;
using System.Net;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Servers;
using Ordo.Systems.Olympics.Web;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Commands;

/// <summary>The commands that start several servers together, or a single one.</summary>
internal static class ServerCliCommands
{
    private static readonly TimeSpan RegistrationPollInterval = TimeSpan.FromMilliseconds(100);

    public static CliCommand CreateUpCommand() =>
        CreateCommand(
            "up",
            "Run the dispatcher, the front ends and the database. Press Ctrl-C to stop.",
            "up --replicated",
            (options, parseResult, stop) => RunProcessesAsync(options, parseResult, includeDatabase: true, stop)
        );

    public static CliCommand CreateServerCommand() =>
        CreateCommand(
            "server",
            "Run the dispatcher and the front ends. Start the database separately.",
            "server --n_servers 3",
            (options, parseResult, stop) => RunProcessesAsync(options, parseResult, includeDatabase: false, stop)
        );

    public static CliCommand CreateDispatcherCommand() =>
        CreateCommand(
            "dispatcher",
            "Run only the dispatcher, which assigns clients to front ends and draws the raffle.",
            "dispatcher",
            (options, parseResult, stop) =>
                DispatcherServer.RunAsync(
                    options.GetSettings(parseResult),
                    parseResult.InvocationConfiguration.Output,
                    stop
                )
        );

    public static CliCommand CreateDatabaseCommand() =>
        CreateCommand(
            "database",
            "Run the database server, which stores the scores and medals.",
            "database",
            (options, parseResult, stop) =>
                DatabaseServer.RunAsync(
                    options.GetSettings(parseResult),
                    parseResult.InvocationConfiguration.Output,
                    stop
                )
        );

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
        var command = CreateCommand(
            "frontend",
            "Run one front end, which serves clients. It may run on another machine.",
            "frontend 2 --fes_ip 127.0.0.2",
            (options, parseResult, stop) =>
            {
                var settings = options.GetSettings(parseResult);
                var address = settings.GetFrontEndAddress(parseResult.GetValue(number));
                address.Address = parseResult.GetValue(host) ?? address.Address;
                ValidateFrontEndAddress(settings, parseResult.GetValue(number), address);
                var hasParent = parseResult.Tokens.Any(token => token.Value == ParentWatcher.ExitOnStdinCloseArgument);
                var server = new FrontEndServer(settings, parseResult.GetValue(number), address, hasParent);
                return server.RunAsync(parseResult.InvocationConfiguration.Output, stop);
            }
        );
        command.Add(number);
        command.Add(host);
        return command;
    }

    private static void ValidateFrontEndAddress(ServerSettings settings, int number, IPEndPoint address)
    {
        var hostsMember = settings.IsReplicated && number < BackingCluster.MemberFrontEndCount;
        if (hostsMember && !address.Equals(settings.GetFrontEndAddress(number)))
        {
            throw new CommandException(
                $"With --replicated, front end {number} hosts a cluster member and must listen on "
                    + $"{settings.DispatcherAddress.Address}. Omit --fes_ip, or use a front end number of at least "
                    + $"{BackingCluster.MemberFrontEndCount}.",
                CommandException.UsageExitCode
            );
        }
    }

    private static CliCommand CreateCommand(
        string name,
        string description,
        string example,
        Func<OlympicsCliOptions, ParseResult, CancellationToken, Task> run
    )
    {
        var options = new OlympicsCliOptions();
        var command = new CliCommand(name, description, $"ordo systems olympics {example}");
        options.AddTo(command);
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                try
                {
                    await run(options, parseResult, stop);
                }
                catch (OrdoException failure)
                {
                    throw new CommandException($"A request to the cluster failed: {failure.Message}");
                }
            }
        );
        return command;
    }

    private static async Task RunProcessesAsync(
        OlympicsCliOptions options,
        ParseResult parseResult,
        bool includeDatabase,
        CancellationToken stop
    )
    {
        var settings = options.GetSettings(parseResult);
        List<(IPEndPoint Address, string[] Command)> servers = [(settings.DispatcherAddress, ["dispatcher"])];
        for (var number = 0; number < settings.FrontEndCount; number++)
        {
            servers.Add((settings.GetFrontEndAddress(number), ["frontend", $"{number}"]));
        }

        if (includeDatabase)
        {
            servers.Add((settings.DatabaseAddress, ["database"]));
        }

        KestrelHost.EnsurePortsFree(servers.Select(server => server.Address));
        var addresses = servers.ConvertAll(server => $"{server.Address}");
        var controller = new LocalServerController(addresses);
        var arguments = options.GetChildProcessArguments(parseResult).ToList();
        await using var printer = new LinePrinter(parseResult.InvocationConfiguration.Output);
        ServerProcessGroup? started = null;
        await using var processes = started = new ServerProcessGroup(
            servers.Select(server => (string[])["systems", "olympics", .. server.Command, .. arguments]),
            (_, line) =>
            {
                printer.EnqueueLine(line);
                controller.ExecuteCommandInOutputLine(line, started!);
            }
        );
        await processes.WaitUntilStartedAsync(stop);
        await TaskGroup.RunUntilAnyEndsAsync(
            [processes.ThrowWhenAnyExitsAsync, token => WaitUntilRegisteredAsync(addresses[0], addresses[1..], token)],
            stop
        );
        printer.EnqueueLine($"Scoreboard: http://{settings.DispatcherAddress}/");
        printer.EnqueueLine("Press CTRL+C to exit");
        await processes.WaitUntilCanceledOrAllExitedAsync(stop);
    }

    private static async Task WaitUntilRegisteredAsync(string dispatcher, List<string> servers, CancellationToken stop)
    {
        using var client = new HttpRpcClient();
        using var timer = new PeriodicTimer(RegistrationPollInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var response = await client.CallAsync(dispatcher, "getAllServers", stop);
            var registered = response?["servers"]?.AsArray().GetValues<string>().ToList() ?? [];
            if (servers.TrueForAll(registered.Contains))
            {
                return;
            }
        }
    }
}
