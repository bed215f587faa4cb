using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Ordo.Systems;

namespace Ordo.Olympics.Commands;

/// <summary>
/// The options that all servers of the games share (specs/s10 §2): each process finds the others by them.
/// </summary>
internal sealed class GamesOptions
{
    public const int MaxServers = 20;

    private const int ToPeerPort = 100; // From a server's port to the one where the others reach its member of the cluster,
    private const int ToApiPort = 200; // and to the one where servers reach it that have none.

    private readonly Option<IPAddress?> _dispatcherHost = Host(
        "--disp_ip",
        "Where the dispatcher listens, and the front-ends with it.",
        IPAddress.Loopback
    );
    private readonly Option<int> _dispatcherPort = Port("--disp_port", "Its port.", 9000);
    private readonly Option<int> _frontEndPort = Port(
        "--fes_port",
        "The port of front-end 0; the others have the next ones.",
        10_000
    );
    private readonly Option<IPAddress?> _databaseHost = Host(
        "--db_ip",
        "Where the database listens.",
        IPAddress.Loopback
    );
    private readonly Option<int> _databasePort = Port("--db_port", "Its port.", 8000);
    private readonly Option<string> _order = new("--order")
    {
        Description = "Whose order of requests the raffle goes by: the front-ends', or that of the cluster's log.",
        DefaultValueFactory = _ => "lamport",
    };

    public GamesOptions() => _order.AcceptOnlyFromAmong("lamport", "ordo");

    public Option<int> Servers { get; } = Port("--n_servers", $"How many front-ends there are, up to {MaxServers}.", 2);
    public Option<bool> Elects { get; } =
        Truth("--is_leader_election", "Whether the servers elect a leader, whose clock they follow.");
    public Option<bool> SetsClocks { get; } =
        Truth("--is_clock_sync", "Whether the leader brings the clocks together.");
    public Option<bool> Draws { get; } = Truth("--is_raffle", "Whether every hundredth request may win.");
    public Option<TimeSpan?> PullEvery { get; } =
        VerbOptions.Seconds(
            "--pull_every",
            "Front-ends look for new scores so often, instead of having each at once.",
            0.01,
            3600
        );
    public Option<string?> Files { get; } =
        new("--files")
        {
            Description =
                "The database also keeps the scores in this directory, as JSON, and begins with those that are there.",
            HelpName = "DIR",
        };

    public ClusterOptions Cluster { get; } = new("olympics");

    private IReadOnlyList<Option> All =>
        [
            _dispatcherHost,
            _dispatcherPort,
            _frontEndPort,
            _databaseHost,
            _databasePort,
            Servers,
            Elects,
            SetsClocks,
            Draws,
            _order,
            PullEvery,
            Files,
        ];

    public void AddTo(Verb verb)
    {
        foreach (var option in All.Append(Cluster.Data).Append(Cluster.Server))
        {
            verb.Add(option);
        }
    }

    /// <summary>The words that tell a child the same.</summary>
    public IEnumerable<string> WordsFor(ParseResult parsed) =>
        [
            .. All.SelectMany(option =>
                parsed.GetResult(option) is { Implicit: false } given
                    ? given.Tokens.Select(token => token.Value).Prepend(option.Name)
                    : []
            ),
            .. Cluster.WordsFor(parsed),
        ];

    /// <summary>What Cacofonix shows to change scores. No option: everybody on the machine sees those.</summary>
    public static string Secret =>
        Environment.GetEnvironmentVariable("ORDO_OLYMPICS_AUTH_ID") is not { Length: > 0 } own
            ? "3f7ec58a7fb3617730d1d458de624044"
        : own.Contains('/', StringComparison.Ordinal)
            ? throw new CommandException("ORDO_OLYMPICS_AUTH_ID can have no slash: it is a part of paths.")
        : own;

    public bool FollowsCluster(ParseResult parsed) => parsed.GetValue(_order) == "ordo";

    public IPEndPoint Dispatcher(ParseResult parsed) =>
        new(parsed.GetRequiredValue(_dispatcherHost)!, parsed.GetValue(_dispatcherPort));

    public IPEndPoint Database(ParseResult parsed) =>
        new(parsed.GetRequiredValue(_databaseHost)!, parsed.GetValue(_databasePort));

    /// <param name="number">From 0.</param>
    public IPEndPoint FrontEnd(ParseResult parsed, int number) =>
        new(parsed.GetRequiredValue(_dispatcherHost)!, parsed.GetValue(_frontEndPort) + number);

    /// <summary>Opens a server's own member of the cluster that keeps the scores, or uses those of others.</summary>
    /// <param name="address">Where the server listens.</param>
    public Task<SystemCluster> OpenAsync(ParseResult parsed, IPEndPoint address, CancellationToken stop)
    {
        // More members would cost every change more time. A majority can begin, so that a single front-end can, too.
        IPEndPoint[] members = [Database(parsed), FrontEnd(parsed, 0), FrontEnd(parsed, 1)];
        var self = Array.IndexOf(members, address) + 1;
        return self == 0 && parsed.GetValue(Cluster.Server) is null
            ? Task.FromResult(
                SystemCluster.Of(
                    [.. members.Select(member => $"{member.Address}:{member.Port + ToApiPort}")],
                    Cluster.Timeout
                )
            )
            : Cluster.OpenAsync(
                parsed,
                stop,
                member =>
                {
                    (member.Member, member.ClusterName) = (self, "olympics");
                    foreach (var (place, other) in members.Index())
                    {
                        member.Members.Add(
                            new MemberEntry(
                                place + 1,
                                $"{other.Address}",
                                other.Port + ToApiPort,
                                other.Port + ToPeerPort,
                                $"server-{place + 1}"
                            )
                        );
                    }
                },
                $"server-{self}"
            );
    }

    /// <param name="standard">Null for none.</param>
    public static Option<IPAddress?> Host(string name, string description, IPAddress? standard) =>
        new(name)
        {
            Description = description,
            HelpName = "IP",
            CustomParser = result =>
                IPAddress.TryParse(result.Tokens[0].Value, out var host)
                && host is { AddressFamily: AddressFamily.InterNetwork }
                && !host.Equals(IPAddress.Any)
                    ? host
                    : Refuse(result, name),
            DefaultValueFactory = _ => standard,
        };

    private static Option<bool> Truth(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "True|False",
            DefaultValueFactory = _ => true,
        };

    private static IPAddress? Refuse(ArgumentResult result, string name)
    {
        result.AddError(
            $"{name} must be an address of IPv4 by which the others find it, such as 127.0.0.1, not '{result.Tokens[0].Value}'"
        );
        return null;
    }

    private static Option<int> Port(string name, string description, int standard) =>
        new(name)
        {
            Description = description,
            HelpName = "N",
            CustomParser = result =>
                (int)(
                    VerbOptions.ParseNumber(
                        result,
                        name,
                        1,
                        name == "--n_servers" ? MaxServers : HostAndPort.MaxPort - ToApiPort - MaxServers
                    ) ?? 0
                ),
            DefaultValueFactory = _ => standard,
        };
}
