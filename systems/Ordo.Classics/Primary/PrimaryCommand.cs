using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Ordo.Systems;

namespace Ordo.Classics.Primary;

/// <summary><c>ordo classic primary</c>: ids from any server over XML-RPC, for existing clients (specs/s02).</summary>
internal static class PrimaryCommand
{
    private const string LogFile = "log.txt";

    /// <summary>Builds the verb.</summary>
    public static Verb Create()
    {
        var config = Config();
        var cluster = new ClusterOptions("primary");
        var verb = new Verb(
            "primary",
            $"Gives ids over XML-RPC: every server answers {IdServer.GetId}, and all hold the same last id. Ctrl-C ends it; it goes on above the last id.",
            "ordo classic primary",
            "ordo classic primary --config config.json --processes",
            "ordo classic primary client 127.0.0.1 6485"
        )
        {
            config,
            cluster.Data,
            cluster.Server,
            cluster.Processes,
            CreateServer(),
            CreateClient(),
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                var settings = PrimaryConfig.Read(parsed.GetValue(config));
                await using var log = new ServerLog(parsed.InvocationConfiguration.Output, LogFile);
                var details = XmlRpc.Struct(
                    settings.Numbers.Select(server =>
                        (
                            $"{server}",
                            XmlRpc.Array(XmlRpc.String(settings.Address), XmlRpc.Int(settings.ListedPortOf(server)))
                        )
                    )
                );
                await using var controller = await XmlRpcPort.ListenAsync(
                    new IPEndPoint(settings.Host, settings.ControllerPort),
                    "get_all_server_details",
                    () => Task.FromResult(details),
                    stop
                );
                log.Info($"Controller Node started on {settings.Address}:{settings.ControllerPort}");
                log.Info($"Starting {settings.Servers} servers");
                log.Info("Server 1 is the primary server");
                if (parsed.GetValue(cluster.Processes))
                {
                    string[] words =
                    [
                        .. settings.Path is { } path ? (string[])[config.Name, path] : [],
                        .. cluster.WordsFor(parsed),
                    ];
                    await using var servers = new ServerProcesses(
                        settings.Numbers.Select(number =>
                            (string[])[SystemVerb.Name, "primary", "server", $"{number}", .. words]
                        ),
                        (_, line) => log.Pass(line)
                    );
                    await servers.EndedAsync(stop);
                }
                else
                {
                    await Parallel.ForEachAsync(
                        settings.Numbers,
                        new ParallelOptions { CancellationToken = stop, MaxDegreeOfParallelism = settings.Servers },
                        async (number, end) => await RunAsync(number, settings, cluster, parsed, log, end)
                    );
                }
            }
        );
        return verb;
    }

    private static Option<string?> Config() =>
        new("--config")
        {
            Description =
                "Where the servers listen. Default ./config.json where there is one, else three servers of this machine.",
            HelpName = "FILE",
        };

    private static Verb CreateServer()
    {
        var number = VerbOptions.NumberArgument("N", "Which of the servers.", 1, PrimaryConfig.MaxServers);
        var config = Config();
        var cluster = new ClusterOptions("primary");
        var verb = new Verb(
            "server",
            "Runs one of the servers, in a process of its own.",
            "ordo classic primary server 2"
        )
        {
            number,
            config,
            cluster.Data,
            cluster.Server,
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                var settings = PrimaryConfig.Read(parsed.GetValue(config));
                var server = parsed.GetRequiredValue(number);
                if (!settings.Numbers.Contains(server))
                {
                    throw new CommandException(
                        $"there is no server {server}; allowed: 1 to {settings.Servers}.",
                        CommandException.Usage
                    );
                }

                await using var log = new ServerLog(parsed.InvocationConfiguration.Output);
                await RunAsync(server, settings, cluster, parsed, log, stop);
            }
        );
        return verb;
    }

    private static Verb CreateClient() =>
        ServerVerb.CreateClient(
            "Asks one server for an id.",
            "ordo classic primary client 127.0.0.1 6485",
            async (server, output, cancellation) =>
                output.WriteLine($"Current ID is : {await AskAsync(server, cancellation)} ")
        );

    /// <summary>Runs a server, which is a member of the cluster that keeps the ids.</summary>
    private static async Task RunAsync(
        int number,
        PrimaryConfig config,
        ClusterOptions cluster,
        ParseResult parsed,
        ServerLog log,
        CancellationToken stop
    )
    {
        try
        {
            await using var order = await cluster.OpenAsync(parsed, stop, Join, $"server-{number}");
            await order.RunAsync(
                end => new IdServer(number, order.Client.Topic("classic-primary"), log.Info).RunAsync(config, end),
                stop
            );
        }
        catch (CommandException)
        {
            log.Error($"Error in server {number}");
            throw;
        }

        void Join(OrdoMemberOptions member)
        {
            member.Member = number;
            foreach (var other in config.Numbers)
            {
                member.Members.Add(
                    new MemberEntry(
                        other,
                        $"{config.PeerHost}",
                        ApiPort: 0,
                        config.ListedPortOf(other),
                        $"server-{other}"
                    )
                );
            }
        }
    }

    private static async Task<long> AskAsync(HostAndPort server, CancellationToken cancellation)
    {
        try
        {
            using var client = new HttpClient();
            using var call = new StringContent(XmlRpc.Call(IdServer.GetId), Encoding.UTF8, XmlRpc.ContentType);
            using var answer = await client.PostAsync(new Uri(server.ToUri(), "/RPC2"), call, cancellation);
            return XmlRpc.ReadInt(await answer.Content.ReadAsStringAsync(cancellation))
                ?? throw new CommandException($"{server} has no id now: its own lines say why.");
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            throw new CommandException(
                $"no server answers at {server}: ask another one, or start some with 'ordo {SystemVerb.Name} primary'."
            );
        }
    }
}
