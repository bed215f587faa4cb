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
/// The options that all servers share. Every process needs the same values to find the other servers.
/// </summary>
internal sealed class OlympicsCliOptions
{
    public const int MaxFrontEnds = 20;

    private const double MinDriftRate = 0.000001;
    private const double MaxDriftRate = 1000;
    private const double MinPeriodSeconds = 0.05;
    private const double MaxPeriodSeconds = 86_400;

    // A server adds these offsets to its HTTP port to get the ports of its embedded cluster member.
    private const int ClusterPeerPortOffset = 100;
    private const int ClusterApiPortOffset = 200;

    private readonly Option<IPAddress?> _dispatcherHostOption = CreateHostOption(
        "--disp_ip",
        "The IP address of the front ends, which serve clients, and of the dispatcher, which assigns each client "
            + "to a front end.",
        IPAddress.Loopback
    );
    private readonly Option<int> _dispatcherPortOption = CreatePortOrCountOption(
        "--disp_port",
        "The port of the dispatcher, which assigns each client to a front end.",
        9000
    );
    private readonly Option<int> _firstFrontEndPortOption = CreatePortOrCountOption(
        "--fes_port",
        "The port of front end 0. Front end N uses this port plus N.",
        10_000
    );
    private readonly Option<IPAddress?> _databaseHostOption = CreateHostOption(
        "--db_ip",
        "The IP address of the database.",
        IPAddress.Loopback
    );
    private readonly Option<int> _databasePortOption = CreatePortOrCountOption(
        "--db_port",
        "The port of the database.",
        8000
    );
    private readonly Option<string> _raffleOrderingOption = new("--raffle_order")
    {
        Description =
            "Every 100th client request enters a raffle, so the front ends must agree on the order of requests. "
            + "This option selects the method. 'lamport' uses Lamport's totally ordered multicast. 'ordo' uses the "
            + "log of the Ordo cluster.",
        DefaultValueFactory = _ => "lamport",
    };

    private readonly Option<string> _scoreStoreOption = new("--store")
    {
        Description =
            "Where the scores are stored. 'replicated' keeps them on three servers. 'files' keeps them in "
            + "the database server's JSON files.",
        DefaultValueFactory = _ => "replicated",
    };
    private readonly Option<TimeSpan?> _electionPeriodOption = CliOptions.SecondsOption(
        "--election_period",
        "How often each server tries to start a leader election. The default is every 6 seconds.",
        MinPeriodSeconds,
        MaxPeriodSeconds
    );
    private readonly Option<TimeSpan?> _maxClockSkewOption = CliOptions.SecondsOption(
        "--delta",
        "How far the servers' clocks may drift apart before they are synchronized again. Default 10 seconds.",
        0.001,
        3600
    );
    private readonly Option<double?> _driftRateOption = new("--rho")
    {
        Description =
            "How many seconds a clock is assumed to gain or lose per second. Default 5. The leader synchronizes the "
            + "clocks every delta / (2 * rho) seconds. Set delta with --delta.",
        HelpName = "RATE",
        CustomParser = ParseDriftRate,
    };

    public OlympicsCliOptions()
    {
        _raffleOrderingOption.AcceptOnlyFromAmong("lamport", "ordo");
        _scoreStoreOption.AcceptOnlyFromAmong("replicated", "files");
    }

    public Option<int> FrontEndCountOption { get; } =
        CreatePortOrCountOption("--n_servers", $"The number of front ends, at most {MaxFrontEnds}.", 2);
    public Option<bool> EnableElectionsOption { get; } =
        CreateBooleanOption("--is_leader_election", "Whether the servers hold periodic leader elections.");
    public Option<bool> EnableClockSyncOption { get; } =
        CreateBooleanOption("--is_clock_sync", "Whether the leader synchronizes the clocks.");
    public Option<bool> EnableRaffleOption { get; } =
        CreateBooleanOption(
            "--is_raffle",
            "Whether the dispatcher periodically draws a raffle winner from the client requests."
        );
    public Option<TimeSpan?> ScorePullIntervalOption { get; } =
        CliOptions.SecondsOption(
            "--pull_interval",
            "How many seconds a front end caches scores. Without this option, a front end always returns the latest "
                + "scores that it has received.",
            0.01,
            3600
        );
    public Option<string?> ScoreFilesDirectoryOption { get; } =
        new("--files")
        {
            Description =
                "The directory of the JSON score files. With --store files, these files hold the only copy of the "
                + "scores. The default is then the 'scores' subdirectory of --data. With --store replicated, the "
                + "database exports the scores to these files. It also imports your edits to the files.",
            HelpName = "DIR",
        };

