using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems;

namespace Ordo.Classics.Raft;

/// <summary>
/// The command <c>ordo classic raft</c>, which runs the servers and the client of the Raft lab.
/// </summary>
internal static class RaftCliCommand
{
    public static CliCommand Create()
    {
        var id = new Argument<int?>("id")
        {
            Description = "The ID of the server to run. If omitted, every configured server starts in its own process.",
            HelpName = "ID",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => (int?)CliOptions.ParseInteger(result, "ID", 0, int.MaxValue),
        };
        var config = new Option<string>("--config")
        {
            Description = "The file that lists the servers, one per line as 'ID ADDRESS PORT'.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "config.conf",
        };
        var command = new CliCommand(
            "raft",
            "Runs in-memory Raft servers that demonstrate elections and log replication. Press Ctrl-C to stop.",
            "ordo classic raft",
            "ordo classic raft 0",
            "ordo classic raft client"
        )
        {
            id,
            config,
            CreateClientCommand(),
        };
        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                var path = parseResult.GetRequiredValue(config);
                await using var printer = new LinePrinter(parseResult.InvocationConfiguration.Output);
                if (parseResult.GetValue(id) is not { } number)
                {
                    await ServerProcessGroup.EnsureConfigAndRunServersAsync(
                        path,
                        RaftClusterConfig.DefaultFileContents,
                        GetServerArguments,
                        printer,
                        stop
                    );
                    return;
                }

                var servers = File.Exists(path)
                    ? RaftClusterConfig.Read(path)
                    : throw new CommandException(
                        $"{path} does not exist. "
                            + $"Run 'ordo {SystemCommand.Name} raft' to create it for three local servers."
                    );
                var self = servers.FindMemberId(number);
                await using var server = self.IsNone
                    ? throw new CommandException($"{path} has no server {number}.")
                    : new RaftLabServer(servers, self, printer.EnqueueLine);
                await server.RunAsync(stop);
            }
        );
        return command;

        static IEnumerable<(int Number, IReadOnlyList<string> Arguments)> GetServerArguments(string path)
        {
            var servers = RaftClusterConfig.Read(path);
            return servers
                .MemberIds.Select(member => servers[member].Id)
                .Select(id => (id, (IReadOnlyList<string>)[SystemCommand.Name, "raft", $"{id}", "--config", path]));
        }
    }

    private static CliCommand CreateClientCommand()
    {
        var command = new CliCommand(
            "client",
            "Runs an interactive client with the commands connect, getleader, suspend, setval, getval and quit.",
            "ordo classic raft client"
        );
        command.SetAction(
            async (parseResult, _) =>
            {
                using var stop = new ShutdownSignals();
                using var client = new InteractiveRaftClient(
                    StandardInput.Reader,
                    parseResult.InvocationConfiguration.Output
                );
                await client.RunAsync(stop.ShutdownToken);
                return 0;
            }
        );
        return command;
    }
}
