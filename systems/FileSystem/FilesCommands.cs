using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Shared;

namespace Ordo.Systems.FileSystem;

/// <summary>The commands of <c>ordo systems files</c>.</summary>
internal static class FilesCommands
{
    public static CliCommand CreateUp()
    {
        var data = CreateDataOption();
        var command = new CliCommand(
            "up",
            "Starts three servers on this machine, each in its own process.",
            "ordo systems files up"
        )
        {
            data,
        };
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                await RunClusterAsync(parsed.GetRequiredValue(data), printer, stop);
            }
        );
        return command;
    }

    public static CliCommand CreateServer()
    {
        var number = CliOptions.IntegerArgument("N", "The number of this server.", 0, FilesConfig.MaxServerNumber);
        var config = new Argument<string>("CONFIG") { Description = "The file that lists all servers." };
        var history = new Argument<string?>("HISTORY")
        {
            Description = "A file of transactions that a new server loads as its initial data.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var data = CreateDataOption();
        var command = new CliCommand("server", "Runs one server.", "ordo systems files server 0 servers.config")
        {
            number,
            config,
            history,
            data,
        };
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                var configPath = parsed.GetRequiredValue(config);
                var servers = FilesConfig.Read(configPath);
                await FilesHost.RunAsync(
                    FindServer(servers, parsed.GetRequiredValue(number), configPath),
                    servers,
                    parsed.GetRequiredValue(data),
                    parsed.GetValue(history),
                    // A line may quote a client's command that contains control characters.
                    line => printer.EnqueueLine(LineSanitizer.Sanitize(line)),
                    stop
                );
            }
        );
        return command;
    }

    public static CliCommand CreateClient() =>
        ServerCommandHelpers.CreateClientCommand(
            "Sends commands to one server: create, delete, read, append, sleep, exit.",
            "ordo systems files client localhost 2002",
            (server, output, _) => FilesClient.RunAsync(server, StandardInput.Reader, output)
        );

    private static Option<string> CreateDataOption() =>
        new("--data")
        {
            Description = "Where the servers keep their data directories and history files. Default ./ordo-data/files.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", "files"),
        };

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
            ["systems", "files", "server", $"{server.Number}", configPath, "--data", directory];
    }

    private static FilesServerConfig FindServer(IReadOnlyList<FilesServerConfig> servers, int number, string path) =>
        servers.FirstOrDefault(server => server.Number == number)
        ?? throw new CommandException(
            $"{path} has no server '{number}'. Use one of these server numbers: "
                + $"{string.Join(", ", servers.Select(server => server.Number))}."
        );
}
