using System.Diagnostics;
using System.Net.Sockets;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Counts the ZooKeeper sessions that live clients lose while Ordo's leader is killed repeatedly.</summary>
internal sealed class SessionFailoverBench(OrdoEnsemble ordo, TimeSpan timeout, int kills)
{
    /// <summary>ZooKeeper's Java client waits for a random time up to this limit before it reconnects.</summary>
    private static readonly TimeSpan MaxReconnectDelay = TimeSpan.FromSeconds(1);

    private int _reconnectCount;

    public static CliCommand CreateCommand()
    {
        var kills = CliOptions.IntegerOption("--kills", "How often the leader is killed. Default 100.", 1, 10_000);
        var sessions = CliOptions.IntegerOption("--sessions", "The number of sessions. Default 15.", 1, 1000);
        var timeout = CliOptions.SecondsOption("--session-timeout", "The timeout of the sessions. Default 5.", 4, 40);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "zookeeper-failover",
            "Kills and restarts Ordo's leader repeatedly, and counts the ZooKeeper sessions that live clients lose.",
            $"{BenchmarkCommands.CommandLinePrefix} zookeeper-failover --kills 100"
        )
        {
            kills,
            sessions,
            timeout,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                await using var ordo = await OrdoEnsemble.StartAsync(directory.Path, stop);
                var bench = new SessionFailoverBench(
                    ordo,
                    parsed.GetValue(timeout) ?? TimeSpan.FromSeconds(5),
                    (int)(parsed.GetValue(kills) ?? 100)
                );
                await bench.RunAsync((int)(parsed.GetValue(sessions) ?? 15), stop);
            })
        );
        return command;
    }

    private async Task RunAsync(int sessionCount, CancellationToken stop)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var clients = new List<Task>();
        try
        {
            for (var index = 0; index < sessionCount; index++)
            {
                clients.Add(StayConnectedAsync(await OpenSessionAsync(index, stop), index, done.Token));
                await Task.Delay(timeout / 3 / sessionCount, stop); // Spread the clients over one ping interval.
            }

            var elapsed = await KillLeadersAsync(stop);

            // Each new leader restarts all timeouts. Give the last one the time to expire a session.
            await Task.Delay(timeout * 1.5, stop);
            var lostCount = await CountLostSessionsAsync(clients, stop);
            Console.Out.WriteLine(
                $"{lostCount} of {sessionCount} sessions with a timeout of {timeout.TotalSeconds} s were lost in "
                    + $"{kills} kills, which took {elapsed.TotalSeconds:F0} s and caused {_reconnectCount} reconnects."
            );
            if (lostCount > 0)
            {
                throw new CommandException("A live client lost its session.");
            }
        }
        finally
        {
            await done.CancelAsync();
            await Task.WhenAll(clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ZkConnection> OpenSessionAsync(int index, CancellationToken stop)
    {
        var request = new ConnectRequest { TimeoutMs = (int)timeout.TotalMilliseconds };
        var connection = await ZkConnection.ConnectAsync(GetPort(index), request, cancellationToken: stop);
        (await connection.SendAsync(ZkRequest.Create(GetPath(index), mode: CreateMode.Ephemeral))).EnsureSuccess();
        return connection;
    }

    /// <summary>Resumes a session at the next member whenever its connection closes. Returns if it expired.</summary>
    private async Task StayConnectedAsync(ZkConnection connection, int member, CancellationToken stop)
    {
        try
        {
            while (connection.Session.SessionId != 0)
            {
                await connection.Closed.WaitAsync(stop);
                await Task.Delay(MaxReconnectDelay * Random.Shared.NextDouble(), stop);
                if (await TryResumeAsync(GetPort(++member), connection.ResumeRequest) is { } resumed)
                {
                    await connection.DisposeAsync();
                    connection = resumed;
                    Interlocked.Increment(ref _reconnectCount);
                }
            }
        }
        finally
        {
            await connection.DisposeAsync();
        }
    }

    private async Task<ZkConnection?> TryResumeAsync(int port, ConnectRequest request)
    {
        using var attempt = new CancellationTokenSource(timeout / Ensemble.MemberCount);
        try
        {
            return await ZkConnection.ConnectAsync(port, request, cancellationToken: attempt.Token);
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<TimeSpan> KillLeadersAsync(CancellationToken stop)
    {
        using var progress = new ProgressLine();
        var startedAt = Stopwatch.GetTimestamp();
        for (var kill = 1; kill <= kills; kill++)
        {
            progress.Show($"kill {kill} of {kills}");
            var leader = ordo.Cluster.Members[await ordo.FindLeaderIndexAsync(stop)];
            await ordo.Cluster.KillMemberAsync(leader);
            ordo.Cluster.StartMember(leader);
            await ordo.Cluster.WaitUntilMemberReadyAsync(leader, stop);
        }

        return Stopwatch.GetElapsedTime(startedAt);
    }

    /// <summary>Counts the sessions that were reported as expired, or whose ephemeral node is missing.</summary>
    private async Task<int> CountLostSessionsAsync(List<Task> clients, CancellationToken stop)
    {
        await using var observer = await SessionGroup.OpenAsync(ordo.Ports, 1, stop);
        await observer.SendAsync(ZkRequest.Sync(), stop);
        var children = await observer.SendAsync(ZkRequest.GetChildren("/"), stop);
        var paths = children.Names.Select(name => $"/{name}").ToHashSet();
        return clients.Index().Count(client => client.Item.IsCompleted || !paths.Contains(GetPath(client.Index)));
    }

    private int GetPort(int member) => ordo.Ports[member % Ensemble.MemberCount];

    private static string GetPath(int session) => $"/session-{session}";
}
