using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that a member repairs a corrupt log without operator action.</summary>
[Kind(TestKind.Exclusive)]
[Part(TestPart.Variants)]
public sealed class LogCorruptionRepairTests
{
    private const string FirstWalSegmentFileName = "wal-0000000000000001.log";
    private const int CorruptedByteFileOffset = 100;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Member_with_a_corrupt_log_recovers_automatically_under_load()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        await RunActionUnderLoadAsync(cluster, async () =>
        {
            var corruptMember = await cluster.WaitForLeaderIdAsync();
            await cluster.KillMemberAsync(corruptMember);
            FlipBitInFirstLogRecord(Path.Combine(cluster.GetDataDirectory(corruptMember), FirstWalSegmentFileName));
            cluster.StartMember(corruptMember);
            await Eventually.TrueAsync("the directory is quarantined", () =>
                Directory.GetDirectories(cluster.GetDataDirectory(corruptMember), "quarantine-*").Length == 1
            );
            await cluster.WaitUntilVoterAsync(corruptMember);
            await cluster.WaitUntilReadyAsync(corruptMember);

            // The quorum now depends on the repaired member.
            await cluster.KillMemberAsync(await cluster.WaitForLeaderIdAsync());
        });
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Corruption_in_a_running_member_is_repaired_without_quarantine()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var corruptMember = await cluster.WaitForLeaderIdAsync();
        var log = Path.Combine(cluster.GetDataDirectory(corruptMember), FirstWalSegmentFileName);
        await RunActionUnderLoadAsync(cluster, async () =>
        {
            FlipBitInFirstLogRecord(log);
            await Eventually.TrueAsync("the corruption is logged", () =>
                cluster
                    .GetMemberStderrLines(corruptMember)
                    .Any(line =>
                        line.Contains($"'{FirstWalSegmentFileName}' is damaged at offset 64", StringComparison.Ordinal)
                    )
            );
            await Eventually.TrueAsync("the corrupt segment is deleted", () => !File.Exists(log));
            await cluster.KillMemberAsync(corruptMember);
            cluster.StartMember(corruptMember);
            await cluster.WaitUntilReadyAsync(corruptMember);
        });
        Assert.Empty(Directory.GetDirectories(cluster.GetDataDirectory(corruptMember), "quarantine-*"));
    }

    private static void FlipBitInFirstLogRecord(string path)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = CorruptedByteFileOffset;
        var flipped = file.ReadByte() ^ 0x04;
        file.Position = CorruptedByteFileOffset;
        file.WriteByte((byte)flipped);
    }

    /// <summary>Runs an action while four callers request IDs, and checks the IDs.</summary>
    private static async Task RunActionUnderLoadAsync(OrdoServeCluster cluster, Func<Task> action)
    {
        using var load = new IdLoad(IdLoad.CreateHttpCallers(4, cluster.MemberClients, "invoices"));
        await load.WaitForCallsAsync(10);
        await action();
        await load.WaitForCallsAsync(1);
        await load.StopAndCheckAsync();
    }
}
