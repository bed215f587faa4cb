using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems;

namespace Ordo.Classics.Raft;

/// <summary>
/// <c>ordo classic raft</c>: the election and the log of the lab, for existing clients and servers.
/// </summary>
internal static class RaftCliCommand
{
    /// <summary>Builds the verb.</summary>
    public static CliCommand Create()
    {
        var id = new Argument<int?>("id")
        {
            Description =
                "Which server of the configuration this is; without one, each is started in a process of its own.",
            HelpName = "ID",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => (int?)CliOptions.ParseInteger(result, "ID", 0, int.MaxValue),
        };
        var config = new Option<string>("--config")
        {
            Description = "All servers, a line 'ID ADDRESS PORT' each.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "config.conf",
        };
        var command = new CliCommand(
            "raft",
            "Runs one server of a Raft cluster that keeps nothing: a lab, which shows elections and its log. Ctrl-C ends it.",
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
                        $"there is no {path}: 'ordo {SystemCommand.Name} raft' writes one for three servers on this machine."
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
            "Reads lines and asks a server: connect, getleader, suspend, setval, getval, quit.",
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
