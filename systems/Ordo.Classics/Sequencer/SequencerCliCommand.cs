using System.CommandLine;
using Ordo.Classics.Hosting;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Sequencer;

/// <summary>The command <c>ordo classic sequencer</c>, with its subcommands <c>server</c> and <c>client</c>.</summary>
internal static class SequencerCliCommand
{
    /// <summary>
    /// The maximum number of extra thread pool threads for in-process servers, which block a thread while they flush.
    /// </summary>
    private const int MaxDiskFlushThreads = 64;

    /// <summary>
    /// The maximum number of lines that may wait to be printed. The limit is high, because each ID produces three lines
    /// per server and the console can fall far behind.
    /// </summary>
    private const int MaxQueuedConsoleLines = 100_000;

    /// <summary>
    /// The highest ID after which the user can tell the sequencer to continue. A counter that starts here cannot
    /// overflow in practice.
    /// </summary>
    private const long MaxContinueAfterId = 1_000_000_000_000_000_000;

    private enum ServerPlacement
    {
        InThisProcess,
        InChildProcesses,
        External,
    }

    public static CliCommand Create()
    {
        var configFile = new Option<string?>("--config")
        {
            Description =
                "The configuration file, with one 'name = value' setting per line. "
                + "The settings and their defaults are HOST (127.0.0.1), sequencer_port (6000), "
                + "start_port (7000) and process_count (48).",
            HelpName = "FILE",
        };
        var servers = CliOptions.IntegerOption(
            "--servers",
            "The number of servers. It overrides process_count in the configuration file.",
            1,
            SequencerConfig.MaxServers
        );
        var dataPath = CreateDataOption();
        var processes = new Option<bool>("--processes")
        {
            Description = "Run each server in its own process, so that you can kill individual servers.",
        };
        var external = new Option<bool>("--external-servers")
        {
            Description = "Start only the sequencer. It broadcasts IDs to servers that you start yourself.",
        };
        var continueAfter = CliOptions.IntegerOption(
            "--continue-after",
            "The last ID that was issued. The sequencer continues with the next ID. Pass this option if the "
                + "sequencer's saved counter is lost or outdated. A new sequencer with --external-servers also "
                + "needs --continue-after 0. In both cases, remove the option before the next start.",
            0,
            MaxContinueAfterId
        );
        var command = new CliCommand(
            "sequencer",
            "Issues the IDs 1, 2, 3, ... over TCP. A client gets its ID once every live server has stored and "
                + "acknowledged the ID.",
            "ordo classic sequencer",
            "ordo classic sequencer --config config.py --servers 5 --processes",
            "ordo classic sequencer client"
        )
        {
            configFile,
            servers,
            dataPath,
            processes,
            external,
            continueAfter,
            CreateServerCommand(),
            CreateClientCommand(),
        };
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                var placement = (parseResult.GetValue(processes), parseResult.GetValue(external)) switch
                {
                    (false, false) => ServerPlacement.InThisProcess,
                    (true, false) => ServerPlacement.InChildProcesses,
                    (false, true) => ServerPlacement.External,
                    (true, true) => throw new CommandException(
                        "Use either --processes or --external-servers, not both.",
                        CommandException.UsageExitCode
                    ),
                };
                var config = parseResult.GetValue(configFile) is { } path
                    ? SequencerConfig.Read(path)
                    : SequencerConfig.Default;
                config = (
                    config with
                    {
                        ServerCount = (int)(parseResult.GetValue(servers) ?? config.ServerCount),
                    }
                ).EnsureValid();
                await using var printer = CreatePrinter();
                await RunAsync(
                    config,
                    parseResult.GetRequiredValue(dataPath),
                    placement,
                    parseResult.GetValue(continueAfter),
                    printer.EnqueueLine,
                    stop
                );
            }
        );
        return command;
    }

    private static async Task RunAsync(
        SequencerConfig config,
        string dataPath,
        ServerPlacement placement,
        long? continueAfter,
        Action<string> print,
        CancellationToken stop
    )
    {
        var window = SequencerHost.ComputeSendWindowSize(config.ServerCount);
        var data = new SequencerDataDirectory(dataPath);
        var hasExternalServers = placement == ServerPlacement.External;
        using var journal = data.OpenJournalAndRestoreSequencer(
            config.ServerPorts,
            window,
            hasExternalServers,
            continueAfter,
            out var node
        );
        using var clients = SequencerHost.CreateClientListener(config.SequencerAddress);
        var sequencer = new SequencerHost(node, journal, config.ServerAddresses, print);
        await (
            placement switch
            {
                ServerPlacement.InThisProcess => RunWithInProcessServersAsync(
                    config,
                    data,
                    RunSequencerAsync,
                    print,
                    stop
                ),
                ServerPlacement.InChildProcesses => RunWithChildProcessesAsync(
                    config,
                    dataPath,
                    RunSequencerAsync,
                    print,
                    stop
                ),
                _ => RunSequencerAsync(stop),
            }
        );

        Task RunSequencerAsync(CancellationToken token) => sequencer.RunAsync(clients, token);
    }

    private static async Task RunWithInProcessServersAsync(
        SequencerConfig config,
        SequencerDataDirectory data,
        Func<CancellationToken, Task> runSequencer,
        Action<string> print,
        CancellationToken stop
    )
    {
        // A flush blocks a thread of the pool. Without extra threads, the servers would flush one after another.
        ThreadPool.GetMinThreads(out var workerThreads, out var ioThreads);
        ThreadPool.SetMinThreads(workerThreads + Math.Min(config.ServerCount, MaxDiskFlushThreads), ioThreads);

        List<Func<CancellationToken, Task>> loops = [];
        foreach (var address in config.ServerAddresses)
        {
            loops.Add(token => DeliveryServerHost.RunAsync(address, data, print, token));
        }

        await TaskGroup.RunUntilAnyEndsAsync([.. loops, runSequencer], stop);
    }

    private static async Task RunWithChildProcessesAsync(
        SequencerConfig config,
        string dataPath,
        Func<CancellationToken, Task> runSequencer,
        Action<string> print,
        CancellationToken stop
    )
    {
        KestrelHost.EnsurePortsFree(config.ServerAddresses);
        var commands = config.ServerAddresses.Select(address =>
            (string[])[SystemCommand.Name, "sequencer", "server", $"{address}", "--data", dataPath]
        );
        await using var children = new ServerProcessGroup(commands, (_, line) => print(line));

        // Wait without a timeout, because the server processes can start very slowly on a busy machine. The wait throws
        // if one of them fails to start.
        await children.WaitUntilStartedAsync(stop);
        await runSequencer(stop);
    }

    private static LinePrinter CreatePrinter() =>
        new(
            StandardOutput.OpenBuffered(),
            new LinePrinterOptions
            {
                MaxQueuedLines = MaxQueuedConsoleLines,
                FormatDropNotice = count => $"{count} lines were omitted, because the console is too slow.",
            }
        );

    private static Option<string> CreateDataOption() =>
        new("--data")
        {
            Description = "The data directory. Default ./ordo-data/sequencer.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", "sequencer"),
        };

    private static CliCommand CreateServerCommand()
    {
        var address = CliOptions.AddressArgument("address", "The address to listen on.");
        var dataPath = CreateDataOption();
        var command = new CliCommand(
            "server",
            "Runs one server, which receives IDs from a sequencer and stores and acknowledges them in order.",
            "ordo classic sequencer server 127.0.0.1:7003"
        )
        {
            address,
            dataPath,
        };
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                var endPoint = KestrelHost.ResolveEndPoint(parseResult.GetRequiredValue(address));
                var data = new SequencerDataDirectory(parseResult.GetRequiredValue(dataPath));
                await using var printer = CreatePrinter();
                await DeliveryServerHost.RunAsync(endPoint, data, printer.EnqueueLine, stop);
            }
        );
        return command;
    }

    private static CliCommand CreateClientCommand()
    {
        var sequencer = CliOptions.AddressOption(
            "--sequencer",
            $"The sequencer's address. Default {SequencerConfig.Default.SequencerAddress}."
        );
        var command = new CliCommand(
            "client",
            "Requests one ID for each 'get' that you type.",
            "ordo classic sequencer client",
            "ordo classic sequencer client --sequencer 127.0.0.1:6000"
        )
        {
            sequencer,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                var address = parseResult.GetValue(sequencer)
                    ?? new HostAndPort($"{SequencerConfig.Default.Host}", SequencerConfig.Default.SequencerPort);
                await SequencerClient.RunAsync(
                    address,
                    StandardInput.Reader,
                    parseResult.InvocationConfiguration.Output
                );
                return 0;
            }
        );
        return command;
    }
}
