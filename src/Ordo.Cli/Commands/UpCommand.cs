using System.CommandLine;
using Microsoft.Extensions.Logging;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Metrics;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo up</c>: a whole cluster on this machine, until it is asked to stop.</summary>
internal static class UpCommand
{
    private const int MaxMembers = 9; // Their ports are ten apart, and a local cluster of more shows nothing new.

    public static CliCommand Create()
    {
        var members = CliOptions.IntegerOption(
            "--members",
            "How many members a new cluster gets; 3 when it is not given.",
            1,
            MaxMembers
        );
        var voters = CliOptions.IntegerOption(
            "--voters",
            "How many of them vote; the others are learners, which have everything and slow nobody down.",
            1,
            MaxMembers
        );
        var data = new Option<string>("--data")
        {
            Description = "Where the data is; what is there goes on where it was.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "./ordo-data",
        };
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            "Member i listens from this port + 10·i on; 7400 when it is not given.",
            1,
            65_000
        );
        var backend = new Option<string?>("--backend")
        {
            Description = "The log backend of a new cluster: raft (the default) or etcd.",
            HelpName = "BACKEND",
        };
        var etcd = new Option<string?>("--etcd")
        {
            Description = "The etcd that orders in a new cluster.",
            HelpName = "HOST:PORT,...",
        };
        var etcdPrefix = new Option<string?>("--etcd-prefix")
        {
            Description = "The key prefix of a new cluster in etcd; ordo/ by default. Each cluster needs its own.",
            HelpName = "PREFIX",
        };
        backend.AcceptOnlyFromAmong("raft", "etcd");
        var processes = new Option<bool>("--processes") { Description = "Run each member in a process of its own." };
        var restart = new Option<bool>("--restart") { Description = "Start a member again when it ends by itself." };
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "up",
            "Runs a whole cluster on this machine.",
            "ordo up",
            "ordo up --members 5 --data /tmp/five --base-port 8400",
            "ordo up --processes --restart",
            "ordo up --members 5 --voters 3",
            "ordo up --backend etcd --etcd 127.0.0.1:2379"
        )
        {
            members,
            voters,
            data,
            basePort,
            backend,
            etcd,
            etcdPrefix,
            processes,
            restart,
            json,
        };
        command.SetAction(async parsed =>
        {
            if ((parsed.GetValue(backend) == "etcd") != (parsed.GetValue(etcd) is not null))
            {
                throw new CommandException(
                    "--backend etcd and --etcd HOST:PORT belong together.",
                    CommandException.UsageExitCode
                );
            }

            if (
                parsed.GetValue(etcd) is { } servers
                && !(servers.Trim(',', ' ').Length > 0 && Settings.Get(SettingKeys.EtcdServers).Accepts(servers))
            )
            {
                throw new CommandException(
                    $"--etcd is '{servers}'; allowed: {Settings.Get(SettingKeys.EtcdServers).AllowedValues}.",
                    CommandException.UsageExitCode
                );
            }

            ValidateEtcdPrefix(parsed.GetValue(etcdPrefix), hasEtcd: parsed.GetValue(etcd) is not null);
            using var folder = LocalClusterDirectory.OpenOrCreate(
                parsed.GetRequiredValue(data),
                (int?)parsed.GetValue(members),
                (int?)parsed.GetValue(basePort),
                (int?)parsed.GetValue(voters),
                parsed.GetValue(etcd),
                parsed.GetValue(etcdPrefix)
            );
            var directory = Path.GetDirectoryName(folder.ConfigPath)!;
            IClusterEventReporter reporter = parsed.GetValue(json)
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

    private static void ValidateEtcdPrefix(string? prefix, bool hasEtcd)
    {
        if (prefix is null)
        {
            return;
        }

        if (!hasEtcd)
        {
            throw new CommandException(
                "--etcd-prefix requires --backend etcd and --etcd HOST:PORT.",
                CommandException.UsageExitCode
            );
        }

        var setting = Settings.Get(SettingKeys.EtcdPrefix);
        if (prefix.Length == 0 || !setting.Accepts(prefix))
        {
            throw new CommandException(
                $"--etcd-prefix is '{prefix}'; allowed: {setting.AllowedValues}.",
                CommandException.UsageExitCode
            );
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
        var commandLine = folder.CreateMemberCommandLine();
        using var loggers = ServerLogging.CreateLoggerFactory(LogLevel.Warning);
        await using var traces = processes
            ? null
            : TraceExporter.Start(LoadMemberOptions(folder, folder.ClusterFile.Members[0]));
        Func<ClusterFileMember, Task<IRunningMember>> start = processes
            ? member => Task.FromResult<IRunningMember>(MemberProcess.Start(commandLine, member))
            : member => InProcessMember.StartAsync(LoadMemberOptions(folder, member), loggers);
        var monitor = new ClusterStartupMonitor(
            folder.ClusterFile.Members,
            MemberReadiness.WaitUntilReadyAsync,
            reporter
        );
        await new LocalCluster(folder.ClusterFile.Members, start, commandLine, reporter, monitor, restart).RunAsync(
            stop.ShutdownToken
        );
    }

    private static OrdoMemberOptions LoadMemberOptions(LocalClusterDirectory folder, ClusterFileMember member)
    {
        try
        {
            var options = ServerConfiguration.Read(folder.ConfigPath, [new("member", $"{member.Id}")]).ToOptions();
            options.Bootstrap |= folder.ShouldBootstrapInEtcd;
            return options;
        }
        catch (ConfigurationException failure)
        {
            throw new CommandException(failure.Message);
        }
    }
}
