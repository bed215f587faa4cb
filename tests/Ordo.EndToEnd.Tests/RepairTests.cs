using Ordo.EndToEnd.Tests.Clusters;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>Disks lose a byte, and nobody has to do anything.</summary>
public sealed class RepairTests
{
    private const string Log = "wal-0000000000000001.log";
    private const int InFirstRecord = 100;

    [Fact]
    public async Task A_member_that_finds_its_log_damaged_comes_back_by_itself_while_callers_go_on()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        var history = await CallWhileAsync(cluster, async () =>
        {
            var damaged = await cluster.LeaderAsync();
            await cluster.KillAsync(damaged);
            LoseByte(Path.Combine(cluster.DataOf(damaged), Log));
            cluster.StartMember(damaged);
            await Until.TrueAsync("the directory is set aside", () =>
                Directory.GetDirectories(cluster.DataOf(damaged), "set-aside-*").Length == 1
            );
            await cluster.VotesAsync(damaged);
            await cluster.ReadyAsync(damaged);

            await cluster.KillAsync(await cluster.LeaderAsync()); // Its vote is needed from now on.
        });
        history.IsGapFree();
        history.IsInRealTimeOrder();
    }

    [Fact]
    public async Task What_a_member_loses_while_it_runs_is_written_anew()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        var damaged = await cluster.LeaderAsync();
        var log = Path.Combine(cluster.DataOf(damaged), Log);
        var history = await CallWhileAsync(cluster, async () =>
        {
            LoseByte(log);
            await Until.TrueAsync("the damage is told", () =>
                cluster
                    .ErrorsOf(damaged)
                    .Any(line => line.Contains($"'{Log}' is damaged at offset 64", StringComparison.Ordinal))
            );
            await Until.TrueAsync("the log goes on without it", () => !File.Exists(log));
            await cluster.KillAsync(damaged);
            cluster.StartMember(damaged);
            await cluster.ReadyAsync(damaged);
        });
        history.IsGapFree();
        Assert.Empty(Directory.GetDirectories(cluster.DataOf(damaged)));
    }

    private static void LoseByte(string path)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = InFirstRecord;
        var lost = file.ReadByte() ^ 0x04;
        file.Position = InFirstRecord;
        file.WriteByte((byte)lost);
    }

    /// <summary>Four callers take ids from before something happens until after it.</summary>
    private static async Task<History> CallWhileAsync(ServedCluster cluster, Func<Task> happens)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var callers = Enumerable
            .Range(0, 4)
            .Select(number => RestCaller.Create(number, cluster.Members, "invoices"))
            .ToList();
        var running = callers.Select(caller => Task.Run(() => caller.RunAsync(stop.Token))).ToList();
        try
        {
            await Until.TrueAsync("all have ids", () => callers.All(caller => caller.Count > 10));
            await happens();
            var before = callers.Select(caller => caller.Count).ToList();
            await Until.TrueAsync("all go on", () =>
                callers.Zip(before).All(caller => caller.First.Count > caller.Second + 1)
            );
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(running);
        return new History([.. callers.SelectMany(caller => caller.Calls)]);
    }
}
