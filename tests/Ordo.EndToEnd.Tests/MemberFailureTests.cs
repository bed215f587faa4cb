using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests how a member detects a crashed peer or the loss of its own log.</summary>
[Part(TestPart.Variants)]
public sealed class MemberFailureTests
{
    /// <summary>
    /// The maximum time to wait for a new leader. It is shorter than the election timeout, so the test passes only if
    /// the followers react to the leader's closed connections.
    /// </summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(9);

    [Fact]
    [Kind(TestKind.Exclusive)]
    public async Task New_leader_is_elected_before_the_election_timeout_after_a_crash()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: ConfigureLongElectionTimeout);
        var leader = await cluster.WaitForLeaderIdAsync();
        Assert.All(cluster.MemberClients, member =>
            Assert.DoesNotContain(
                cluster.GetMemberStderrLines(member.MemberId),
                OrdoServeCluster.IsUnexpectedWarningLogLine
            )
        );

        await cluster.KillMemberAsync(leader);
        var others = cluster.MemberClients.Where(member => member.MemberId != leader).ToList();
        var newLeader = await MemberHttpClient
            .WaitForLeaderIdAsync(others)
            .WaitAsync(FailoverTimeout, TestContext.Current.CancellationToken);
        Assert.Equal(1, (await cluster.GetMemberClient(newLeader).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    public async Task Member_with_a_missing_log_exits_and_the_others_keep_serving()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        await cluster.KillMemberAsync(3);
        foreach (var file in Directory.GetFiles(cluster.GetDataDirectory(3), "wal-*"))
        {
            File.Delete(file);
        }

        var process = cluster.StartMember(3);
        Assert.Equal(1, await process.WaitForExitAsync());
        Assert.Contains("its log is missing. Put the log files", process.ErrorLines[^1], StringComparison.Ordinal);
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    private static void ConfigureLongElectionTimeout(OrdoServeCluster cluster) =>
        cluster.SetConfigSection("election", new JsonObject { ["timeoutMin"] = "10s", ["timeoutMax"] = "11s" });
}
