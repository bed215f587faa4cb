using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems;

namespace Ordo.Classics.Raft;

/// <summary>
/// <c>ordo classic raft</c>: the election and the log of the lab, for existing clients and servers.
/// </summary>
internal static class RaftCommand
{
    /// <summary>Builds the verb.</summary>
    public static Verb Create()
    {
        var id = new Argument<int?>("id")
        {
            Description =
                "Which server of the configuration this is; without one, each is started in a process of its own.",
            HelpName = "ID",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => (int?)VerbOptions.ParseNumber(result, "ID", 0, int.MaxValue),
        };
        var config = new Option<string>("--config")
        {
            Description = "All servers, a line 'ID ADDRESS PORT' each.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "config.conf",
        };
        var verb = new Verb(
            "raft",
            "Runs one server of a Raft cluster that keeps nothing: a lab, which shows elections and its log. Ctrl-C ends it.",
            "ordo classic raft",
            "ordo classic raft 0",
            "ordo classic raft client"
        )
        {
            id,
            config,
            CreateClient(),
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                var path = parsed.GetRequiredValue(config);
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                if (parsed.GetValue(id) is not { } number)
                {
                    await ServerProcesses.RunAllAsync(path, RaftConfig.Default, WordsOfAll, printer, stop);
                    return;
                }

                var servers = File.Exists(path)
                    ? RaftConfig.Read(path)
                    : throw new CommandException(
                        $"there is no {path}: 'ordo {SystemVerb.Name} raft' writes one for three servers on this machine."
                    );
                var self = servers.MemberOf(number);
                await using var server = self.IsNone
                    ? throw new CommandException($"{path} has no server {number}.")
                    : new NodeServer(servers, self, printer.Print);
                await server.RunAsync(stop);
            }
        );
        return verb;

        static IEnumerable<(int Number, IReadOnlyList<string> Words)> WordsOfAll(string path)
        {
            var servers = RaftConfig.Read(path);
            return servers
                .Members.Select(member => servers[member].Id)
                .Select(id => (id, (IReadOnlyList<string>)[SystemVerb.Name, "raft", $"{id}", "--config", path]));
        }
    }

    private static Verb CreateClient()
    {
        var verb = new Verb(
            "client",
            "Reads lines and asks a server: connect, getleader, suspend, setval, getval, quit.",
            "ordo classic raft client"
        );
        verb.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                using var client = new RaftClient(StandardInput.Reader, parsed.InvocationConfiguration.Output);
                await client.RunAsync(stop.Token);
                return 0;
            }
        );
        return verb;
    }
}
