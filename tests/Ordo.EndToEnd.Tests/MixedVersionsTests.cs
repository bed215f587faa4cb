using Ordo.Client;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests a cluster that mixes an earlier build with the current one, as during a rolling upgrade.</summary>
[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class MixedVersionsTests
{
    private const string SequenceName = "invoices";
    private const int CallersPerClient = 10;
    private const int CallsBetweenUpgrades = 35;

    /// <summary>
    /// Upgrades members 1 and 2, and then downgrades member 3. The calls use no idempotency keys, and no call may fail.
    /// </summary>
    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Rolling_upgrade_and_downgrade_of_one_member_fail_no_call(string backend)
    {
        var baseline = await OlderVersionBuild.GetOrBuildExecutableAsync();
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync(serverCount: 3) : null;
        await using var cluster = await StartMixedVersionClusterAsync(etcd, baseline, 1, 2);
        await using var first = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2),
            cluster.GetMemberClient(3)
        );
        await using var second = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(2),
            cluster.GetMemberClient(3),
            cluster.GetMemberClient(1)
        );
        await using var third = CreateClient(
            Eventually.DefaultTimeout,
            cluster.GetMemberClient(3),
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2)
        );
        OrdoClient[] clients = [first, second, third];
        using var load = new IdLoad([
            .. clients.SelectMany(client =>
                Enumerable.Repeat(() => client.GetSequence(SequenceName).NextAsync(), CallersPerClient)
            ),
        ]);
        foreach (var member in cluster.MemberClients)
        {
            await load.WaitForCallsAsync(CallsBetweenUpgrades);
            await RestartMemberWithExecutableAsync(
                cluster,
                member.MemberId,
                member.MemberId == 3 ? baseline : Repository.OrdoExecutablePath
            );
        }

        await load.WaitForCallsAsync(CallsBetweenUpgrades);
        await load.StopAndCheckAsync();
        await AllocateIdsAndAssertConvergedAsync(cluster, load.IdCount);
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Registers_work_in_both_versions_and_after_the_last_upgrade(string backend)
    {
        var token = TestContext.Current.CancellationToken;
        var date = new DateOnly(2026, 12, 31);
        var baseline = await OlderVersionBuild.GetOrBuildExecutableAsync();
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync(serverCount: 3) : null;
        await using var cluster = await StartMixedVersionClusterAsync(etcd, baseline, 1);
        await using var oldClient = CreateClient(Eventually.DefaultTimeout, cluster.GetMemberClient(1));
        await using var client = CreateClient(Eventually.DefaultTimeout, cluster.GetMemberClient(2));
        var receipts = client.GetSequence("receipts");
        await receipts.CreateAsync(
            new SequenceOptions
            {
                Format = "{yy}/{end:yy}-{id}",
                Period = NumberPeriod.Year,
                YearStart = new MonthDay(4, 1),
            },
            token
        );
        await receipts.NextNumberAsync(date, "order", cancellationToken: token);
        await receipts.VoidNumberAsync("26/27-1", "unused", token);
        await oldClient.GetSequence("receipts").UpdateAsync(new SequenceUpdate { Format = "R{yyyy}-{id}" }, token);
        await AllocateIdsAndAssertConvergedAsync(cluster, ids: 0);

        await RestartMemberWithExecutableAsync(cluster, member: 1, Repository.OrdoExecutablePath);
        var branch = client.GetSequence("branches").WithSeries("A");
        await branch.CreateAsync(new SequenceOptions { Format = "{series}-{id}" }, token);
        Assert.Equal("A-1", (await branch.NextNumberAsync(date, cancellationToken: token)).Number);
        await AllocateIdsAndAssertConvergedAsync(cluster, ids: 3);
    }

    private static Task<OrdoServeCluster> StartMixedVersionClusterAsync(
        EtcdTestCluster? etcd,
        string baseline,
        params int[] oldMembers
    ) => OrdoServeCluster.StartAsync(3, prepare: cluster =>
        {
            etcd?.ConfigureAsOrdoBackend(cluster);
            Array.ForEach(oldMembers, member => cluster.SetMemberExecutable(baseline, member));
        });

    private static async Task RestartMemberWithExecutableAsync(OrdoServeCluster cluster, int member, string executable)
    {
        Assert.Equal(0, await cluster.GetMemberProcess(member).TerminateAndWaitAsync());
        cluster.SetMemberExecutable(executable, member);
        cluster.StartMember(member);
        await cluster.WaitUntilReadyAsync(member);
    }

    /// <summary>
    /// Asserts that all members apply the same entries and keep running. Members compare their state hashes at equal
    /// indexes, and a member that has diverged stops.
    /// </summary>
    private static async Task AllocateIdsAndAssertConvergedAsync(OrdoServeCluster cluster, long ids)
    {
        foreach (var member in cluster.MemberClients)
        {
            Assert.Equal(++ids, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
            foreach (var observer in cluster.MemberClients)
            {
                await Eventually.TrueAsync($"member {observer.MemberId} reports equal applied indexes", () =>
                    ReportsEqualAppliedIndexesAsync(observer)
                );
            }
        }

        Assert.All(cluster.MemberClients, member =>
            Assert.False(
                cluster.GetMemberProcess(member.MemberId).ExitCodeTask.IsCompleted,
                $"Member {member.MemberId} has exited."
            )
        );
    }

    private static async Task<bool> ReportsEqualAppliedIndexesAsync(MemberHttpClient member)
    {
        var status = await member.SendAsync(HttpMethod.Get, "v1/cluster");
        return status
                .BodyJson.GetProperty("members")
                .EnumerateArray()
                .Select(entry => entry.GetProperty("appliedIndex").GetInt64())
                .Distinct()
                .Count() == 1;
    }

    private static OrdoClient CreateClient(TimeSpan timeout, params MemberHttpClient[] members) =>
        new(new OrdoClientOptions { Endpoints = [.. members.Select(member => member.ApiAddress)], Timeout = timeout });
}