    public BackingClusterCliOptions ClusterOptions { get; } = new("olympics");

    private IReadOnlyList<Option> AllOptions =>
        [
            _dispatcherHostOption,
            _dispatcherPortOption,
            _firstFrontEndPortOption,
            _databaseHostOption,
            _databasePortOption,
            FrontEndCountOption,
            EnableElectionsOption,
            EnableClockSyncOption,
            EnableRaffleOption,
            _electionPeriodOption,
            _maxClockSkewOption,
            _driftRateOption,
            _raffleOrderingOption,
            _scoreStoreOption,
            ScorePullIntervalOption,
            ScoreFilesDirectoryOption,
            ClusterOptions.DataDirectoryOption,
            ClusterOptions.ExternalClusterOption,
        ];

    public void AddTo(CliCommand command)
    {
        foreach (var option in AllOptions)
        {
            command.Add(option);
        }
    }

    /// <summary>Returns the arguments that give a child process the same options.</summary>
    public IEnumerable<string> GetChildProcessArguments(ParseResult parseResult) =>
        AllOptions.SelectMany(option =>
            parseResult.GetResult(option) is { Implicit: false } result
                ? result.Tokens.Select(token => token.Value).Prepend(option.Name)
                : []
        );

    /// <summary>
    /// The secret that authorizes score updates. It comes from an environment variable, because other users of the
    /// machine could read a command-line option.
    /// </summary>
    public static string ScoreUpdateSecret =>
        Environment.GetEnvironmentVariable("ORDO_OLYMPICS_AUTH_ID") is not { Length: > 0 } secret
            ? "3f7ec58a7fb3617730d1d458de624044"
        : secret.Contains('/', StringComparison.Ordinal)
            ? throw new CommandException("ORDO_OLYMPICS_AUTH_ID must not contain '/', because it is sent in URL paths.")
        : secret;

    public bool UsesClusterLogForRaffle(ParseResult parseResult) =>
        parseResult.GetValue(_raffleOrderingOption) == "ordo";

    public bool UsesFileStore(ParseResult parseResult) => parseResult.GetValue(_scoreStoreOption) == "files";

    /// <summary>
    /// Returns the directory that holds the scores when they are stored in files instead of the cluster.
    /// </summary>
    public string GetScoreDirectory(ParseResult parseResult) =>
        parseResult.GetValue(ScoreFilesDirectoryOption)
        ?? Path.Combine(parseResult.GetRequiredValue(ClusterOptions.DataDirectoryOption), "scores");

    public ScoreStoreSelectionGuard CreateStoreSelectionGuard(ParseResult parseResult, ServerRegistry registry)
    {
        var directory = UsesFileStore(parseResult)
            ? GetScoreDirectory(parseResult)
            : parseResult.GetValue(ScoreFilesDirectoryOption);
        var fullPath = directory is null ? null : Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        return new ScoreStoreSelectionGuard(registry, parseResult.GetRequiredValue(_scoreStoreOption), fullPath);
    }

    public ElectionAndClockSettings GetElectionAndClockSettings(ParseResult parseResult)
    {
        var defaults = new ElectionAndClockSettings();
        return new ElectionAndClockSettings
        {
            ElectionPeriod = parseResult.GetValue(_electionPeriodOption) ?? defaults.ElectionPeriod,
            MaxClockSkew = parseResult.GetValue(_maxClockSkewOption) ?? defaults.MaxClockSkew,
            MaxDriftRate = parseResult.GetValue(_driftRateOption) ?? defaults.MaxDriftRate,
        };
    }

    /// <exception cref="CommandException">The options conflict with each other.</exception>
    public void Validate(ParseResult parseResult)
    {
        var period = GetElectionAndClockSettings(parseResult).ClockSyncPeriod.TotalSeconds;
        if (period is < MinPeriodSeconds or > MaxPeriodSeconds)
        {
            throw new CommandException(
                $"With these options, clocks would be synchronized every {period} seconds, which is outside "
                    + "the allowed range. The interval is delta / (2 * rho). Change --delta or --rho so that the "
                    + $"interval is between {MinPeriodSeconds} and {MaxPeriodSeconds} seconds.",
                CommandException.UsageExitCode
            );
        }

        if (parseResult.GetValue(ScoreFilesDirectoryOption) is "")
        {
            throw new CommandException("--files is empty. Name a directory.", CommandException.UsageExitCode);
        }

        if (UsesFileStore(parseResult) && parseResult.GetValue(ScorePullIntervalOption) is not null)
        {
            throw new CommandException(
                "--pull_interval sets how often front ends refresh their cache, but they have no cache "
                    + "with --store files. Remove --pull_interval, or use --store replicated.",
                CommandException.UsageExitCode
            );
        }
    }

