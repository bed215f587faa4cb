using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Ordo.EndToEnd.Tests.CrashPoints;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>Adds a member to a busy cluster with a gibibyte of messages.</summary>
[Part(TestPart.Faults)]
[Kind(TestKind.Exclusive)]
public sealed class LargeTransferTests
{
    private const long StateBytes = 1L << 30;
    private const int MessageBytes = 1_000_000;
    private const int NewMember = 4;

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task New_member_is_killed_twice_during_its_transfer_and_no_client_notices(string backend)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync(quotaBytes: 8 * StateBytes) : null;
        await using var cluster = await StartClusterAsync(etcd);
        await FillAsync(cluster);
        var oldMembers = cluster.MemberClients.SkipLast(1).ToList();
        var term = await GetTermAsync(oldMembers[0]);

        // The callers never retry.
        using var load = new IdLoad([.. oldMembers.Select(CreateCaller)]);
        var stopwatch = Stopwatch.StartNew();
        cluster.StartMember(NewMember, "ordo-all.json");
        var address = $"127.0.0.1:{cluster.GetMemberClient(NewMember).PeerPort}";
        (
            await cluster.RunOrdoAsync(["cluster", "add", address, "--learner", "--server", oldMembers[0].ApiAddress])
        ).AssertSuccess();
        foreach (var percent in (int[])[30, 70])
        {
            await load.WaitUntilAsync($"{percent}% have arrived", () => HasLogged($"snapshot: {percent}%"));
            Assert.Equal(percent == 30, HasLogged("snapshot: 0%"));
            await cluster.KillMemberAsync(NewMember);
            cluster.StartMember(NewMember, "ordo-all.json");
        }

        await cluster.WaitUntilReadyAsync(NewMember);
        await load.StopAndCheckAsync();
        Assert.False(HasLogged("snapshot: 0%"), "The transfer did not resume.");
        Assert.InRange(GetSnapshotBytes(cluster, NewMember), StateBytes, 2 * StateBytes);
        Assert.Equal(term, await GetTermAsync(oldMembers[0]));
        Assert.Equal(load.IdCount + 1, (await cluster.GetMemberClient(NewMember).NextIdsAsync("ids")).FirstIssuedId);
        MeasurementLog.Write(
            $"large-transfer-{backend}.txt",
            [$"{stopwatch.Elapsed.TotalSeconds:F0} s, {load.IdCount} IDs and messages"]
        );

        bool HasLogged(string text) =>
            cluster.GetMemberStderrLines(NewMember).Any(line => line.Contains(text, StringComparison.Ordinal));
    }

    private static async Task<OrdoServeCluster> StartClusterAsync(EtcdTestCluster? etcd)
    {
        var executablePath = await NativeBuild.GetExecutablePathAsync();
        return await OrdoServeCluster.StartAsync(
            NewMember,
            prepare: cluster =>
            {
                cluster.ExecutablePath = executablePath;
                cluster.SetConfigSection("election", new() { ["timeoutMax"] = "600ms" }); // The default.
                cluster.SetConfigSection("quotas", new() { ["diskBytes"] = 8 * StateBytes });
                etcd?.ConfigureAsOrdoBackend(cluster, ("maxBytes", 8 * StateBytes));
                cluster.LimitConfigToInitialMembers(NewMember - 1);
            },
            membersToStart: NewMember - 1
        );
    }

    private static async Task FillAsync(OrdoServeCluster cluster)
    {
        var member = cluster.GetMemberClient(1);
        var settings = JsonContent.Create(new { retention = new { maxMessages = 1 } });
        await member.TrySendAsync(HttpMethod.Put, "v1/topics/short", settings);
        for (var bytes = 0L; bytes < StateBytes; )
        {
            var response = await PublishAsync(member, $"long-{bytes >> 25}", MessageBytes);
            Assert.True(response is { StatusCode: HttpStatusCode.OK } or { IsRetryable: true }, $"{response}");
            bytes += response.IsRetryable ? 0 : MessageBytes;
        }

        await Eventually.TrueAsync("every snapshot has the whole state", async () =>
        {
            await PublishAsync(member, "short", MessageBytes);
            return Enumerable.Range(1, NewMember - 1).All(id => GetSnapshotBytes(cluster, id) >= StateBytes);
        });
    }

    private static Func<ValueTask<long>> CreateCaller(MemberHttpClient member) =>
        async () =>
        {
            var response = await PublishAsync(member, "short", bytes: 10_000);
            Assert.True(response?.StatusCode == HttpStatusCode.OK, $"{response}");
            return (await member.NextIdsAsync("ids")).FirstIssuedId;
        };

    private static Task<MemberHttpResponse?> PublishAsync(MemberHttpClient member, string topic, int bytes) =>
        member.TrySendAsync(HttpMethod.Post, $"v1/topics/{topic}/messages", new ByteArrayContent(new byte[bytes]));

    private static long GetSnapshotBytes(OrdoServeCluster cluster, int member) =>
        cluster.ReadManifest(member)?.TotalBytes ?? 0;

    private static async Task<long> GetTermAsync(MemberHttpClient member) =>
        (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson.GetProperty("term").GetInt64();
}
