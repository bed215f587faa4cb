using System.Diagnostics;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Locks;

/// <summary>Counts the locks that live clients lose while the leader is killed again and again.</summary>
internal sealed class LeaseFailoverBench(LockCluster cluster, TimeSpan ttl, int kills)
{
    public static CliCommand CreateCommand()
    {
        var kills = CliOptions.IntegerOption("--kills", "How often the leader is killed. Default 100.", 1, 10_000);
        var clients = CliOptions.IntegerOption("--clients", "The clients, each with one lock. Default 16.", 1, 1000);
        var ttl = CliOptions.SecondsOption("--ttl", "The TTL of the leases. Default 5.", 1, 60);
        var command = new CliCommand(
            "lease-failover",
            "Kills and restarts the leader repeatedly, and counts the locks that live clients lose.",
            $"{BenchmarkCommands.CommandLinePrefix} lease-failover --kills 100"
        )
        {
            kills,
            clients,
            ttl,
        };
        return LockCluster.AddOptionsAndAction(command, (parsed, cluster, stop) =>
        {
            var bench = new LeaseFailoverBench(
                cluster,
                parsed.GetValue(ttl) ?? TimeSpan.FromSeconds(5),
                (int)(parsed.GetValue(kills) ?? 100)
            );
            return bench.RunAsync((int)(parsed.GetValue(clients) ?? 16), stop);
        });
    }

    private async Task RunAsync(int clientCount, CancellationToken stop)
    {
        var clients = Enumerable.Range(0, clientCount).Select(_ => cluster.CreateClient()).ToList();
        try
        {
            var locks = new List<(ILock Handle, IHeldLock Held)>();
            foreach (var client in clients)
            {
                var handle = client.GetLock($"bench-{locks.Count}", new LockOptions { Ttl = ttl });
                locks.Add((handle, await handle.AcquireAsync(stop)));
                await Task.Delay(ttl / 4 / clientCount, stop); // Spread the clients over one keep-alive interval.
            }

            var elapsed = await KillLeadersAsync(stop);

            // Each new leader restarts all TTLs. Give the last one the time to expire a lease that is not renewed.
            await Task.Delay(ttl * 1.5, stop);
            var lostCount = 0;
            foreach (var (handle, held) in locks)
            {
                var holders = (await handle.GetAsync(cancellationToken: stop)).Holders;
                lostCount += held.IsHeld && holders.Any(holder => holder.Token == held.Token) ? 0 : 1;
            }

            Console.Out.WriteLine(
                $"{lostCount} of {clientCount} locks with a TTL of {ttl.TotalSeconds} s were lost in {kills} kills, "
                    + $"which took {elapsed.TotalSeconds:F0} s."
            );
            if (lostCount > 0)
            {
                throw new CommandException("A live client lost its lock.");
            }
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }

    private async Task<TimeSpan> KillLeadersAsync(CancellationToken stop)
    {
        using var progress = new ProgressLine();
        var startedAt = Stopwatch.GetTimestamp();
        for (var kill = 1; kill <= kills; kill++)
        {
            progress.Show($"kill {kill} of {kills}");
            var index = await cluster.FindLeaderIndexAsync(stop);
            var member = cluster.Processes.Members[index];
            await cluster.Processes.KillMemberAsync(member);
            cluster.Processes.StartMember(member);
            await cluster.Processes.WaitUntilMemberReadyAsync(member, stop);
        }

        return Stopwatch.GetElapsedTime(startedAt);
    }
}
