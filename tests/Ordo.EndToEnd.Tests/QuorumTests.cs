namespace Ordo.EndToEnd.Tests;

/// <summary>Tests how many members a cluster of each size can lose and still issue IDs.</summary>
[Part(TestPart.Variants)]
public sealed class QuorumTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [Tier(TestTier.Integration)]
    public async Task Sequence_survives_the_loss_of_a_minority_and_then_a_full_crash(int size)
    {
        await using var cluster = await OrdoServeCluster.StartAsync(size);
        var running = cluster.MemberClients.ToList();
        Assert.Equal(1, await NextIdAsync(running[0]));

        for (var lost = 0; lost < size / 2; lost++)
        {
            var leader = await MemberHttpClient.WaitForLeaderIdAsync(running);
            await cluster.KillMemberAsync(leader);
            running.Remove(cluster.GetMemberClient(leader));
        }

        Assert.Equal(2, await NextIdAsync(running[0]));

        foreach (var member in running)
        {
            await cluster.KillMemberAsync(member.MemberId);
        }

        running.ForEach(member => cluster.StartMember(member.MemberId));
        Assert.Equal(3, await NextIdAsync(running[0]));
    }

    private static async Task<long> NextIdAsync(MemberHttpClient member)
    {
        await member.WaitForQuorumAsync();
        return (await member.NextIdsAsync("invoices")).FirstIssuedId;
    }
}
