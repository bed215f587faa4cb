using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Hosting;
using Ordo.Server.Options;
using Ordo.Systems;

namespace Ordo.Classics.Files;

/// <summary><c>ordo classic files</c>: the same files on every server, for existing clients (specs/s03).</summary>
internal static class FilesCommand
{
    /// <summary>The history of the files, which whoever wants to may read with <c>ordo topic read</c>.</summary>
    public const string Topic = "classic-files";

    /// <summary>
    /// How long a command waits for a majority: with what else it takes, a client hears within 5 s (specs/s03 §5).
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>A history travels as one message of the topic.</summary>
    private const int MaxHistoryBytes = 1000 * 1000;

    /// <summary>Builds the verb.</summary>
    public static Verb Create()
    {
        var arguments = new Argument<string[]>("server")
        {
            Description =
                "Which server of the file CONFIG this is, and a history file to begin with; nothing starts three servers on this machine.",
            HelpName = "N CONFIG [HISTORY]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var cluster = new ClusterOptions("files") { Timeout = Timeout };
        var verb = new Verb(
            "files",
            "Keeps the same small files on every server, as ZooKeeper does. A majority of the servers suffices, and any may be killed.",
            "ordo classic files",
            "ordo classic files 0 servers.config",
            "ordo classic files client localhost 2002"
        )
        {
            arguments,
            cluster.Data,
            cluster.Server,
            CreateClient(),
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
                switch (parsed.GetValue(arguments) ?? [])
                {
                    case []:
                        await ServerProcesses.RunAllAsync(
                            Path.Combine(parsed.GetRequiredValue(cluster.Data), "servers.config"),
                            FilesConfig.Default,
                            config =>
                                FilesConfig
                                    .Read(config)
                                    .Select(server =>
                                        (
                                            server.Number,
                                            (IReadOnlyList<string>)
                                                [
                                                    SystemVerb.Name,
                                                    "files",
                                                    $"{server.Number}",
                                                    config,
                                                    .. cluster.WordsFor(parsed),
                                                ]
                                        )
                                    ),
                            printer,
                            stop
                        );
                        break;
                    case [var number, var config, ..] words when words.Length <= 3:
                        var servers = FilesConfig.Read(config);
                        var server = servers.FirstOrDefault(server => $"{server.Number}" == number)
                            ?? throw new CommandException(
                                $"{config} has no server '{number}', only {string.Join(", ", servers.Select(server => server.Number))}."
                            );
                        await RunAsync(
                            server,
                            servers,
                            words.Length == 3 ? ReadHistory(words[2]) : [],
                            cluster,
                            parsed,
                            printer,
                            stop
                        );
                        break;
                    default:
                        printer.Print("[!] USAGE:");
                        printer.Print(
                            "    $ ordo classic files <int server_num> <config file path> [<transaction-history-file>]"
                        );
                        throw new CommandException("a server needs its number and the file that names all servers.");
                }
            }
        );
        return verb;
    }

    private static async Task RunAsync(
        FilesServer self,
        IReadOnlyList<FilesServer> servers,
        IReadOnlyList<Transaction> history,
        ClusterOptions cluster,
        ParseResult parsed,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        await using var order = await cluster.OpenAsync(parsed, stop, Join, self.Member.Data);
        using var files = new FileReplica(self.Number, order.Client, printer.Print);
        await using var clients = new ServerPorts();
        clients.Listen(
            ServerPorts.Resolve(new HostAndPort(self.Host, self.ClientPort)),
            new FileServer(files, printer.Print).ServeAsync
        );
        await clients.StartAsync(stop);
        printer.Print($"CLIENT_LISTENER: LISTENING ON host={self.Host} port={self.ClientPort}");
        await order.RunAsync(end => files.RunAsync(history, leads: parsed.GetValue(cluster.Server) is null, end), stop);

        void Join(OrdoMemberOptions member)
        {
            (member.Member, member.ClusterName) = (self.Member.Id, Topic);
            foreach (var other in servers)
            {
                member.Members.Add(other.Member);
            }
        }
    }

    private static List<Transaction> ReadHistory(string path)
    {
        var lines =
            new FileInfo(path).Length <= MaxHistoryBytes
                ? File.ReadAllLines(path)
                : throw new CommandException($"{path} is longer than {MaxHistoryBytes} bytes.");
        return
        [
            .. lines.Select(
                (line, place) =>
                    Transaction.Parse(line)
                    ?? throw new CommandException(
                        $"{path}, line {place + 1} is '{line}'; expected: <command> <epoch> <counter>."
                    )
            ),
        ];
    }

    private static Verb CreateClient() =>
        ServerVerb.CreateClient(
            "Sends commands to one server: create, delete, read, append, sleep, exit.",
            "ordo classic files client localhost 2002",
            (server, output, _) => FilesClient.RunAsync(server, StandardInput.Reader, output)
        );
}