    public IPEndPoint GetDispatcherAddress(ParseResult parseResult) =>
        new(parseResult.GetRequiredValue(_dispatcherHostOption)!, parseResult.GetValue(_dispatcherPortOption));

    public IPEndPoint GetDatabaseAddress(ParseResult parseResult) =>
        new(parseResult.GetRequiredValue(_databaseHostOption)!, parseResult.GetValue(_databasePortOption));

    /// <param name="number">The zero-based index of the front end.</param>
    public IPEndPoint GetFrontEndAddress(ParseResult parseResult, int number) =>
        new(
            parseResult.GetRequiredValue(_dispatcherHostOption)!,
            parseResult.GetValue(_firstFrontEndPortOption) + number
        );

    /// <summary>Starts this server's embedded cluster member, or connects as a client if it hosts no member.</summary>
    /// <param name="address">The HTTP address of this server.</param>
    public Task<BackingCluster> OpenClusterAsync(ParseResult parseResult, IPEndPoint address, CancellationToken stop)
    {
        // Only three servers embed an Ordo member, because more members would slow down every write. A quorum of two
        // can bootstrap the cluster, so the system also starts with a single front end.
        IPEndPoint[] members =
        [
            GetDatabaseAddress(parseResult),
            GetFrontEndAddress(parseResult, 0),
            GetFrontEndAddress(parseResult, 1),
        ];
        var memberId = Array.IndexOf(members, address) + 1;
        return memberId == 0 && parseResult.GetValue(ClusterOptions.ExternalClusterOption) is null
            ? Task.FromResult(
                BackingCluster.ForEndpoints(
                    [.. members.Select(member => $"{member.Address}:{member.Port + ClusterApiPortOffset}")],
                    ClusterOptions.RequestTimeout
                )
            )
            : ClusterOptions.ConnectOrStartEmbeddedAsync(
                parseResult,
                stop,
                member =>
                {
                    (member.MemberId, member.ClusterName) = (memberId, "olympics");
                    foreach (var (index, endpoint) in members.Index())
                    {
                        member.Members.Add(
                            new ClusterFileMember(
                                index + 1,
                                $"{endpoint.Address}",
                                endpoint.Port + ClusterApiPortOffset,
                                endpoint.Port + ClusterPeerPortOffset,
                                $"server-{index + 1}"
                            )
                        );
                    }
                },
                $"server-{memberId}"
            );
    }

    public static Option<IPAddress?> CreateHostOption(string name, string description, IPAddress? defaultValue) =>
        new(name)
        {
            Description = description,
            HelpName = "IP",
            CustomParser = result =>
                IPAddress.TryParse(result.Tokens[0].Value, out var host)
                && host is { AddressFamily: AddressFamily.InterNetwork }
                && !host.Equals(IPAddress.Any)
                    ? host
                    : ReportInvalidAddress(result, name),
            DefaultValueFactory = _ => defaultValue,
        };

    private static double? ParseDriftRate(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (
            double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var rho)
            && rho is >= MinDriftRate and <= MaxDriftRate
        )
        {
            return rho;
        }

        result.AddError($"--rho must be {MinDriftRate:0.######} to {MaxDriftRate}, not '{text}'");
        return null;
    }

    private static Option<bool> CreateBooleanOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "True|False",
            DefaultValueFactory = _ => true,
        };

    private static IPAddress? ReportInvalidAddress(ArgumentResult result, string name)
    {
        result.AddError(
            $"{name} must be an IPv4 address that the other servers can reach, such as 127.0.0.1, "
                + $"not '{result.Tokens[0].Value}'"
        );
        return null;
    }

    private static Option<int> CreatePortOrCountOption(string name, string description, int defaultValue) =>
        new(name)
        {
            Description = description,
            HelpName = "N",
            CustomParser = result =>
                (int)(
                    CliOptions.ParseInteger(
                        result,
                        name,
                        1,
                        name == "--n_servers" ? MaxFrontEnds : HostAndPort.MaxPort - ClusterApiPortOffset - MaxFrontEnds
                    ) ?? 0
                ),
            DefaultValueFactory = _ => defaultValue,
        };
}
