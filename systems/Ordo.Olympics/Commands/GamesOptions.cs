using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Server.Options;
using Ordo.Systems;

namespace Ordo.Olympics.Commands;

/// <summary>
/// The options that all servers share. Every process needs the same values to find the others.
/// </summary>
internal sealed class GamesOptions
{
    public const int MaxServers = 20;

    private const double MinRho = 0.000001;
    private const double MaxRho = 1000;
    private const double MinPeriodSeconds = 0.05;
    private const double MaxPeriodSeconds = 86_400;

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

    private readonly Option<string> _store = new("--store")
    {
        Description = "Where the scores are stored: replicated on three servers, or in the database server's files.",
        DefaultValueFactory = _ => "replicated",
    };
    private readonly Option<TimeSpan?> _electionPeriod = VerbOptions.Seconds(
        "--election_period",
        "How often each server tries to start an election. Default 6.",
        MinPeriodSeconds,
        MaxPeriodSeconds
    );
    private readonly Option<TimeSpan?> _delta = VerbOptions.Seconds(
        "--delta",
        "How far apart synchronized clocks may drift. Default 10.",
        0.001,
        3600
    );
    private readonly Option<double?> _rho = new("--rho")
    {
        Description = "The assumed drift rate. Clocks are synchronized every delta / (2 * rho) seconds. Default 5.",
        HelpName = "RATE",
        CustomParser = ParseRho,
    };

    public GamesOptions()
    {
        _order.AcceptOnlyFromAmong("lamport", "ordo");
        _store.AcceptOnlyFromAmong("replicated", "files");
    }

    public Option<int> Servers { get; } = Port("--n_servers", $"How many front-ends there are, up to {MaxServers}.", 2);
    public Option<bool> Elects { get; } =
        Truth("--is_leader_election", "Whether the servers hold periodic leader elections.");
    public Option<bool> SetsClocks { get; } = Truth("--is_clock_sync", "Whether the leader synchronizes the clocks.");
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
                "The directory of the JSON score files. With --store files, the default is 'scores' below --data. "
                + "With --store replicated, the database imports changed files and keeps a copy in them.",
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
            _electionPeriod,
            _delta,
            _rho,
            _order,
            _store,
            PullEvery,
            Files,
            Cluster.Data,
            Cluster.Server,
        ];

    public void AddTo(Verb verb)
    {
        foreach (var option in All)
        {
            verb.Add(option);
        }
    }

    /// <summary>Returns the arguments that give a child process the same options.</summary>
    public IEnumerable<string> WordsFor(ParseResult parsed) =>
        All.SelectMany(option =>
            parsed.GetResult(option) is { Implicit: false } given
                ? given.Tokens.Select(token => token.Value).Prepend(option.Name)
                : []
        );

    /// <summary>What Cacofonix shows to change scores. No option: everybody on the machine sees those.</summary>
    public static string Secret =>
        Environment.GetEnvironmentVariable("ORDO_OLYMPICS_AUTH_ID") is not { Length: > 0 } own
            ? "3f7ec58a7fb3617730d1d458de624044"
        : own.Contains('/', StringComparison.Ordinal)
            ? throw new CommandException("ORDO_OLYMPICS_AUTH_ID can have no slash: it is a part of paths.")
        : own;

    public bool FollowsCluster(ParseResult parsed) => parsed.GetValue(_order) == "ordo";

    public bool StoresFiles(ParseResult parsed) => parsed.GetValue(_store) == "files";

    /// <summary>Returns the directory of <c>--store files</c>.</summary>
    public string ScoreDirectory(ParseResult parsed) =>
        parsed.GetValue(Files) ?? Path.Combine(parsed.GetRequiredValue(Cluster.Data), "scores");

    public StoreGuard CreateStoreGuard(ParseResult parsed, Registry registry)
    {
        var directory = StoresFiles(parsed) ? ScoreDirectory(parsed) : parsed.GetValue(Files);
        var fullPath = directory is null ? null : Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        return new StoreGuard(registry, parsed.GetRequiredValue(_store), fullPath);
    }

    public RingSettings Ring(ParseResult parsed)
    {
        var defaults = new RingSettings();
        return new RingSettings
        {
            ElectionPeriod = parsed.GetValue(_electionPeriod) ?? defaults.ElectionPeriod,
            Delta = parsed.GetValue(_delta) ?? defaults.Delta,
            Rho = parsed.GetValue(_rho) ?? defaults.Rho,
        };
    }

    /// <exception cref="CommandException">The options are valid one by one, but not together.</exception>
    public void Validate(ParseResult parsed)
    {
        var period = Ring(parsed).SyncPeriod.TotalSeconds;
        if (period is < MinPeriodSeconds or > MaxPeriodSeconds)
        {
            throw new CommandException(
                $"Clocks would be synchronized every {period} seconds. Choose --delta and --rho so that "
                    + $"delta / (2 * rho) is between {MinPeriodSeconds} and {MaxPeriodSeconds}.",
                CommandException.Usage
            );
        }

        if (parsed.GetValue(Files) is "")
        {
            throw new CommandException("--files is empty. Name a directory.", CommandException.Usage);
        }

        if (StoresFiles(parsed) && parsed.GetValue(PullEvery) is not null)
        {
            throw new CommandException(
                "With --store files, front ends have no cache. Remove --pull_every, or use --store replicated.",
                CommandException.Usage
            );
        }
    }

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

    private static double? ParseRho(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (
            double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var rho)
            && rho is >= MinRho and <= MaxRho
        )
        {
            return rho;
        }

        result.AddError($"--rho must be {MinRho:0.######} to {MaxRho}, not '{text}'");
        return null;
    }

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
