using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.EndToEnd.Tests.ExactlyOnce;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that a cluster with the etcd log backend gives the same guarantees as one with Raft.</summary>
public sealed class EtcdBackendTests
{
    private const string SequenceName = "once";

    private static readonly Dictionary<string, int> SmallLogSettings = new()
    {
        ["snapshotEveryBytes"] = 64 * 1024,
        ["segmentBytes"] = 9 * 1024 * 1024,
    };

    [Fact]
    public async Task IDs_and_reads_stay_consistent_while_members_and_etcd_servers_are_killed()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(3);
        await using var cluster = await OrdoServeCluster.StartAsync(3, SmallLogSettings, cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [.. cluster.MemberClients.Select(member => member.ApiAddress)],
                Timeout = Eventually.DefaultTimeout,
            }
        );
        var reads = new int[3];
        List<LoadCaller> callers =
        [
            .. Enumerable
                .Range(0, 6)
                .Select(number => HttpLoadCallerFactory.Create(number, cluster.MemberClients, SequenceName)),
            .. Enumerable
                .Range(0, 24)
                .Select(_ => new LoadCaller(async _ => (await client.GetSequence(SequenceName).NextAsync(), 0))),
            .. cluster.MemberClients.Select(member => new LoadCaller(_ => NextAndReadAsync(member))),
        ];
        using var stop = new CancellationTokenSource();
        var callerTasks = callers.ConvertAll(caller => Task.Run(() => caller.RunAsync(stop.Token)));
        try
        {
            foreach (var member in cluster.MemberClients)
            {
                await cluster.KillMemberAsync(member.MemberId);
                await etcd.KillServerAsync(member.MemberId - 1); // The loop kills every server, including the leader.
                await WaitForAllCallersToProgressAsync();
                await etcd.RunEtcdctlWithRetryAsync("put", "somebody-else", "writes, too");
                await etcd.RunEtcdctlWithRetryAsync("compact", $"{await etcd.GetLatestRevisionAsync()}");
                etcd.StartServer(member.MemberId - 1);
                cluster.StartMember(member.MemberId);
                await cluster.WaitUntilReadyAsync();
                await WaitForAllCallersToProgressAsync();
            }

            await Task.WhenAll(Enumerable.Range(0, 3).Select(etcd.KillServerAsync));
            Enumerable.Range(0, 3).ToList().ForEach(etcd.StartServer);
            await WaitForAllCallersToProgressAsync();
            await Eventually.TrueAsync("the log is trimmed", etcd.IsOrdoLogTrimmedAsync);
            await Eventually.TrueAsync("each member has served 20 reads", () =>
                callerTasks.Exists(task => task.IsFaulted) || reads.Min() >= 20
            );
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(callerTasks);
        var history = new CallHistory([.. callers.SelectMany(caller => caller.CompletedCalls)]);
        history.AssertIdsAreUniqueAndGapFree();
        history.AssertIdsFollowRealTimeOrder();
        Assert.Equal(
            history.CallCount + 1,
            await client.GetSequence(SequenceName).NextAsync(TestContext.Current.CancellationToken)
        );

        async Task WaitForAllCallersToProgressAsync()
        {
            var now = Stopwatch.GetTimestamp();
            await Eventually.TrueAsync("each caller has a new ID", () =>
                callerTasks.Exists(task => task.IsFaulted)
                || callers.TrueForAll(caller => caller.LastCompletedCallStartedAt > now)
            );
            await Task.WhenAll(callerTasks.Where(task => task.IsFaulted));
        }

        async Task<(long, int)> NextAndReadAsync(MemberHttpClient reader)
        {
            var id = await client.GetSequence(SequenceName).NextAsync();
            if (
                await reader.TrySendAsync(HttpMethod.Get, $"v1/sequences/{SequenceName}") is { IsRetryable: false } read
            )
            {
                Assert.True(
                    read.BodyJson.GetProperty("last").GetInt64() >= id,
                    $"Stale read from member {reader.MemberId} after ID {id} was issued: {read.Body}"
                );
                reads[reader.MemberId - 1]++;
            }

            return (id, 0);
        }
    }

    [Fact]
    public async Task Advice_after_a_prefix_collision_starts_the_cluster()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        string[] backend = ["--backend", "etcd", "--etcd", etcd.CommaSeparatedClientEndpoints];
        await using var first = await OrdoUpCluster.StartAsync(1, backend);
        var directory = first.WorkingDirectory;
        var basePort = MemberPorts.AllocateBasePort(1);
        string[] up = ["up", "--data", "second", "--members", "1", "--base-port", $"{basePort}", "--json", .. backend];
        var collision = await TestChildProcess.RunOrdoAsync(directory, up);
        Assert.Contains(collision.OutputLines, line => line.Contains("etcd:prefix", StringComparison.Ordinal));

        string[] retry = [.. up, "--etcd-prefix", "other/"];
        var rejected = await TestChildProcess.RunOrdoAsync(directory, retry);
        rejected.AssertFailedWithOneErrorLine(2, "set etcd:prefix to 'other/'");

        var config = Path.Combine(directory, "second", "ordo.json");
        File.WriteAllText(config, File.ReadAllText(config).Replace("ordo/", "other/", StringComparison.Ordinal));
        await using var second = TestChildProcess.StartOrdo(directory, retry);
        await second.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Up_bootstraps_on_etcd_and_resumes_after_a_restart()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(
            3,
            "--backend",
            "etcd",
            "--etcd",
            etcd.CommaSeparatedClientEndpoints,
            "--etcd-prefix",
            "team/"
        );
        Assert.Equal(
            $"backend: etcd at {etcd.CommaSeparatedClientEndpoints}, healthy",
            (await cluster.RunOrdoAndGetOutputAsync("cluster", "status"))[0]
        );
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("next", SequenceName));
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("topic", "publish", "news", "hello"));
        Assert.NotEmpty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "team/log/"));
        await cluster.RestartAsync();
        Assert.Equal(2, (await cluster.GetMemberClient(3).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(
            ["1\thello"],
            await cluster.RunOrdoAndGetOutputAsync(
                "topic",
                "read",
                "news",
                "--server",
                cluster.GetMemberClient(2).ApiAddress
            )
        );
    }

    [Fact]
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
        await etcd.RunEtcdctlWithRetryAsync("put", "somebody-else", "writes, too");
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

    [Fact]
    public async Task Replacement_member_receives_a_snapshot_from_a_peer()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        var configPath = "";
        await using var cluster = await OrdoServeCluster.StartAsync(
            4,
            SmallLogSettings,
            membersToStart: 3,
            prepare: cluster =>
            {
                etcd.ConfigureAsOrdoBackend(cluster);
                configPath = Path.Combine(cluster.WorkingDirectory, "ordo.json");
                SetMembers([1, 2, 3]);
            }
        );
        var requests = await RequestReplayer.CreateWithNewSessionAsync(cluster.GetMemberClient(1), SequenceName);
        await requests.SendAndRecordNewRequestsAsync(cluster.MemberClients.Take(3).ToList());
        await AllocateIdsUntilLogTrimmedAsync(etcd, cluster);

        // Replace member 3 with a new member 4, as an operator would if member 3 had lost its disk.
        await Task.WhenAll(cluster.KillMemberAsync(1), cluster.KillMemberAsync(2), cluster.KillMemberAsync(3));
        SetMembers([1, 2, 4]);
        new[] { 1, 2, 4 }.ToList().ForEach(member => cluster.StartMember(member));
        await cluster.WaitUntilReadyAsync(1, 2, 4);
        IReadOnlyList<MemberHttpClient> members =
        [
            cluster.GetMemberClient(4),
            cluster.GetMemberClient(1),
            cluster.GetMemberClient(2),
        ];
        await requests.AssertRetriesReturnSameIdsAsync(members);
        await requests.SendAndRecordNewRequestsAsync(members);
        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "ordo/snapshot/"));

        void SetMembers(int[] members)
        {
            if (!File.Exists($"{configPath}.all"))
            {
                File.Copy(configPath, $"{configPath}.all");
            }

            var file = JsonNode.Parse(File.ReadAllText($"{configPath}.all"))!;
            var all = file["cluster"]!["members"]!.AsArray();
            all.Where(member => !members.Contains((int)member!["id"]!)).ToList().ForEach(member => all.Remove(member));
            File.WriteAllText(configPath, file.ToJsonString());
        }
    }

    [Fact]
    public async Task Etcd_rollback_is_detected_before_an_ID_is_reissued()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await etcd.RunEtcdctlWithRetryAsync("snapshot", "save", "old");
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        // This read ensures that member 3 has applied the second request.
        await cluster.GetMemberClient(3).SendAsync(HttpMethod.Get, $"v1/sequences/{SequenceName}");
        await cluster.GetMemberProcess(3).TerminateAndWaitAsync();
        // The member has no local log, so it writes a snapshot at shutdown.
        Assert.NotEmpty(Directory.GetFiles(cluster.GetDataDirectory(3), "*.snap"));
        await etcd.RestartFromSnapshotAsync("old");
        Assert.Equal(1, await cluster.GetMemberProcess(1).WaitForExitAsync());
        Assert.Contains(
            "etcd was restored from an older snapshot",
            cluster.GetMemberStderrLines(1)[^1],
            StringComparison.Ordinal
        );
        // A member must detect at every start that etcd was rolled back, so member 3 starts twice.
        foreach (var member in new[] { 1, 3, 3 })
        {
            Assert.Equal(1, await cluster.StartMember(member).WaitForExitAsync());
            Assert.Contains(
                "etcd was restored from an older snapshot",
                cluster.GetMemberStderrLines(member)[^1],
                StringComparison.Ordinal
            );
        }

        // Recover the cluster from the data of member 1. The recovered cluster uses a new key prefix in etcd.
        await cluster.KillMemberAsync(2);
        Directory.Delete(cluster.GetDataDirectory(2), recursive: true);
        Directory.Delete(cluster.GetDataDirectory(3), recursive: true);
        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        foreach (var member in cluster.MemberClients)
        {
            cluster.StartMember(member.MemberId);
            await cluster.WaitUntilReadyAsync(member.MemberId);
        }

        Assert.Equal(13, (await cluster.GetMemberClient(3).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(14, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Recovery_after_an_etcd_rollback_includes_the_entries_left_in_etcd()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, count: 50);
        await etcd.RunEtcdctlWithRetryAsync("snapshot", "save", "old");
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        var newestBatch = (await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "ordo/log/")).Last(
            line => line.Length > 0
        )["ordo/log/".Length..];
        await Eventually.TrueAsync("the member has recorded its newest batch", () =>
            File.ReadAllText(Path.Combine(cluster.GetDataDirectory(1), "etcd"))
                .Contains(newestBatch, StringComparison.Ordinal)
        );
        await cluster.KillMemberAsync(1);
        await etcd.RestartFromSnapshotAsync("old");
        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());

        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(61, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Invalid_address_or_prefix_is_rejected_before_anything_is_written()
    {
        using var folder = new TemporaryFolder();
        (
            await TestChildProcess.RunOrdoAsync(folder.Path, "up", "--backend", "etcd", "--etcd", "localhost")
        ).AssertFailedWithOneErrorLine(2, "--etcd is 'localhost'; allowed: host:port");
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        await using var cluster = await OrdoServeCluster.StartAsync(1, membersToStart: 0);
        foreach (var prefix in new[] { "team", "team/log/" })
        {
            var result = await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "serve",
                "--member",
                "1",
                "--backend",
                "etcd",
                "--etcd",
                "127.0.0.1:1",
                "--set",
                $"etcd:prefix={prefix}"
            );
            result.AssertFailedWithOneErrorLine(2, "a string that ends with /");
        }
    }

    [Fact]
    public async Task Full_etcd_fails_requests_with_a_hint_until_it_is_compacted()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster, ("maxBytes", 16 * 1024 * 1024))
        );
        await Eventually.TrueAsync("requests fail with a hint about compaction", async () =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 50)
                    .Select(number =>
                        etcd.RunEtcdctlWithRetryAsync("put", $"somebody-else-{number % 2}", new string('x', 100_000))
                    )
            );
            var response = await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
            return response.StatusCode == HttpStatusCode.ServiceUnavailable
                && response.Body.Contains("--auto-compaction-retention", StringComparison.Ordinal);
        });

        // etcd reports freed space only after a write, so the member must not stop writing completely.
        await etcd.WaitForNextWriteAsync("ordo/clock");

        await etcd.RunEtcdctlWithRetryAsync("del", "--prefix", "somebody-else");
        await etcd.RunEtcdctlWithRetryAsync("compact", "--physical", $"{await etcd.GetLatestRevisionAsync()}");
        await Eventually.TrueAsync("requests succeed again", async () =>
            (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).StatusCode == HttpStatusCode.OK
        );
    }

    [Fact]
    public async Task Idle_member_is_not_ready_while_etcd_is_down()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var member = cluster.GetMemberClient(1);
        var status = (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson;
        Assert.Equal(
            $$"""{"name":"etcd","endpoints":["{{etcd.CommaSeparatedClientEndpoints}}"],"healthy":true,"detail":""}""",
            status.GetProperty("backend").GetRawText()
        );
        Assert.Equal(JsonValueKind.Null, status.GetProperty("leader").ValueKind);

        await etcd.KillServerAsync(0);
        Assert.False(await member.IsReadyAsync());
        await WaitUntilBackendIsUnhealthyAsync(member, "whether etcd:servers is right");

        etcd.StartServer(0);
        await cluster.WaitUntilReadyAsync();
        Assert.True((await GetBackendStatusAsync(member)).GetProperty("healthy").GetBoolean());
    }

    [Fact]
    public async Task Idle_member_is_not_ready_while_etcd_has_a_NOSPACE_alarm()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(quotaBytes: 1024 * 1024);
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var member = cluster.GetMemberClient(1);
        Assert.Equal(1, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);

        await etcd.FillUntilNoSpaceAlarmAsync("somebody-else");
        await WaitUntilBackendIsUnhealthyAsync(member, "NOSPACE");

        await etcd.RunEtcdctlWithRetryAsync("del", "somebody-else");
        await etcd.RunEtcdctlWithRetryAsync("compact", "--physical", $"{await etcd.GetLatestRevisionAsync()}");
        await etcd.RunEtcdctlWithRetryAsync("defrag");
        await etcd.RunEtcdctlWithRetryAsync("alarm", "disarm");
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(2, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Membership_changes_and_leader_transfers_are_rejected()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var server = cluster.GetMemberClient(1).ApiAddress;
        var removal = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "cluster",
            "remove",
            "--yes",
            "2",
            "--server",
            server
        );
        Assert.Contains("Edit the member list", Assert.Single(removal.ErrorLines), StringComparison.Ordinal);
        var transfer = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Post, "v1/cluster/transfer-leader");
        Assert.Contains("A cluster on etcd has no leader", transfer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Authenticates_to_etcd_with_a_certificate_and_a_user()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(isSecure: true);
        await etcd.CreateUsersAndEnableAuthAsync("root:everything", "ordo:secret", prefix: "team/");
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(
                cluster,
                ("prefix", "team/"),
                ("user", "ordo:secret"),
                ("ca", etcd.CertificatePath),
                ("certificate", etcd.CertificatePath),
                ("key", etcd.PrivateKeyPath)
            )
        );
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(2, (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId);
        await cluster.KillMemberAsync(1);
        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--set",
            "etcd:user=ordo:wrong"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("authentication failed", result.ErrorLines[^1], StringComparison.Ordinal);
        Assert.Contains("etcd:user", result.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Embedded_member_can_use_the_etcd_backend()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        using var folder = new TemporaryFolder();
        var settings = new Dictionary<string, string>
        {
            ["Ordo__backend"] = "etcd",
            ["Ordo__etcd__servers"] = etcd.CommaSeparatedClientEndpoints,
            ["Count"] = "2",
            ["Interval"] = "00:00:00.01",
        };
        string[] arguments = ["--contentRoot", folder.Path];
        Assert.Equal(
            ["ticket 1", "ticket 2"],
            FilterTicketLines(
                (
                    await TestChildProcess.RunAsync(
                        folder.Path,
                        Repository.GetExecutablePath("Worker", "Worker"),
                        arguments,
                        settings
                    )
                ).AssertSuccess()
            )
        );
        Assert.Equal(
            ["ticket 3", "ticket 4"],
            FilterTicketLines(
                (
                    await TestChildProcess.RunAsync(
                        folder.Path,
                        Repository.GetExecutablePath("Worker", "Worker"),
                        arguments,
                        settings
                    )
                ).AssertSuccess()
            )
        );

        static IEnumerable<string> FilterTicketLines(IEnumerable<string> lines) =>
            lines.Where(line => line.StartsWith("ticket", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Changed_prefix_or_backend_is_detected_at_startup()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.KillMemberAsync(1);
        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--set",
            "etcd:prefix=other/"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "Check that etcd:servers and etcd:prefix have not changed",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "serve",
                "--member",
                "1",
                "--set",
                "backend=raft",
                "--set",
                "etcd:servers="
            )
        ).AssertFailedWithOneErrorLine(
            1,
            "was created with the log backend 'etcd'. Start the member with --backend etcd"
        );
    }

    [Fact]
    public async Task Prefix_of_an_earlier_format_is_rejected_and_left_unchanged()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "old/"))
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.KillMemberAsync(1);
        // Simulate data in Ordo's storage format 1, which had no "format" key.
        await etcd.RunEtcdctlWithRetryAsync("del", "old/format");
        var before = await ReadKeysAsync();

        var result = await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "serve", "--member", "1");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "in etcd have format 1, which another version of Ordo wrote",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );
        Assert.Equal(before, await ReadKeysAsync());

        // Reads the etcd keys that would change if member 1 started successfully: its start record and the log.
        async Task<string[]> ReadKeysAsync() =>
            [
                .. await etcd.RunEtcdctlWithRetryAsync("get", "old/starts/1"),
                .. await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "old/log/"),
            ];
    }

    [Fact]
    public async Task Second_cluster_cannot_use_the_same_prefix()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(1);
        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--data",
            "another",
            "--bootstrap"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "Give each cluster a prefix of its own (etcd:prefix)",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );

        // In the second cluster, member 1 has a different address, and member 2 is not yet registered in etcd.
        var basePort = MemberPorts.AllocateBasePort(2);
        var members =
            $$"""[{"id":1,"address":"127.0.0.1","apiPort":{{basePort}},"peerPort":{{basePort + 1}},"data":"a"},{"id":2,"address":"127.0.0.1","apiPort":{{basePort + 2}},"peerPort":{{basePort + 3}},"data":"b"}]""";
        File.WriteAllText(
            Path.Combine(cluster.WorkingDirectory, "other.json"),
            $$"""{"cluster":{"members":{{members}} },"backend":"etcd","etcd":{"servers":"{{etcd.CommaSeparatedClientEndpoints}}"} }"""
        );
        var second = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--config",
            "other.json",
            "--member",
            "2",
            "--bootstrap"
        );
        Assert.Equal(1, second.ExitCode);
        Assert.Contains(
            $"but the local member list has 127.0.0.1:{basePort + 1}",
            second.ErrorLines[^1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Member_with_a_mistyped_prefix_does_not_bootstrap_while_its_peer_runs()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: starting => etcd.ConfigureAsOrdoBackend(starting),
            membersToStart: 1
        );
        cluster.SetConfigSection(
            "etcd",
            new JsonObject { ["servers"] = etcd.CommaSeparatedClientEndpoints, ["prefix"] = "mistyped/" }
        );
        cluster.StartMember(2);
        await Eventually.TrueAsync("member 2 reports its peer", () =>
            cluster
                .GetMemberStderrLines(2)
                .Any(line => line.Contains("member 1 already belongs to a cluster", StringComparison.Ordinal))
        );
        Assert.False(await cluster.GetMemberClient(2).IsReadyAsync());
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    public async Task Member_does_not_bootstrap_while_a_peer_is_unresponsive()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: starting => etcd.ConfigureAsOrdoBackend(starting),
            membersToStart: 0
        );
        using var stalledPeer = new TcpListener(IPAddress.Loopback, cluster.GetMemberClient(2).PeerPort);
        stalledPeer.Start();
        cluster.StartMember(1);
        await Eventually.TrueAsync("member 1 reports its peer", () =>
            cluster
                .GetMemberStderrLines(1)
                .Any(line => line.Contains("member 2 may belong to a cluster", StringComparison.Ordinal))
        );
        Assert.False(await cluster.GetMemberClient(1).IsReadyAsync());

        stalledPeer.Stop();
        await cluster.WaitUntilReadyAsync(1);
    }

    [Fact]
    public async Task Unreachable_etcd_and_missing_cluster_are_reported_in_log_and_response()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await etcd.KillServerAsync(0);
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: cluster => etcd.ConfigureAsOrdoBackend(cluster),
            membersToStart: 0
        );
        await using var waitingMember = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "serve", "--member", "2");
        await AssertReportedAsync("whether etcd:servers is right");
        etcd.StartServer(0);
        await AssertReportedAsync("so this member is waiting. Check etcd:prefix");
        cluster.StartMember(1);
        await Eventually.TrueAsync("member 2 is ready", cluster.GetMemberClient(2).IsReadyAsync);

        async Task AssertReportedAsync(string message)
        {
            await waitingMember.WaitForErrorLineAsync(line => line.Contains(message, StringComparison.Ordinal));
            var response = await cluster.GetMemberClient(2).NextIdsAsync(SequenceName);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            Assert.Contains(message, response.Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Rolled_back_data_directory_is_rejected()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(1);
        (
            await TestChildProcess.RunAsync(cluster.WorkingDirectory, "cp", ["-r", cluster.GetDataDirectory(1), "copy"])
        ).AssertSuccess();
        for (var start = 0; start < 2; start++)
        {
            cluster.StartMember(1);
            await cluster.WaitUntilReadyAsync();
            await cluster.KillMemberAsync(1);
        }

        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--data",
            "copy"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("an older copy of the directory of member 1", result.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recovery_retains_idempotency_keys_when_cluster_time_lags_the_wall_clock()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(1);
        // Simulate a cluster time that is years behind the wall clock.
        await etcd.RunEtcdctlWithRetryAsync("put", "ordo/clock", "1000000");
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, "kept")).FirstIssuedId);
        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();

        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(12, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, "kept")).FirstIssuedId);
    }

    private static async Task<JsonElement> GetBackendStatusAsync(MemberHttpClient member) =>
        (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson.GetProperty("backend");

    /// <summary>
    /// Waits until the cluster status reports the given reason for an unhealthy backend. Then asserts that the
    /// readiness check reports the same reason.
    /// </summary>
    private static async Task WaitUntilBackendIsUnhealthyAsync(MemberHttpClient member, string reason)
    {
        await Eventually.TrueAsync($"the backend reports '{reason}'", async () =>
        {
            var backend = await GetBackendStatusAsync(member);
            return !backend.GetProperty("healthy").GetBoolean()
                && backend.GetProperty("detail").GetString()!.Contains(reason, StringComparison.Ordinal);
        });
        var readiness = await member.SendAsync(HttpMethod.Get, "health/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, readiness.StatusCode);
        Assert.Contains(reason, readiness.Body, StringComparison.Ordinal);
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

    /// <summary>
    /// Recovers the cluster from the data of member 1. The recovered cluster uses a new key prefix in etcd, and each
    /// sequence skips 10 IDs.
    /// </summary>
    private static async Task RecoverClusterUnderNewPrefixAsync(EtcdTestCluster etcd, OrdoServeCluster cluster)
    {
        Directory.Move(cluster.GetDataDirectory(1), $"{cluster.WorkingDirectory}/left");
        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "again/"));
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "cluster",
                "recover",
                "left",
                "--config",
                "ordo.json",
                "--member",
                "1",
                "--data",
                cluster.GetDataDirectory(1),
                "--advance",
                "10"
            )
        ).AssertSuccess();
    }
}
