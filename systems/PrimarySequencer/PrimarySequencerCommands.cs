using System.CommandLine;
using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The commands <c>up</c>, <c>server</c> and <c>client</c>.</summary>
internal static class PrimarySequencerCommands
{
    private const string LogFileName = "log.txt";
    private const string GetServerDetailsMethodName = "get_all_server_details";

    public static IEnumerable<CliCommand> Create() => [CreateUpCommand(), CreateServerCommand(), CreateClientCommand()];

    private static CliCommand CreateUpCommand()
    {
        var options = new SharedCliOptions();
        var processes = new Option<bool>("--processes")
        {
            Description = "Run each server in its own process, so that any of them can be killed.",
        };
        var command = new CliCommand(
            "up",
            "Runs the controller, which starts all servers. A client can then call get_id on any server.",
            "ordo systems primary up",
            "ordo systems primary up --config config.json --processes",
            "ordo systems primary up --protocol multicast"
        )
        {
            processes,
        };
        options.AddTo(command);
        command.SetRunUntilShutdownAction(
            (parseResult, stop) =>
                RunControllerAsync(
                    options.Read(parseResult),
                    parseResult.GetValue(processes) ? options.ToChildProcessArguments(parseResult) : null,
                    stop
                )
        );
        return command;
    }

    /// <param name="options">The options of the cluster.</param>
    /// <param name="processArguments">The options of each server's process, or null to run all in this process.</param>
    /// <param name="stop">Stops the cluster.</param>
    private static async Task RunControllerAsync(
        IdServerOptions options,
        IReadOnlyList<string>? processArguments,
        CancellationToken stop
    )
    {
        var config = options.Config;
        if (processArguments is null)
        {
            // Each server connects to every other one. It also has two ports, a journal and a few clients.
            FileDescriptorCheck.EnsureSufficient(
                connectionCount: config.ServerCount * (config.ServerCount + 5),
                config.ServerCount
            );
        }

        await using var log = new ServerLogger(LogFileName);
        await using var controller = await ListenAsControllerAsync(config, stop);
        log.Info($"Controller Node started on {config.Host}:{config.ControllerPort}");
        options.DataDirectory.SynchronizeServerStates(options.Protocol, config.ServerCount);
        log.Info($"Starting {config.ServerCount} servers");
        if (processArguments is null)
        {
            await Parallel.ForEachAsync(
                config.ServerNumbers,
                new ParallelOptions { CancellationToken = stop, MaxDegreeOfParallelism = config.ServerCount },
                async (number, cancellation) => await IdServer.RunAsync(number, options, log, cancellation)
            );
            return;
        }

        var commands = config.ServerNumbers.Select(number =>
            (string[])["systems", "primary", "server", $"{number}", .. processArguments]
        );
        await using var servers = new ServerProcessGroup(commands, (_, line) => log.WritePreformattedLine(line));
        await servers.WaitUntilCanceledOrAllExitedAsync(stop);
    }

    private static Task<KestrelHost> ListenAsControllerAsync(PrimaryBackupConfig config, CancellationToken stop)
    {
        var details = config.ServerNumbers.ToDictionary(
            server => $"{server}",
            object? (server) => new object[] { config.Host, config.GetPeerPort(server) }
        );
        return XmlRpcServer.ListenAsync(
            new IPEndPoint(config.ListenAddress, config.ControllerPort),
            (call, _) =>
                call.Method == GetServerDetailsMethodName
                    ? Task.FromResult<object?>(details)
                    : throw XmlRpcFaultException.ForUnsupportedMethod(call.Method),
            stop
        );
    }

    private static CliCommand CreateServerCommand()
    {
        var number = CliOptions.IntegerArgument(
            "N",
            "Which server to run, for example 2. Servers are numbered from 1.",
            1,
            PrimaryBackupConfig.MaxServers
        );
        var options = new SharedCliOptions();
        var command = new CliCommand(
            "server",
            "Runs a single server of the cluster that issues IDs.",
            "ordo systems primary server 2"
        )
        {
            number,
        };
        options.AddTo(command);
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                var serverOptions = options.Read(parseResult);
                var server = parseResult.GetRequiredValue(number);
                if (server > serverOptions.Config.ServerCount)
                {
                    throw new CommandException(
                        $"There is no server {server}. Use a server number from 1 to "
                            + $"{serverOptions.Config.ServerCount}.",
                        CommandException.UsageExitCode
                    );
                }

                await using var log = new ServerLogger();
                await IdServer.RunAsync(server, serverOptions, log, stop);
            }
        );
        return command;
    }

    private static CliCommand CreateClientCommand() =>
        ServerCommandHelpers.CreateClientCommand(
            "Requests one ID from a server.",
            "ordo systems primary client 127.0.0.1 6485",
            async (server, output, cancellation) =>
                await output.WriteLineAsync(IdClient.FormatId(await IdClient.GetIdAsync(server, cancellation)))
        );

    /// <summary>The command-line options that the controller and a single server have in common.</summary>
    private sealed class SharedCliOptions
    {
        private readonly Option<string?> _configOption = new("--config")
        {
            Description =
                "The configuration file. Default ./config.json if it exists. Without a file, the "
                + "cluster has three local servers.",
            HelpName = "FILE",
        };

        private readonly Option<string> _dataDirectoryOption = new("--data")
        {
            Description = "The directory in which the servers store their state.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", "primary"),
        };

        private readonly Option<string> _protocolOption = new Option<string>("--protocol")
        {
            Description =
                "How requests are ordered. With 'primary', one server assigns the IDs, and a quorum of the servers "
                + "must be running. With 'multicast', the servers agree on the order by Lamport's totally "
                + "ordered multicast, and all of them must be running.",
            DefaultValueFactory = _ => "primary",
        }.AcceptOnlyFromAmong("primary", "multicast");

        private readonly Option<TimeSpan?> _failureTimeoutOption = CliOptions.SecondsOption(
            "--failure-timeout",
            "How long a server may be silent before the others consider it down. Default 1 second.",
            min: 0.5,
            max: 60
        );

        private Option[] AllOptions => [_configOption, _dataDirectoryOption, _protocolOption, _failureTimeoutOption];

        public void AddTo(Command command) => Array.ForEach(AllOptions, command.Add);

        public IdServerOptions Read(ParseResult parseResult)
        {
            // A child process prints no configuration warnings, because its parent has already printed them.
            var isChildProcess = parseResult.Tokens.Any(token => token.Value == ParentWatcher.ExitOnStdinCloseArgument);
            Action<string> warn = isChildProcess ? _ => { } : StandardError.WriteLine;
            return new IdServerOptions(
                PrimaryBackupConfig.Read(parseResult.GetValue(_configOption), warn),
                new IdClusterDataDirectory(parseResult.GetRequiredValue(_dataDirectoryOption)),
                Enum.Parse<OrderingProtocol>(parseResult.GetRequiredValue(_protocolOption), ignoreCase: true),
                parseResult.GetValue(_failureTimeoutOption) ?? IdServerNodeSettings.DefaultFailureTimeout
            );
        }

        /// <summary>Returns the options that were given, so that they can be passed on to a server's process.</summary>
        public List<string> ToChildProcessArguments(ParseResult parseResult)
        {
            List<string> arguments = [];
            foreach (var option in AllOptions)
            {
                if (parseResult.GetResult(option) is { Tokens: [var value] })
                {
                    arguments.AddRange(option.Name, value.Value);
                }
            }

            return arguments;
        }
    }
}
