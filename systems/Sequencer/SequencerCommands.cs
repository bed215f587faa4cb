using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>The commands of <c>ordo systems sequencer</c>.</summary>
internal static class SequencerCommands
{
    /// <summary>The limit is high, because each batch of IDs produces three lines per server.</summary>
    private const int MaxQueuedConsoleLines = 100_000;

    public static IEnumerable<CliCommand> Create() => [CreateUpCommand(), CreateServerCommand(), CreateClientCommand()];

    private static CliCommand CreateUpCommand()
    {
        var processes = new Option<bool>("--processes")
        {
            Description = "Run each server in its own process, so that you can kill individual servers.",
        };
        var external = new Option<bool>("--external-servers")
        {
            Description = "Start only the sequencer. It broadcasts IDs to servers that you start yourself.",
        };
        var configFile = CreateConfigOption();
        var servers = CliOptions.IntegerOption(
            "--servers",
            "The number of servers. It overrides process_count in the configuration file.",
            1,
            SequencerConfig.MaxServers
        );
        var dataPath = CreateDataOption();
        var command = new CliCommand(
            "up",
            "Runs the sequencer and its servers.",
            "ordo systems sequencer up",
            "ordo systems sequencer up --config config.py --servers 5 --processes"
        )
        {
            configFile,
            servers,
            dataPath,
            processes,
            external,
        };
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                var config = ReadConfig(parseResult.GetValue(configFile));
                var placement = ChoosePlacement(parseResult.GetValue(processes), parseResult.GetValue(external));
                config = config with { ServerCount = (int)(parseResult.GetValue(servers) ?? config.ServerCount) };
                var data = new SequencerDataDirectory(parseResult.GetRequiredValue(dataPath));
                await using var printer = CreatePrinter();
                var launcher = new SequencerLauncher(config.EnsureValid(), data, printer.EnqueueLine);
                await launcher.RunAsync(placement, stop);
            }
        );
        return command;
    }

    private static ServerPlacement ChoosePlacement(bool useProcesses, bool areExternal) =>
        (useProcesses, areExternal) switch
        {
            (false, false) => ServerPlacement.InThisProcess,
            (true, false) => ServerPlacement.InChildProcesses,
            (false, true) => ServerPlacement.External,
            (true, true) => throw new CommandException(
                "Use either --processes or --external-servers, not both.",
                CommandException.UsageExitCode
            ),
        };

    private static SequencerConfig ReadConfig(string? path) =>
        path is null ? SequencerConfig.Default : SequencerConfig.Read(path);

    private static Option<string?> CreateConfigOption() =>
        new("--config")
        {
            Description =
                "The configuration file, with one 'name = value' setting per line. "
                + "The settings and their defaults are HOST (127.0.0.1), sequencer_port (6000), "
                + "start_port (7000) and process_count (48).",
            HelpName = "FILE",
        };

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
            "ordo systems sequencer server 127.0.0.1:7003"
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
        var configFile = CreateConfigOption();
        var command = new CliCommand(
            "client",
            "Requests one ID for each 'get' that you type.",
            "ordo systems sequencer client",
            "ordo systems sequencer client --config config.py"
        )
        {
            configFile,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                var config = ReadConfig(parseResult.GetValue(configFile));
                var address = new HostAndPort($"{config.Host}", config.SequencerPort);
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
