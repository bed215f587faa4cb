using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Ring;
using Ordo.Systems.Olympics.Servers;

namespace Ordo.Systems.Olympics.Commands;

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
    private readonly Option<bool> _replicatedOption = new("--replicated")
    {
        Description = "Keep the scores and the election lock in Ordo, so that any one server may fail.",
    };
    private readonly Option<string> _dataDirectoryOption = new("--data")
    {
        Description = "The data directory. Default ./ordo-data/olympics.",
        HelpName = "DIR",
        DefaultValueFactory = _ => Path.Combine("ordo-data", "olympics"),
    };
    private readonly Option<TimeSpan?> _rafflePeriodOption = CliOptions.SecondsOption(
        "--raffle_period",
        "How often the dispatcher draws a raffle winner. The default is every 5 seconds.",
        MinPeriodSeconds,
        MaxPeriodSeconds
    );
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

    private readonly Option<int> _frontEndCountOption = CreatePortOrCountOption(
        "--n_servers",
        $"The number of front ends, at most {MaxFrontEnds}.",
        2
    );
    private readonly Option<bool> _enableElectionsOption = CreateBooleanOption(
        "--is_leader_election",
        "Whether the servers hold periodic leader elections."
    );
    private readonly Option<bool> _enableClockSyncOption = CreateBooleanOption(
        "--is_clock_sync",
        "Whether the leader synchronizes the clocks."
    );
    private readonly Option<bool> _enableTotalOrderOption = CreateBooleanOption(
        "--is_total_order",
        "Whether the front ends agree on the order of all reads. Without that order, the raffle has no entries."
    );
    private readonly Option<bool> _enableRaffleOption = CreateBooleanOption(
        "--is_raffle",
        "Whether the dispatcher periodically draws a raffle winner from the client requests."
    );

    private IReadOnlyList<Option> AllOptions =>
        [
            _dispatcherHostOption,
            _dispatcherPortOption,
            _firstFrontEndPortOption,
            _databaseHostOption,
            _databasePortOption,
            _frontEndCountOption,
            _enableElectionsOption,
            _enableClockSyncOption,
            _enableTotalOrderOption,
            _enableRaffleOption,
            _electionPeriodOption,
            _maxClockSkewOption,
            _driftRateOption,
            _rafflePeriodOption,
            _replicatedOption,
            _dataDirectoryOption,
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
        Environment.GetEnvironmentVariable("OLYMPICS_AUTH_ID") is not { Length: > 0 } secret
            ? "3f7ec58a7fb3617730d1d458de624044"
        : secret.Contains('/', StringComparison.Ordinal)
            ? throw new CommandException("OLYMPICS_AUTH_ID must not contain '/', because it is sent in URL paths.")
        : secret;

    /// <exception cref="CommandException">The options conflict with each other or with the data directory.</exception>
    public ServerSettings GetSettings(ParseResult parseResult)
    {
        var settings = new ServerSettings
        {
            DispatcherAddress = new(
                parseResult.GetRequiredValue(_dispatcherHostOption)!,
                parseResult.GetValue(_dispatcherPortOption)
            ),
            DatabaseAddress = new(
                parseResult.GetRequiredValue(_databaseHostOption)!,
                parseResult.GetValue(_databasePortOption)
            ),
            FirstFrontEndPort = parseResult.GetValue(_firstFrontEndPortOption),
            FrontEndCount = parseResult.GetValue(_frontEndCountOption),
            HoldsElections = parseResult.GetValue(_enableElectionsOption),
            SynchronizesClocks = parseResult.GetValue(_enableClockSyncOption),
            OrdersRequests = parseResult.GetValue(_enableTotalOrderOption),
            HoldsRaffle = parseResult.GetValue(_enableRaffleOption),
            RafflePeriod = parseResult.GetValue(_rafflePeriodOption) ?? TimeSpan.FromSeconds(5),
            Ring = GetElectionAndClockSettings(parseResult),
            IsReplicated = parseResult.GetValue(_replicatedOption),
            DataDirectory = parseResult.GetRequiredValue(_dataDirectoryOption),
            Secret = ScoreUpdateSecret,
        };
        Validate(settings);
        return settings;
    }

    private ElectionAndClockSettings GetElectionAndClockSettings(ParseResult parseResult)
    {
        var defaults = new ElectionAndClockSettings();
        return new ElectionAndClockSettings
        {
            ElectionPeriod = parseResult.GetValue(_electionPeriodOption) ?? defaults.ElectionPeriod,
            MaxClockSkew = parseResult.GetValue(_maxClockSkewOption) ?? defaults.MaxClockSkew,
            MaxDriftRate = parseResult.GetValue(_driftRateOption) ?? defaults.MaxDriftRate,
        };
    }

    private static void Validate(ServerSettings settings)
    {
        var period = settings.Ring.ClockSyncPeriod.TotalSeconds;
        if (period is < MinPeriodSeconds or > MaxPeriodSeconds)
        {
            throw new CommandException(
                $"With these options, clocks would be synchronized every {period} seconds, which is outside "
                    + "the allowed range. The interval is delta / (2 * rho). Change --delta or --rho so that the "
                    + $"interval is between {MinPeriodSeconds} and {MaxPeriodSeconds} seconds.",
                CommandException.UsageExitCode
            );
        }

        if (settings.IsReplicated && settings.FrontEndCount < BackingCluster.MemberFrontEndCount)
        {
            throw new CommandException(
                "With --replicated, front ends 0 and 1 each host a cluster member. "
                    + $"Set --n_servers to at least {BackingCluster.MemberFrontEndCount}.",
                CommandException.UsageExitCode
            );
        }

        // The modes do not share scores, so a server in the wrong mode would silently start from zero.
        if (Directory.Exists(settings.IsReplicated ? settings.ScoreFilesPath : settings.ClusterPath))
        {
            var mode = settings.IsReplicated ? "without --replicated" : "with --replicated";
            throw new CommandException(
                $"The scores in {settings.DataDirectory} were written {mode}. Start the servers {mode}, "
                    + "or choose another directory with --data."
            );
        }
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

    /// <summary>The document writes its options with two dashes in its list, and with one in its example.</summary>
    private static string WithOneDash(string name) => name[1..];

    private static Option<bool> CreateBooleanOption(string name, string description) =>
        new(name, WithOneDash(name))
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
        new(name, WithOneDash(name))
        {
            Description = description,
            HelpName = "N",
            CustomParser = result =>
                (int)(
                    CliOptions.ParseInteger(
                        result,
                        name,
                        1,
                        name == "--n_servers"
                            ? MaxFrontEnds
                            : HostAndPort.MaxPort - BackingCluster.ApiPortOffset - MaxFrontEnds
                    ) ?? 0
                ),
            DefaultValueFactory = _ => defaultValue,
        };
}
