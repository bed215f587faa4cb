using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems;

namespace Ordo.Classics.Files;

/// <summary><c>ordo classic files</c>, a file system that is replicated in the style of ZooKeeper.</summary>
internal static class FilesCommand
{
    public static Verb Create()
    {
        var arguments = new Argument<string[]>("server")
        {
            Description =
                "The server's number, the configuration file and an optional history file to start from. Without arguments, three servers start on this machine.",
            HelpName = "N CONFIG [HISTORY]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var data = new Option<string>("--data")
        {
            Description = "The directory that holds the data directory of each server. Default ./ordo-data/files.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", "files"),
        };
        var verb = new Verb(
            "files",
            "Replicates small text files with the bully election and Zab. Changes need a quorum of the servers.",
            "ordo classic files",
            "ordo classic files 0 servers.config",
            "ordo classic files client localhost 2002"
        )
        {
            arguments,
            data,
            CreateClient(),
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                var directory = parsed.GetRequiredValue(data);
                switch (parsed.GetValue(arguments) ?? [])
                {
                    case []:
                        await RunAllAsync(directory, printer, stop);
                        break;
                    case var words when words.Contains("--processes"):
                        throw new CommandException(
                            "Omit --processes. 'ordo classic files' always runs each server in its own process.",
                            CommandException.Usage
                        );
                    case [var number, var config]:
                        await RunOneAsync(number, config, historyPath: null, directory, printer, stop);
                        break;
                    case [var number, var config, var historyPath]:
                        await RunOneAsync(number, config, historyPath, directory, printer, stop);
                        break;
                    default:
                        printer.Print("[!] USAGE:");
                        printer.Print(
                            "    $ ordo classic files <int server_num> <config file path> [<transaction-history-file>]"
                        );
                        throw new CommandException("A server needs its number and the file that names all servers.");
                }
            }
        );
        return verb;
    }

    private static Task RunAllAsync(string directory, LinePrinter printer, CancellationToken stop)
    {
        var config = Path.Combine(directory, "servers.config");
        return ServerProcesses.RunAllAsync(
            config,
            FilesConfig.Default,
            path => FilesConfig.Read(path).Select(server => (server.Number, ArgumentsOf(server))),
            printer,
            stop
        );

        IReadOnlyList<string> ArgumentsOf(FilesServer server) =>
            [SystemVerb.Name, "files", $"{server.Number}", config, "--data", directory];
    }

    private static Task RunOneAsync(
        string number,
        string config,
        string? historyPath,
        string directory,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        var servers = FilesConfig.Read(config);
        var self = servers.FirstOrDefault(server => $"{server.Number}" == number)
            ?? throw new CommandException(
                $"{config} has no server '{number}', only {string.Join(", ", servers.Select(server => server.Number))}."
            );
        return FilesHost.RunAsync(
            self,
            servers,
            Path.Combine(directory, $"server-{self.Number}"),
            historyPath,
            line => printer.Print(PlainLine.Of(line)), // Lines quote commands, which may contain control characters.
            stop
        );
    }

    private static Verb CreateClient() =>
        ServerVerb.CreateClient(
            "Sends commands to one server: create, delete, read, append, sleep, exit.",
            "ordo classic files client localhost 2002",
            (server, output, _) => FilesClient.RunAsync(server, StandardInput.Reader, output)
        );
}
