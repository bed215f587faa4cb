using System.CommandLine;
using Ordo.Cli.Bench;
using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Locks;

/// <summary>The three members on which a benchmark of locks or leases runs.</summary>
/// <param name="Directory">A temporary directory on the members' disk.</param>
internal sealed record LockCluster(TemporaryCluster Processes, string Directory, bool UsesEtcdBackend)
{
    public const int MemberCount = 3;

    public IReadOnlyList<BenchMember> Members => BenchMember.FromCluster(Processes);

    /// <summary>Adds the cluster's options to a command, and an action that runs on a new cluster.</summary>
    public static CliCommand AddOptionsAndAction(
        CliCommand command,
        Func<ParseResult, LockCluster, CancellationToken, Task> run
    )
    {
        var etcdBackend = new Option<bool>("--etcd-backend") { Description = "Store the log in three etcd servers." };
        var data = BenchCommand.CreateDataDirectoryOption();
        command.Add(etcdBackend);
        command.Add(data);
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                var useEtcd = parsed.GetValue(etcdBackend);
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                HeapProbe.EnableInChildProcesses(directory.Path);
                await using var etcd = useEtcd ? EtcdTestCluster.StartForBenchmark(directory.Path, MemberCount) : null;
                await using var processes = await TemporaryCluster.StartAsync(
                    Path.Combine(directory.Path, "ordo"),
                    MemberCount,
                    stop,
                    etcd?.CommaSeparatedClientEndpoints
                );
                await run(parsed, new LockCluster(processes, directory.Path, useEtcd), stop);
            })
        );
        return command;
    }

    /// <summary>Creates a client that knows all members.</summary>
    public OrdoClient CreateClient() =>
        ClientFactory.CreateWithSessions(new([.. Members.Select(member => member.ApiAddress)]));

    /// <summary>Returns the index of the leader, or null for the etcd backend, where no member leads.</summary>
    public async Task<int?> FindLeaderIndexAsync(CancellationToken stop)
    {
        await using var workload = new OrdoWorkload(Members, idsPerRequest: 1);
        return UsesEtcdBackend ? null : await workload.FindLeaderIndexAsync(stop);
    }
}
