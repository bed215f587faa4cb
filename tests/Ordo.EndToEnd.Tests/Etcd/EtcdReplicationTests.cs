using Ordo.Client;
using Ordo.EndToEnd.Tests.ExactlyOnce;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests that a cluster with the etcd log backend gives the same guarantees as one with Raft.</summary>
public sealed class EtcdReplicationTests
{
    private const string SequenceName = "once";

    private static readonly Dictionary<string, int> SmallLogSettings = new()
    {
        ["snapshotIntervalBytes"] = 64 * 1024,
        ["segmentBytes"] = 9 * 1024 * 1024,
    };

    [Fact]
    [Kind(TestKind.Exclusive)]
    public async Task IDs_and_reads_stay_consistent_while_members_and_etcd_servers_are_killed()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(3);
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings, cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await using var client = TestClient.Create(cluster.MemberClients.Select(member => member.ApiAddress));
        var reads = new int[3];
        var sequence = client.GetSequence(SequenceName);
        using var load = new IdLoad([
            .. IdLoad.CreateHttpCallers(6, cluster.MemberClients, SequenceName),
            .. Enumerable.Repeat(() => sequence.NextAsync(TestContext.Current.CancellationToken), 24),
            .. cluster.MemberClients.Select(member => new Func<ValueTask<long>>(() => NextAndReadAsync(member))),
        ]);
        foreach (var member in cluster.MemberClients)
        {
            await cluster.KillMemberAsync(member.MemberId);
            await etcd.KillServerAsync(member.MemberId - 1); // The loop kills every server, including the leader.
            await load.WaitForCallsAsync(1);
            await etcd.RunEtcdctlWithRetryAsync("put", "unrelated-key", "value");
            await etcd.RunEtcdctlWithRetryAsync("compact", $"{await etcd.GetLatestRevisionAsync()}");
            etcd.StartServer(member.MemberId - 1);
            cluster.StartMember(member.MemberId);
            await cluster.WaitUntilReadyAsync();
            await load.WaitForCallsAsync(1);
        }

        await Task.WhenAll(Enumerable.Range(0, 3).Select(etcd.KillServerAsync));
        Enumerable.Range(0, 3).ToList().ForEach(etcd.StartServer);
        await load.WaitForCallsAsync(1);
        await Eventually.TrueAsync("the log is trimmed", etcd.IsOrdoLogTrimmedAsync);
        await load.WaitUntilAsync("each member has served 20 reads", () => reads.Min() >= 20);

        await load.StopAndCheckAsync();
        Assert.Equal(load.IdCount + 1, await sequence.NextAsync(TestContext.Current.CancellationToken));

        async ValueTask<long> NextAndReadAsync(MemberHttpClient reader)
        {
            var id = await sequence.NextAsync();
            if (
                await reader.TrySendAsync(HttpMethod.Get, $"v1/sequences/{SequenceName}") is { IsRetryable: false } read
            )
            {
                Assert.True(
                    read.BodyJson.GetProperty("lastId").GetInt64() >= id,
                    $"Stale read from member {reader.MemberId} after ID {id} was issued: {read.Body}"
                );
                reads[reader.MemberId - 1]++;
            }

            return id;
        }
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Member_reads_the_log_when_its_watch_revision_is_compacted()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);
        UnixProcess.Suspend(cluster.GetMemberProcess(2).ProcessId);
        // Kill etcd to break the suspended member's watch. An open watch would buffer the events in the member's
        // socket, so the member would not miss them.
        await etcd.KillServerAsync(0);
        etcd.StartServer(0);
        await cluster.WaitUntilReadyAsync(1);
        await requests.SendAndRecordNewRequestsAsync([cluster.GetMemberClient(1)]);
        await etcd.RunEtcdctlWithRetryAsync("compact", $"{await etcd.GetLatestRevisionAsync()}");
        UnixProcess.Resume(cluster.GetMemberProcess(2).ProcessId);
        await cluster.WaitUntilReadyAsync(2);
        await requests.AssertRetriesReturnSameIdsAsync([cluster.GetMemberClient(2)]);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Retries_return_the_same_IDs_after_member_and_etcd_crashes()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(3);
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);

        await cluster.KillMemberAsync(2);
        await etcd.KillServerAsync(0);
        await requests.AssertRetriesReturnSameIdsAsync([cluster.GetMemberClient(1), cluster.GetMemberClient(3)]);
        cluster.StartMember(2);
        await cluster.WaitUntilReadyAsync();
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);

        await etcd.KillServerAsync(1); // etcd loses its quorum.
        var response = await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, "lost");
        Assert.True(response.IsRetryable, response.Body);
        etcd.StartServer(0);
        etcd.StartServer(1);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);
        await requests.AssertKeyReuseRejectedAsync(cluster.MemberClients);

        await Task.WhenAll(cluster.MemberClients.Select(member => cluster.KillMemberAsync(member.MemberId)));
        cluster.MemberClients.ToList().ForEach(member => cluster.StartMember(member.MemberId));
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);
        Assert.Equal(
            requests.IssuedIdCount + 1,
            (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName, "lost")).FirstIssuedId
        );
    }

    [Fact]
    public async Task Log_is_trimmed_after_snapshots_and_a_restarted_member_catches_up()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings, cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients);
        await etcd.RunEtcdctlWithRetryAsync("put", "unrelated-key", "value");
        await AllocateIdsUntilLogTrimmedAsync(etcd, cluster);

        await cluster.KillMemberAsync(3);
        await requests.SendAndRecordNewRequestsAsync([cluster.GetMemberClient(1), cluster.GetMemberClient(2)]);
        // Simulate an external compaction that ignores the members' progress.
        await etcd.RunEtcdctlWithRetryAsync("compact", $"{await etcd.GetLatestRevisionAsync()}");
        cluster.StartMember(3);
        await cluster.WaitUntilReadyAsync();
        await requests.AssertRetriesReturnSameIdsAsync(cluster.MemberClients);
        await requests.AssertKeyReuseRejectedAsync(cluster.MemberClients);
    }

    /// <summary>Requests IDs until all three members have a snapshot and the log in etcd is trimmed.</summary>
    private static Task AllocateIdsUntilLogTrimmedAsync(EtcdTestCluster etcd, OrdoServeCluster cluster) =>
        Eventually.TrueAsync("the log is trimmed", async () =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 100)
                    .Select(number =>
                        cluster
                            .MemberClients[number % 3]
                            .NextIdsAsync(new string('n', 200), $"{Guid.NewGuid():N}".PadRight(200, 'k'))
                    )
            );
            return await etcd.IsOrdoLogTrimmedAsync();
        });
}
