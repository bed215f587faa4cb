using Ordo.EndToEnd.Tests.Clusters;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>Disks lose a byte, and nobody has to do anything.</summary>
public sealed class RepairTests
{
    private const string FirstSegmentName = "wal-0000000000000001.log";
    private const int OffsetInFirstRecord = 100;

    [Fact]
    public async Task Member_with_a_corrupt_log_recovers_automatically_under_load()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var history = await RunLoadDuringAsync(cluster, async () =>
        {
            var corruptMember = await cluster.WaitForLeaderAsync();
            await cluster.KillMemberAsync(corruptMember);
            FlipBit(Path.Combine(cluster.GetDataDirectory(corruptMember), FirstSegmentName));
            cluster.StartMember(corruptMember);
            await Eventually.TrueAsync("the directory is set aside", () =>
                Directory.GetDirectories(cluster.GetDataDirectory(corruptMember), "quarantine-*").Length == 1
            );
            await cluster.WaitUntilVoterAsync(corruptMember);
            await cluster.WaitUntilReadyAsync(corruptMember);

            await cluster.KillMemberAsync(await cluster.WaitForLeaderAsync()); // Its vote is needed from now on.
        });
        history.AssertGapFree();
        history.AssertRealTimeOrder();
    }

    [Fact]
    public async Task Corruption_in_a_running_member_is_repaired_without_quarantine()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var corruptMember = await cluster.WaitForLeaderAsync();
        var log = Path.Combine(cluster.GetDataDirectory(corruptMember), FirstSegmentName);
        var history = await RunLoadDuringAsync(cluster, async () =>
        {
            FlipBit(log);
            await Eventually.TrueAsync("the damage is told", () =>
                cluster
                    .GetErrorLines(corruptMember)
                    .Any(line =>
                        line.Contains($"'{FirstSegmentName}' is damaged at offset 64", StringComparison.Ordinal)
                    )
            );
            await Eventually.TrueAsync("the log goes on without it", () => !File.Exists(log));
            await cluster.KillMemberAsync(corruptMember);
            cluster.StartMember(corruptMember);
            await cluster.WaitUntilReadyAsync(corruptMember);
        });
        history.AssertGapFree();
        Assert.Empty(Directory.GetDirectories(cluster.GetDataDirectory(corruptMember)));
    }

    private static void FlipBit(string path)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = OffsetInFirstRecord;
        var flipped = file.ReadByte() ^ 0x04;
        file.Position = OffsetInFirstRecord;
        file.WriteByte((byte)flipped);
    }

    /// <summary>Four callers take ids from before something happens until after it.</summary>
    private static async Task<CallHistory> RunLoadDuringAsync(OrdoServeCluster cluster, Func<Task> action)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var callers = Enumerable
            .Range(0, 4)
            .Select(number => HttpLoadCallerFactory.Create(number, cluster.MemberClients, "invoices"))
            .ToList();
        var callerTasks = callers.Select(caller => Task.Run(() => caller.RunAsync(stop.Token))).ToList();
        try
        {
            await Eventually.TrueAsync("all have ids", () => callers.All(caller => caller.CompletedCallCount > 10));
            await action();
            var before = callers.Select(caller => caller.CompletedCallCount).ToList();
            await Eventually.TrueAsync("all go on", () =>
                callers.Zip(before).All(caller => caller.First.CompletedCallCount > caller.Second + 1)
            );
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(callerTasks);
        return new CallHistory([.. callers.SelectMany(caller => caller.CompletedCalls)]);
    }
}
