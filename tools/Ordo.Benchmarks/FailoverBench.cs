using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Ordo.TestKit;

namespace Ordo.Benchmarks;

/// <summary>Measures the longest wait for an ID after the leader is killed or frozen.</summary>
/// <remarks>
/// A client that lists all members uses the leader, so it must detect the failure itself. A client that lists only a
/// follower waits only for the cluster. The connections of a frozen leader stay open, as when its machine fails.
/// </remarks>
internal sealed class FailoverBench(TemporaryCluster cluster)
{
    private static readonly TimeSpan LoadDuration = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(2);

    private readonly List<(string Fault, string Endpoints, double Milliseconds)> _waits = [];

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "How often each fault occurs. Default 20.", 1, 1000);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "failover",
            "Kills (SIGKILL) and freezes (SIGSTOP) the leader in turn, and measures how long callers wait for an ID.",
            $"{BenchmarkCommands.CommandLinePrefix} failover --rounds 5"
        )
        {
            rounds,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                await using var cluster = await TemporaryCluster.StartAsync(
                    directory.Path,
                    members: 3,
                    stop,
                    executable: BenchmarkCommands.OrdoExecutable
                );
                await new FailoverBench(cluster).RunAsync((int)(parsed.GetValue(rounds) ?? 20), stop);
            })
        );
        return command;
    }

    private static OrdoClient CreateClient(IEnumerable<ClusterFileMember> members) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [.. members.Select(member => $"{member.UrlHost}:{member.ApiPort}")],
                Timeout = Eventually.DefaultTimeout,
            }
        );

    /// <summary>Requests IDs one at a time, and returns the longest latency in milliseconds.</summary>
    private static async Task<double> RequestIdsAsync(OrdoClient client, CancellationToken stop)
    {
        var sequence = client.GetSequence("failover");
        var startedAt = Stopwatch.GetTimestamp();
        var longest = 0.0;
        while (Stopwatch.GetElapsedTime(startedAt) < LoadDuration)
        {
            var requestedAt = Stopwatch.GetTimestamp();
            await sequence.NextAsync(stop);
            longest = Math.Max(longest, Stopwatch.GetElapsedTime(requestedAt).TotalMilliseconds);
            await Task.Delay(RequestInterval, stop);
        }

        return longest;
    }

    private async Task RunAsync(int rounds, CancellationToken stop)
    {
        using (var progress = new ProgressLine())
        {
            for (var round = 1; round <= rounds; round++)
            {
                progress.Show($"round {round} of {rounds}");
                await MeasureAsync("killed", UnixProcess.Kill, stop);
                await MeasureAsync("frozen", UnixProcess.Suspend, stop);
            }
        }

        ReportHeader.Write([$"ordo {await ReportHeader.GetOrdoVersionAsync(BenchmarkCommands.OrdoExecutable)}"]);
        var table = new TextTable("leader", "client's endpoints", "median ms", "shortest ms", "longest ms");
        foreach (var waits in _waits.GroupBy(wait => (wait.Fault, wait.Endpoints), wait => wait.Milliseconds))
        {
            table.AddRow(
                waits.Key.Fault,
                waits.Key.Endpoints,
                $"{BenchmarkComparison.Median(waits):N0}",
                $"{waits.Min():N0}",
                $"{waits.Max():N0}"
            );
        }

        table.WriteToConsole();
    }

    private async Task MeasureAsync(string fault, Action<int> injectFault, CancellationToken stop)
    {
        await using var leaderClient = CreateClient(cluster.Members);
        var leader = await MoveToLeaderAsync(leaderClient, stop);
        await using var followerClient = CreateClient([cluster.Members.First(member => member != leader)]);
        await Task.WhenAll(RequestIdsAsync(leaderClient, stop), RequestIdsAsync(followerClient, stop));
        if ((await leaderClient.GetClusterAsync(stop)).Leader != leader.Id)
        {
            throw new CommandException("The leader changed without a fault. Stop other work on the machine.");
        }

        injectFault(cluster.GetProcessId(leader));
        var waits = await Task.WhenAll(RequestIdsAsync(leaderClient, stop), RequestIdsAsync(followerClient, stop));
        _waits.Add((fault, "all members", waits[0]));
        _waits.Add((fault, "one follower", waits[1]));

        await cluster.KillMemberAsync(leader);
        cluster.StartMember(leader);
        await cluster.WaitUntilMemberReadyAsync(leader, stop);
    }

    /// <summary>Keeps a client busy until it has moved to the leader, and returns that member.</summary>
    private async Task<ClusterFileMember> MoveToLeaderAsync(OrdoClient client, CancellationToken stop)
    {
        ClusterInfo status;
        do
        {
            await RequestIdsAsync(client, stop);
            status = await client.GetClusterAsync(stop);
        } while (status.Responder != status.Leader);

        return cluster.Members.Single(member => member.Id == status.Leader);
    }
}
