using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems;

namespace Ordo.Classics.Files;

/// <summary><c>ordo classic files</c>, a file system that is replicated in the style of ZooKeeper.</summary>
internal static class FilesCliCommand
{
    public static CliCommand Create()
    {
        var arguments = new Argument<string[]>("server")
        {
            Description =
                "CONFIG is the file that lists all servers. N selects the server to run, for example 0. HISTORY is "
                + "an optional file of transactions that a new server loads as its initial data. Without arguments, "
                + "three servers start on this machine.",
            HelpName = "N CONFIG [HISTORY]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var dataOption = new Option<string>("--data")
        {
            Description = "The directory that holds the data directory of each server. Default ./ordo-data/files.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", "files"),
        };
        var command = new CliCommand(
            "files",
            "Replicates small text files across servers. The servers elect a leader with the bully algorithm and "
                + "order changes with Zab, ZooKeeper's broadcast protocol. Changes need a quorum of the servers.",
            "ordo classic files",
            "ordo classic files 0 servers.config",
            "ordo classic files client localhost 2002"
        )
        {
            arguments,
            dataOption,
            CreateClientCommand(),
        };
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                await using var printer = new LinePrinter(parseResult.InvocationConfiguration.Output);
                var directory = parseResult.GetRequiredValue(dataOption);
                switch (parseResult.GetValue(arguments) ?? [])
                {
                    case []:
                        await RunClusterAsync(directory, printer, stop);
                        break;
                    case var values when values.Contains("--processes"):
                        throw new CommandException(
                            "Omit --processes. 'ordo classic files' always runs each server in its own process.",
                            CommandException.UsageExitCode
                        );
                    case [var number, var configPath]:
                        await RunServerAsync(number, configPath, historyPath: null, directory, printer, stop);
                        break;
                    case [var number, var configPath, var historyPath]:
                        await RunServerAsync(number, configPath, historyPath, directory, printer, stop);
                        break;
                    default:
                        printer.EnqueueLine("[!] USAGE:");
                        printer.EnqueueLine(
                            "    $ ordo classic files <int server_num> <config file path> [<transaction-history-file>]"
                        );
                        throw new CommandException(
                            "To start one server, specify both its number and the configuration file."
                        );
                }
            }
        );
        return command;
    }

    private static Task RunClusterAsync(string directory, LinePrinter printer, CancellationToken stop)
    {
        var configPath = Path.Combine(directory, "servers.config");
        return ServerProcessGroup.EnsureConfigAndRunServersAsync(
            configPath,
            FilesConfig.DefaultFileContents,
            path => FilesConfig.Read(path).Select(server => (server.Number, BuildArguments(server))),
            printer,
            stop
        );

        IReadOnlyList<string> BuildArguments(FilesServerConfig server) =>
            [SystemCommand.Name, "files", $"{server.Number}", configPath, "--data", directory];
    }

    private static Task RunServerAsync(
        string number,
        string configPath,
        string? historyPath,
        string directory,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        var servers = FilesConfig.Read(configPath);
        var self = servers.FirstOrDefault(server => $"{server.Number}" == number)
            ?? throw new CommandException(
                $"{configPath} has no server '{number}'. Use one of these server numbers: "
                    + $"{string.Join(", ", servers.Select(server => server.Number))}."
            );
        return FilesHost.RunAsync(
            self,
            servers,
            Path.Combine(directory, $"server-{self.Number}"),
            historyPath,
            // Sanitize each log line, because it may quote a client's command that contains control characters.
            line => printer.EnqueueLine(LineSanitizer.Sanitize(line)),
            stop
        );
    }

    private static CliCommand CreateClientCommand() =>
        ServerCommandHelpers.CreateClientCommand(
            "Sends commands to one server: create, delete, read, append, sleep, exit.",
            "ordo classic files client localhost 2002",
            (server, output, _) => FilesClient.RunAsync(server, StandardInput.Reader, output)
        );
}
