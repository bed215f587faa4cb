using System.Net;
using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a member at each crash point while member 3 of a cluster is replaced.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class ReplaceCrashTests
{
    [Fact]
    public async Task Corrupt_member_survives_a_crash_while_it_quarantines_its_files_and_rejoins()
    {
        await using var cluster = await StartClusterAsync(3);
        var member = cluster.GetMemberClient(3);
        var directory = cluster.GetDataDirectory(3);
        var workload = await Workload.PopulateAsync(member);
        await CrashPointExplorer.ExploreAsync("replace-corrupt", "quarantine", async run =>
        {
            await cluster.KillMemberAsync(3);
            Array.ForEach(Directory.GetDirectories(directory), folder => Directory.Delete(folder, recursive: true));
            var corruptLog = CorruptFirstLogRecord(directory);
            await run.CrashMemberAsync(cluster, 3, exited => workload.WaitUntilVoterAsync(member, exited));

            cluster.StartMember(3);
            await cluster.WaitUntilReadyAsync(3);
            await workload.WaitUntilVoterAsync(member);
            await workload.AssertIntactAsync(member);
            var quarantined = Directory.GetDirectories(directory).SelectMany(Directory.GetFiles);
            Assert.Contains(quarantined, file => File.ReadAllBytes(file).AsSpan().SequenceEqual(corruptLog));
        });
    }

    [Fact]
    public async Task Voter_survives_a_crash_while_a_peer_with_a_lost_disk_is_replaced()
    {
        await using var cluster = await StartClusterAsync(3);
        var voter = cluster.GetMemberClient(2);
        var replaced = cluster.GetMemberClient(3);
        var workload = await Workload.PopulateAsync(voter);
        await CrashPointExplorer.ExploreAsync("replace-peer", "member.tmp", async run =>
        {
            await cluster.KillMemberAsync(2);
            await cluster.KillAndDeleteMemberAsync(3);
            var isReplaced = false;
            await run.CrashMemberAsync(cluster, 2, ReplaceAsync);
            await cluster.AssertResumesAsync(2, workload);
            await ReplaceAsync(TestContext.Current.CancellationToken);
            await workload.AssertIntactAsync(replaced);
            await workload.AssertIntactAsync(voter);

            async Task ReplaceAsync(CancellationToken stop)
            {
                if (!isReplaced)
                {
                    await RequestReplacementAsync(voter, workload, stop);
                    isReplaced = true;
                    cluster.StartMember(3);
                }

                await workload.WaitUntilVoterAsync(replaced, stop);
                await workload.IssueNextIdAsync(voter, stop);
            }
        });
    }

    private static async Task RequestReplacementAsync(
        MemberHttpClient member,
        Workload workload,
        CancellationToken stop
    )
    {
        // A successful read shows that the remaining voters have a leader and reach each other.
        await workload.SendAsync(member, HttpMethod.Get, "v1/sequences", stop: stop);
        var response = await workload.SendAsync(member, HttpMethod.Post, "v1/cluster/members/3/replace", stop: stop);
        Assert.True(response.StatusCode == HttpStatusCode.NoContent, $"{response.Body}");
    }

    /// <summary>Flips a bit in the log, and returns the new content of the file.</summary>
    private static byte[] CorruptFirstLogRecord(string directory)
    {
        const int offsetInFirstRecord = 100;
        var path = Assert.Single(Directory.GetFiles(directory, "wal-*.log"));
        var content = File.ReadAllBytes(path);
        content[offsetInFirstRecord] ^= 1;
        File.WriteAllBytes(path, content);
        return content;
    }
}
