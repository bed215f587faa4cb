using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.Cli.Serve;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Server;
using Ordo.Server.Metrics;
using Ordo.Server.Options;
using Ordo.Storage.RocksDb;

namespace Ordo.Cli.Local;

/// <summary><c>ordo up</c>: runs a whole cluster on this machine until it receives a signal.</summary>
internal static class UpCommand
{
    private const int MaxMembers = 9; // Each member gets ten ports, so nine members fit within 100 ports.

    public static CliCommand Create()
    {
        var members = CreateMembersOption();
        var data = new Option<string>("--data")
        {
            Description =
                "The directory for the data of all members. If it contains a cluster, that cluster is restarted.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "./ordo-data",
        };
        var basePort = CreateBasePortOption();
        var backend = new Option<string?>("--backend")
        {
            Description = "The log backend of a new cluster: raft (the default) or etcd.",
            HelpName = "BACKEND",
        };
        var etcd = new Option<string?>("--etcd")
        {
            Description = "The etcd servers in which a new Ordo cluster stores its log. Requires --backend etcd.",
            HelpName = "HOST:PORT,...",
        };
        var etcdPrefix = new Option<string?>("--etcd-prefix")
        {
            Description =
                "The prefix of all keys that a new Ordo cluster stores in etcd. Ordo clusters that share one etcd "
                + "need different prefixes. Default: ordo/.",
            HelpName = "PREFIX",
        };
        backend.AcceptOnlyFromAmong("raft", "etcd");
        var superUser = ZooKeeperSuperUserOption.Create();
        var insecure = InsecureOption.Create();
        var processes = new Option<bool>("--processes") { Description = "Run each member in a process of its own." };
        var restart = new Option<bool>("--restart") { Description = "Restart a member automatically if it exits." };
        var command = new CliCommand(
            "up",
            "Runs a whole cluster on this machine.",
            "ordo up",
            "ordo up --members 5 --data /tmp/five --base-port 8400",
            "ordo up --processes --restart",
            "ordo up --backend etcd --etcd 127.0.0.1:2379"
        )
        {
            members,
            data,
            basePort,
            backend,
            etcd,
            etcdPrefix,
            superUser,
            insecure,
            processes,
            restart,
        };
        command.SetAction(async parsed =>
        {
            if ((parsed.GetValue(backend) == "etcd") != (parsed.GetValue(etcd) is not null))
            {
                throw CommandException.Usage("--backend etcd and --etcd HOST:PORT must be used together.");
            }

            var etcdServers = EtcdServersOption.Parse(parsed.GetValue(etcd));
            ValidateEtcdPrefix(parsed.GetValue(etcdPrefix), hasEtcd: etcdServers is not null);
            if (parsed.GetValue(superUser) is { } credentials)
            {
                // Members read the environment, whether they run in this process or in a child. Unlike a child's
                // command line, the environment is hidden from other users.
                Environment.SetEnvironmentVariable(ZooKeeperSuperUserOption.VariableName, credentials);
            }

            InsecureOption.ApplyToEnvironment(parsed, insecure);
            RequireRocksDb();
            await PreviousRun.WaitForExitAsync(parsed.GetRequiredValue(data), PreviousRun.ExitTimeout);
            using var folder = LocalClusterDirectory.OpenOrCreate(
                parsed.GetRequiredValue(data),
                (int?)parsed.GetValue(members),
                (int?)parsed.GetValue(basePort),
                parsed.GetValue(etcd),
                parsed.GetValue(etcdPrefix)
            );
            var directory = Path.GetDirectoryName(folder.ConfigPath)!;
            IClusterEventReporter reporter = parsed.WantsJson
                ? new JsonClusterEventReporter(directory)
                : new TextClusterEventReporter(directory);
            await RunAsync(
                folder,
                new BestEffortClusterEventReporter(reporter),
                parsed.GetValue(processes),
                parsed.GetValue(restart)
            );
        });
        return command;
    }

    public static Option<long?> CreateMembersOption() =>
        CliOptions.IntegerOption("--members", "The number of members in a new cluster. Default: 3.", 1, MaxMembers);

    public static Option<long?> CreateBasePortOption() =>
        CliOptions.IntegerOption(
            "--base-port",
            "The number from which the members' ports are calculated. The ports of member N start at this number + "
                + "10 * N. Default: 7400, so member 1 listens on port 7410.",
            1,
            65_000
        );

    private static void RequireRocksDb()
    {
        try
        {
            _ = RocksDbOptions.Load();
        }
        catch (MemberInvariantException failure)
        {
            throw new CommandException(failure.Message);
        }
    }

    private static void ValidateEtcdPrefix(string? prefix, bool hasEtcd)
    {
        if (prefix is null)
        {
            return;
        }

        if (!hasEtcd)
        {
            throw CommandException.Usage("--etcd-prefix requires --backend etcd and --etcd HOST:PORT.");
        }

        var setting = Settings.Get(SettingKeys.EtcdPrefix);
        if (prefix.Length == 0 || !setting.Accepts(prefix))
        {
            throw CommandException.Usage($"--etcd-prefix is '{prefix}'; allowed: {setting.AllowedValues}.");
        }
    }

    private static async Task RunAsync(
        LocalClusterDirectory folder,
        IClusterEventReporter reporter,
        bool processes,
        bool restart
    )
    {
        using var stop = new ShutdownSignals(() =>
            StandardError.WriteLine($"stopping; the data stays in {Path.GetDirectoryName(folder.ConfigPath)}")
        );
        var options = folder.LoadMemberOptions(folder.ClusterFile.Members[0]);
        var commandLine = new MemberCommandLine(folder.ConfigPath, options.DiskBytes, folder.NeedsInitialization);
        using var loggers = ServerLogging.CreateLoggerFactory(options.LogLevel, options.LogFormat, TimeProvider.System);
        await using var traces = processes ? null : TraceExporter.Start(options);
        Func<ClusterFileMember, Task<IRunningMember>> start = processes
            ? member => Task.FromResult<IRunningMember>(new MemberProcess(commandLine, member))
            : member => InProcessMember.StartAsync(folder.LoadMemberOptions(member), loggers);
        var monitor = new ClusterStartupMonitor(
            folder.ClusterFile.Members,
            MemberReadiness.WaitUntilReadyAsync,
            reporter,
            TimeProvider.System
        );
        var cluster = new LocalCluster(folder.ClusterFile.Members, start, commandLine, reporter, monitor, restart);
        await LocalClusterInitializer.RunAsync(folder, cluster.RunAsync, stop.ShutdownToken);
    }
}
