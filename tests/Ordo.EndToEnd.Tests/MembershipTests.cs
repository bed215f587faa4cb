using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Protocol.V1;
using MemberRole = Ordo.Protocol.V1.MemberRole;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests membership changes in a running cluster.</summary>
public sealed class MembershipTests(SharedMember shared)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Replace_and_restart_recover_a_member_that_lost_its_disk(bool usesEtcd)
    {
        await using var etcd = usesEtcd ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            etcd?.ConfigureAsOrdoBackend(cluster)
        );
        for (var id = 1; id <= 3; id++)
        {
            var numbers = Enumerable
                .Range(1, 3)
                .Select(async number => (await cluster.GetMemberClient(number).NextIdsAsync("invoices")).FirstIssuedId);
            Assert.Equal(3, (await Task.WhenAll(numbers)).Distinct().Count());
            await LoseDiskAsync(cluster, id);

            var replaced = await RunClusterCommandAsync(cluster, "replace", $"{id}");
            Assert.StartsWith(
                $"member {id} can now rejoin. Start it with an empty data directory",
                Assert.Single(replaced.AssertSuccess()),
                StringComparison.Ordinal
            );
            cluster.StartMember(id);
            await cluster.WaitUntilVoterAsync(id);
        }

        Assert.Equal(10, (await cluster.GetMemberClient(2).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Theory]
    [Part(TestPart.Variants)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replaced_member_catches_up_after_the_others_have_discarded_their_entries(bool usesEtcd)
    {
        await using var etcd = usesEtcd ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
        {
            cluster.UseLongElectionTimeouts();
            etcd?.ConfigureAsOrdoBackend(cluster);
        });

        // The members take a snapshot at 16 MiB, and discard the entries that follow it.
        var options = new OrdoClientOptions
        {
            Endpoints = [new($"http://{cluster.GetMemberClient(1).ApiAddress}")],
            Timeout = Eventually.DefaultTimeout,
        };
        await using var client = new OrdoClient(options);
        for (var number = 1; number <= 24; number++)
        {
            await client
                .GetNode($"/{number}")
                .CreateAsync(new byte[1_000_000], cancellationToken: TestContext.Current.CancellationToken);
        }

        if (etcd is not null)
        {
            await Eventually.TrueAsync("the log is trimmed", etcd.IsOrdoLogTrimmedAsync);
        }

        await LoseDiskAsync(cluster, 3);
        (await RunClusterCommandAsync(cluster, "replace", "3")).AssertSuccess();
        cluster.StartMember(3);
        await cluster.WaitUntilVoterAsync(3);

        await Eventually.TrueAsync("member 3 has the last node", async () =>
            await cluster.GetMemberClient(3).TrySendAsync(HttpMethod.Get, "v1/nodes/24")
                is { StatusCode: HttpStatusCode.OK }
        );
    }

    [Theory]
    [Part(TestPart.Variants)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_member_joins_as_a_learner_is_promoted_and_is_removed(bool usesEtcd)
    {
        await using var etcd = usesEtcd ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(
            4,
            prepare: cluster =>
            {
                // Use long election timeouts to keep the same leader. The test does not retry its commands, and sends
                // them only to members 1 to 3.
                cluster.SetConfigSection("election", new JsonObject { ["timeoutMin"] = "3s", ["timeoutMax"] = "4s" });
                etcd?.ConfigureAsOrdoBackend(cluster);
                cluster.LimitConfigToInitialMembers(count: 3);
            },
            membersToStart: 3
        );
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
        var address = $"127.0.0.1:{cluster.GetMemberClient(4).PeerPort}";
        using var body = JsonContent.Create(new JsonObject { ["peerAddress"] = address });
        var tooEarly = await cluster.GetMemberClient(1).TrySendAsync(HttpMethod.Post, "v1/cluster/members", body);
        Assert.Contains($"No member answers at {address}", tooEarly?.Body, StringComparison.Ordinal);

        cluster.StartMember(4, "ordo-all.json");
        await Eventually.TrueAsync("member 4 has found the cluster", () =>
            IsRejectedByMember4Async(cluster, $"ordo cluster add {address}")
        );
        Assert.StartsWith(
            "member 4 is a learner",
            Assert.Single((await RunClusterCommandAsync(cluster, "add", address, "--learner")).OutputLines),
            StringComparison.Ordinal
        );
        await cluster.WaitUntilReadyAsync(4);
        Assert.Equal(2, (await cluster.GetMemberClient(4).NextIdsAsync("invoices")).FirstIssuedId);
        (await RunClusterCommandAsync(cluster, "add", address)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "Member 4 already belongs to the cluster"
        );
        Assert.StartsWith(
            "member 4 is a voter",
            Assert.Single((await RunClusterCommandAsync(cluster, "promote", "4")).OutputLines),
            StringComparison.Ordinal
        );

        (await RunClusterCommandAsync(cluster, "replace", "4")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "is running with its data directory, so there is nothing to replace"
        );
        (await RunClusterCommandAsync(cluster, "remove", "9", "--yes")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "There is no member 9. The members are 1, 2, 3, 4."
        );
        Assert.StartsWith(
            "member 4 was removed",
            Assert.Single((await RunClusterCommandAsync(cluster, "remove", "4", "--yes")).OutputLines),
            StringComparison.Ordinal
        );
        await Eventually.TrueAsync("member 4 reports its removal", () =>
            IsRejectedByMember4Async(cluster, "was removed from the cluster")
        );
        Assert.Equal(3, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Add_waits_for_a_member_that_is_still_starting()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: cluster => cluster.LimitConfigToInitialMembers(count: 1),
            membersToStart: 1
        );
        var port = cluster.GetMemberClient(2).PeerPort;
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var add = RunClusterCommandAsync(cluster, "add", $"127.0.0.1:{port}", "--timeout", "1m");

        // Let the first attempt fail before the member starts.
        (await listener.AcceptSocketAsync(TestContext.Current.CancellationToken)).Dispose();
        listener.Stop();
        cluster.StartMember(2, "ordo-all.json");

        Assert.Equal(["member 2 is a voter"], (await add).OutputLines);
    }

    [Fact]
    public async Task On_etcd_a_dead_member_of_two_can_be_removed_but_the_survivor_cannot()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(2);
        await cluster.GetMemberClient(1).WaitForUnreachablePeersAsync([2]);

        var refusal = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Delete, "v1/cluster/members/1");
        Assert.Contains("no running voter", refusal.Body, StringComparison.Ordinal);
        (await RunClusterCommandAsync(cluster, "remove", "2", "--yes")).AssertSuccess();

        // The removed member reaches no peer, and learns of its removal from the log.
        await cluster.KillMemberAsync(1);
        await cluster
            .StartMember(2)
            .WaitForErrorLineAsync(line => line.Contains("was removed from the cluster", StringComparison.Ordinal));
        Assert.False(await cluster.GetMemberClient(2).IsReadyAsync());
    }

    [Fact]
    public async Task Promote_reports_the_new_role_even_if_a_follower_lags()
    {
        await using var follower = await StartFakeMemberAsync(new FakeClusterService(isLeader: false));
        await using var leader = await StartFakeMemberAsync(new FakeClusterService(isLeader: true));
        var servers = $"{follower.Urls.Single()},{leader.Urls.Single()}";

        var promoted = await TestChildProcess.RunOrdoAsync(
            Path.GetTempPath(),
            "cluster",
            "promote",
            "4",
            "--server",
            servers
        );

        Assert.Equal(["member 4 is a voter"], promoted.AssertSuccess());

        static async Task<WebApplication> StartFakeMemberAsync(FakeClusterService service)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, TestPortAllocator.AllocateTcp(), port =>
                    port.Protocols = HttpProtocols.Http2
                )
            );
            builder.Services.AddSingleton(service).AddGrpc();
            var member = builder.Build();
            member.MapGrpcService<FakeClusterService>();
            await member.StartAsync();
            return member;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Part(TestPart.Variants)]
    public async Task Member_rejoins_after_changing_its_address(bool usesEtcd)
    {
        await using var etcd = usesEtcd ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            etcd?.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(3);
        var newPort = MemberPorts.AllocateBasePort(1);
        var path = Path.Combine(cluster.WorkingDirectory, "ordo.json");
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken))!;
        var entry = file["cluster"]!["members"]![2]!;
        (entry["apiPort"], entry["peerPort"]) = (newPort, newPort + 2);
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, "ordo-all.json"),
            file.ToJsonString(),
            TestContext.Current.CancellationToken
        );

        cluster.StartMember(3, "ordo-all.json");
        using var movedMember = new MemberHttpClient(3, $"127.0.0.1:{newPort}");
        await Eventually.TrueAsync("the member is ready at its new address", movedMember.IsReadyAsync);
        Assert.Equal(1, (await movedMember.NextIdsAsync("invoices")).FirstIssuedId);
        if (usesEtcd)
        {
            await movedMember.WaitForUnreachablePeersAsync([]);
            return;
        }

        var leader = await MemberHttpClient.WaitForLeaderIdAsync([
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2),
            movedMember,
        ]);
        await cluster.KillMemberAsync(leader == 1 ? 2 : 1); // The quorum now depends on the moved member.
        Assert.Equal(2, (await movedMember.NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Theory]
    [Part(TestPart.Variants)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_is_enabled_by_a_rolling_restart_and_then_required(bool usesEtcd)
    {
        await using var etcd = usesEtcd ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            etcd?.ConfigureAsOrdoBackend(cluster)
        );
        (
            await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "certs", "create", "--out", "certs")
        ).AssertSuccess();
        var path = Path.Combine(cluster.WorkingDirectory, "ordo.json");
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken))!;
        file["tls"] = new JsonObject
        {
            ["certificate"] = "certs/member.pem",
            ["key"] = "certs/member.key",
            ["ca"] = "certs/ca.pem",
        };
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, "ordo-all.json"),
            file.ToJsonString(),
            TestContext.Current.CancellationToken
        );
        var environment = new Dictionary<string, string>
        {
            ["SSL_CERT_FILE"] = Path.Combine(cluster.WorkingDirectory, "certs", "ca.pem"),
        };
        for (var id = 1; id <= 3; id++)
        {
            await cluster.KillMemberAsync(id);
            cluster.StartMember(id, "ordo-all.json");
            await Eventually.TrueAsync($"member {id} listens", () =>
                cluster.GetMemberStderrLines(id).Any(line => line.Contains("listens at", StringComparison.Ordinal))
            );
            var next = await TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                Repository.OrdoExecutablePath,
                ["next", "invoices", "--server", $"https://{cluster.GetMemberClient(id).ApiAddress}"],
                environment
            );
            Assert.Equal([$"{id}"], next.AssertSuccess());
        }

        await cluster.KillMemberAsync(1);
        cluster.StartMember(1); // The member starts without a certificate, so its peers reject it.
        await Eventually.TrueAsync("member 1 logs that TLS is required", () =>
            cluster
                .GetMemberStderrLines(1)
                .Any(line => line.Contains("requires TLS between members. Set tls:ca", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Rejects_removing_the_only_voter()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        (await cluster.RunOrdoAsync("cluster", "remove", "1", "--yes")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "Cannot remove member 1, because it is the only voter. Add another member first."
        );
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(sequence)).FirstIssuedId);
    }

    /// <summary>Kills a member, deletes its data, and waits until the others work without it.</summary>
    private static async Task LoseDiskAsync(OrdoServeCluster cluster, int id)
    {
        await cluster.KillMemberAsync(id);
        Directory.Delete(cluster.GetDataDirectory(id), recursive: true);
        foreach (var survivor in cluster.MemberClients.Where(member => member.MemberId != id))
        {
            await survivor.WaitForUnreachablePeersAsync([id]);
            await survivor.WaitForQuorumAsync();
        }
    }

    private static Task<ProcessResult> RunClusterCommandAsync(
        OrdoServeCluster cluster,
        string command,
        params string[] arguments
    ) =>
        TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            [
                "cluster",
                command,
                .. arguments,
                "--server",
                string.Join(
                    ',',
                    cluster.MemberClients.Where(member => member.MemberId < 4).Select(member => member.ApiAddress)
                ),
            ]
        );

    private static async Task<bool> IsRejectedByMember4Async(OrdoServeCluster cluster, string reason) =>
        await cluster.GetMemberClient(4).TrySendAsync(HttpMethod.Get, "v1/sequences/invoices") is { } response
        && response.Body.Contains(reason, StringComparison.Ordinal);

    /// <summary>
    /// Fakes a member's cluster API just after member 4 was promoted to voter. The fake leader reports the promotion.
    /// The fake follower still reports member 4 as a learner.
    /// </summary>
    private sealed class FakeClusterService(bool isLeader) : ClusterService.ClusterServiceBase
    {
        public override Task<Cluster> GetCluster(GetClusterRequest request, ServerCallContext context) =>
            Task.FromResult(
                new Cluster
                {
                    Id = Guid.Empty.ToString(),
                    Backend = new() { Name = "raft", Healthy = true },
                    Members =
                    {
                        new Member { Id = 4, Role = isLeader ? MemberRole.Follower : MemberRole.Learner },
                    },
                }
            );

        public override Task<Empty> PromoteMember(PromoteMemberRequest request, ServerCallContext context) =>
            isLeader ? Task.FromResult(new Empty()) : throw CreateNotLeaderError();

        private static RpcException CreateNotLeaderError()
        {
            var problem = new Problem { Code = "unavailable", Kind = FailureKind.Unavailable };
            var status = new Google.Rpc.Status { Code = (int)StatusCode.Unavailable, Details = { Any.Pack(problem) } };
            return status.ToRpcException();
        }
    }
}
