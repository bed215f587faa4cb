using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Raft;

/// <summary>Defines <c>ordo systems raft</c>.</summary>
internal static class RaftDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "raft",
            Document: 4,
            "Raft's leader election.",
            () => [CreateUpCommand(), CreateServerCommand(), CreateClientCommand()],
            demo => new RaftDemo(demo).RunAsync()
        );

    private static CliCommand CreateUpCommand()
    {
        var config = CreateConfigOption();
        var command = new CliCommand("up", "Runs all servers. Press Ctrl-C to stop.", "ordo systems raft up")
        {
            config,
        };
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                await ServerProcessGroup.EnsureConfigAndRunServersAsync(
                    parsed.GetRequiredValue(config),
                    RaftClusterConfig.DefaultFileContents,
                    GetServerArguments,
                    printer,
                    stop
                );
            }
        );
        return command;
    }

    private static IEnumerable<(int Number, IReadOnlyList<string> Arguments)> GetServerArguments(string path)
    {
        foreach (var id in RaftClusterConfig.Read(path).Keys)
        {
            yield return (id, ["systems", "raft", "server", $"{id}", "--config", path]);
        }
    }

    private static CliCommand CreateServerCommand()
    {
        var serverId = CliOptions.IntegerArgument("ID", "The server's ID in the configuration file.", 0, int.MaxValue);
        var config = CreateConfigOption();
        var command = new CliCommand("server", "Runs one server.", "ordo systems raft server 0") { serverId, config };
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                var id = parsed.GetRequiredValue(serverId);
                var path = parsed.GetRequiredValue(config);
                var addresses = RaftClusterConfig.Read(path);
                if (!addresses.ContainsKey(id))
                {
                    var knownIds = string.Join(", ", addresses.Keys);
                    throw new CommandException($"{path} has no server {id}. Use one of these IDs: {knownIds}.");
                }

                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                await using var server = new RaftServer(id, addresses, printer.EnqueueLine);
                await server.RunAsync(stop);
            }
        );
        return command;
    }

    private static CliCommand CreateClientCommand()
    {
        var command = new CliCommand(
            "client",
            "Runs an interactive client with the commands connect, getleader, suspend and quit.",
            "ordo systems raft client"
        );
        command.SetAction(
            async (parsed, _) =>
            {
                using var signals = new ShutdownSignals();
                using var client = new RaftClient();
                await client.RunAsync(
                    StandardInput.Reader,
                    parsed.InvocationConfiguration.Output,
                    signals.ShutdownToken
                );
                return 0;
            }
        );
        return command;
    }

    private static Option<string> CreateConfigOption() =>
        new("--config")
        {
            Description = "The file that lists the servers, one per line as 'ID ADDRESS PORT'.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "config.conf",
        };
}
