using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.EndToEnd.Tests.Clusters;
using Ordo.EndToEnd.Tests.ExactlyOnce;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests;

/// <summary>A cluster whose order comes from an etcd that is there already keeps the same promises.</summary>
public sealed class OnEtcdTests
{
    private const string Sequence = "once";

    private static readonly Dictionary<string, int> SmallLog = new()
    {
        ["snapshotEveryBytes"] = 64 * 1024,
        ["segmentBytes"] = 9 * 1024 * 1024,
    };

    [Fact]
    public async Task Ids_are_consecutive_and_reads_are_current_while_members_and_servers_of_etcd_are_killed()
    {
        await using var etcd = await EtcdServers.StartAsync(3);
        await using var cluster = await ServedCluster.StartAsync(3, SmallLog, cluster => etcd.Order(cluster));
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [.. cluster.Members.Select(member => member.Address)],
                Timeout = Until.Limit,
            }
        );
        var reads = new int[3];
        List<Caller> callers =
        [
            .. Enumerable.Range(0, 6).Select(number => RestCaller.Create(number, cluster.Members, Sequence)),
            .. Enumerable
                .Range(0, 24)
                .Select(_ => new Caller(async _ => (await client.Sequence(Sequence).NextAsync(), 0))),
            .. cluster.Members.Select(member => new Caller(_ => NextAndReadAsync(member))),
        ];
        using var stop = new CancellationTokenSource();
        var calling = callers.ConvertAll(caller => Task.Run(() => caller.RunAsync(stop.Token)));
        try
        {
            foreach (var member in cluster.Members)
            {
                await cluster.KillAsync(member.Id);
                await etcd.KillAsync(member.Id - 1); // One of them leads.
                await AllAreServedAsync();
                await etcd.RunAsync("put", "somebody-else", "writes, too");
                await etcd.RunAsync("compact", $"{await etcd.RevisionAsync()}");
                etcd.Start(member.Id - 1);
                cluster.StartMember(member.Id);
                await cluster.ReadyAsync();
                await AllAreServedAsync();
            }

            await Task.WhenAll(Enumerable.Range(0, 3).Select(etcd.KillAsync));
            Enumerable.Range(0, 3).ToList().ForEach(etcd.Start);
            await AllAreServedAsync();
            await Until.TrueAsync("the log is cut", etcd.IsCutAsync);
            await Until.TrueAsync("each member has been read often", () =>
                calling.Exists(call => call.IsFaulted) || reads.Min() >= 20
            );
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(calling);
        var history = new History([.. callers.SelectMany(caller => caller.Calls)]);
        history.IsGapFree();
        history.IsInRealTimeOrder();
        Assert.Equal(
            history.Count + 1,
            await client.Sequence(Sequence).NextAsync(TestContext.Current.CancellationToken)
        );

        async Task AllAreServedAsync()
        {
            var now = Stopwatch.GetTimestamp();
            await Until.TrueAsync("each caller has a new id", () =>
                calling.Exists(call => call.IsFaulted) || callers.TrueForAll(caller => caller.LastBegan > now)
            );
            await Task.WhenAll(calling.Where(call => call.IsFaulted));
        }

        async Task<(long, int)> NextAndReadAsync(MemberApi reader)
        {
            var id = await client.Sequence(Sequence).NextAsync();
            if (await reader.TrySendAsync(HttpMethod.Get, $"v1/sequences/{Sequence}") is { IsToBeRetried: false } read)
            {
                Assert.True(
                    read.Json.GetProperty("last").GetInt64() >= id,
                    $"After id {id} member {reader.Id} says {read.Text}"
                );
                reads[reader.Id - 1]++;
            }

            return (id, 0);
        }
    }

    [Fact]
    public async Task Up_begins_a_cluster_there_and_goes_on_with_it()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await UpCluster.StartAsync(3, "--order", "etcd", "--etcd", etcd.Addresses);
        Assert.Equal(["1"], await cluster.PrintedAsync("next", Sequence));
        Assert.Equal(["1"], await cluster.PrintedAsync("topic", "publish", "news", "hello"));
        Assert.NotEmpty(await etcd.RunAsync("get", "--prefix", "--keys-only", "ordo/log/"));
        await cluster.StartAgainAsync();
        Assert.Equal(2, (await cluster.Member(3).NextAsync(Sequence)).First);
        Assert.Equal(
            ["1\thello"],
            await cluster.PrintedAsync("topic", "read", "news", "--server", cluster.Member(2).Address)
        );
    }

    [Fact]
    public async Task A_member_whose_watch_has_lost_its_history_reads_the_log_instead()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(2, prepare: cluster => etcd.Order(cluster));
        var requests = await Requests.OpenAsync(cluster.Member(1), Sequence);
        await requests.SendNewAsync(cluster.Members);
        Signals.StopProcess(cluster.Process(2).Id);
        await etcd.KillAsync(0); // Or the news would wait in its socket.
        etcd.Start(0);
        await cluster.ReadyAsync(1);
        await requests.SendNewAsync([cluster.Member(1)]);
        await etcd.RunAsync("compact", $"{await etcd.RevisionAsync()}");
        Signals.ContinueProcess(cluster.Process(2).Id);
        await cluster.ReadyAsync(2);
        await requests.RepeatAsync([cluster.Member(2)]);
    }

    [Fact]
    public async Task Every_member_gives_the_same_answers_whoever_was_killed()
    {
        await using var etcd = await EtcdServers.StartAsync(3);
        await using var cluster = await ServedCluster.StartAsync(3, prepare: cluster => etcd.Order(cluster));
        var requests = await Requests.OpenAsync(cluster.Member(1), Sequence);
        await requests.SendNewAsync(cluster.Members);
        await requests.RepeatAsync(cluster.Members);

        await cluster.KillAsync(2);
        await etcd.KillAsync(0);
        await requests.RepeatAsync([cluster.Member(1), cluster.Member(3)]);
        cluster.StartMember(2);
        await cluster.ReadyAsync();
        await requests.SendNewAsync(cluster.Members);

        await etcd.KillAsync(1); // No majority is left.
        var answer = await cluster.Member(1).NextAsync(Sequence, "lost");
        Assert.True(answer.IsToBeRetried, answer.Text);
        etcd.Start(0);
        etcd.Start(1);
        await cluster.ReadyAsync();
        await requests.RepeatAsync(cluster.Members);
        await requests.ReuseKeysAsync(cluster.Members);

        await Task.WhenAll(cluster.Members.Select(member => cluster.KillAsync(member.Id)));
        cluster.Members.ToList().ForEach(member => cluster.StartMember(member.Id));
        await cluster.ReadyAsync();
        await requests.RepeatAsync(cluster.Members);
        Assert.Equal(requests.Ids + 1, (await cluster.Member(2).NextAsync(Sequence, "lost")).First);
    }

    [Fact]
    public async Task What_all_snapshots_cover_leaves_etcd_and_whoever_was_away_catches_up()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(3, SmallLog, cluster => etcd.Order(cluster));
        var requests = await Requests.OpenAsync(cluster.Member(1), Sequence);
        await requests.SendNewAsync(cluster.Members);
        await etcd.RunAsync("put", "somebody-else", "writes, too");
        await CutLogAsync(etcd, cluster);

        await cluster.KillAsync(3);
        await requests.SendNewAsync([cluster.Member(1), cluster.Member(2)]);
        await etcd.RunAsync("compact", $"{await etcd.RevisionAsync()}"); // By somebody else, who knows nothing of members.
        cluster.StartMember(3);
        await cluster.ReadyAsync();
        await requests.RepeatAsync(cluster.Members);
        await requests.ReuseKeysAsync(cluster.Members);
    }

    [Fact]
    public async Task A_member_that_comes_late_or_for_a_lost_one_gets_the_state_of_another()
    {
        await using var etcd = await EtcdServers.StartAsync();
        var list = "";
        await using var cluster = await ServedCluster.StartAsync(4, SmallLog, started: 3, prepare: cluster =>
        {
            etcd.Order(cluster);
            list = Path.Combine(cluster.Folder, "ordo.json");
            Keep([1, 2, 3]);
        });
        var requests = await Requests.OpenAsync(cluster.Member(1), Sequence);
        await requests.SendNewAsync(cluster.Members.Take(3).ToList());
        await CutLogAsync(etcd, cluster);

        await Task.WhenAll(cluster.KillAsync(1), cluster.KillAsync(2), cluster.KillAsync(3)); // The disk of the third one is lost.
        Keep([1, 2, 4]);
        new[] { 1, 2, 4 }.ToList().ForEach(member => cluster.StartMember(member));
        await cluster.ReadyAsync(1, 2, 4);
        IReadOnlyList<MemberApi> members = [cluster.Member(4), cluster.Member(1), cluster.Member(2)];
        await requests.RepeatAsync(members);
        await requests.SendNewAsync(members);
        Assert.Empty(await etcd.RunAsync("get", "--prefix", "--keys-only", "ordo/snapshot/"));

        void Keep(int[] members)
        {
            if (!File.Exists($"{list}.all"))
            {
                File.Copy(list, $"{list}.all");
            }

            var file = JsonNode.Parse(File.ReadAllText($"{list}.all"))!;
            var all = file["cluster"]!["members"]!.AsArray();
            all.Where(member => !members.Contains((int)member!["id"]!)).ToList().ForEach(member => all.Remove(member));
            File.WriteAllText(list, file.ToJsonString());
        }
    }

    [Fact]
    public async Task An_etcd_that_was_set_back_is_noticed_before_an_id_is_given_twice()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(3, prepare: cluster => etcd.Order(cluster));
        await cluster.Member(1).NextAsync(Sequence);
        await etcd.RunAsync("snapshot", "save", "old");
        await cluster.Member(1).NextAsync(Sequence);
        await cluster.Member(3).SendAsync(HttpMethod.Get, $"v1/sequences/{Sequence}"); // It has the second one, too.
        await cluster.Process(3).StopAsync();
        Assert.NotEmpty(Directory.GetFiles(cluster.DataOf(3), "*.snap")); // It leaves no log behind.
        await etcd.RestoreAsync("old");
        Assert.Equal(1, await cluster.Process(1).ExitAsync());
        Assert.Contains("it was set back to an older snapshot", cluster.ErrorsOf(1)[^1], StringComparison.Ordinal);
        foreach (var member in new[] { 1, 3, 3 }) // Whatever starts them again, they have not forgotten.
        {
            Assert.Equal(1, await cluster.StartMember(member).ExitAsync());
            Assert.Contains(
                "it was set back to an older snapshot",
                cluster.ErrorsOf(member)[^1],
                StringComparison.Ordinal
            );
        }

        // What it has goes on below another prefix.
        await cluster.KillAsync(2);
        Directory.Delete(cluster.DataOf(2), recursive: true);
        Directory.Delete(cluster.DataOf(3), recursive: true);
        await RecoverAsync(etcd, cluster);
        foreach (var member in cluster.Members)
        {
            cluster.StartMember(member.Id);
            await cluster.ReadyAsync(member.Id);
        }

        Assert.Equal(13, (await cluster.Member(3).NextAsync(Sequence)).First);
        Assert.Equal(14, (await cluster.Member(1).NextAsync(Sequence)).First);
    }

    [Fact]
    public async Task A_member_that_was_killed_before_etcd_was_set_back_saves_what_is_left_there()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(1, prepare: cluster => etcd.Order(cluster));
        await cluster.Member(1).NextAsync(Sequence, count: 50);
        await etcd.RunAsync("snapshot", "save", "old");
        await cluster.Member(1).NextAsync(Sequence);
        var newest = (await etcd.RunAsync("get", "--prefix", "--keys-only", "ordo/log/")).Last(line => line.Length > 0)[
            "ordo/log/".Length..
        ];
        await Until.TrueAsync("the member has noted its newest batch", () =>
            File.ReadAllText(Path.Combine(cluster.DataOf(1), "etcd")).Contains(newest, StringComparison.Ordinal)
        );
        await cluster.KillAsync(1);
        await etcd.RestoreAsync("old");
        Assert.Equal(1, await cluster.StartMember(1).ExitAsync());

        await RecoverAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.ReadyAsync();
        Assert.Equal(61, (await cluster.Member(1).NextAsync(Sequence)).First);
    }

    [Fact]
    public async Task Addresses_and_prefixes_that_cannot_be_right_are_refused_before_anything_is_written()
    {
        using var folder = new TemporaryFolder();
        (await RunningProgram.RunOrdoAsync(folder.Path, "up", "--order", "etcd", "--etcd", "localhost")).SaysOnly(
            2,
            "--etcd is 'localhost'; allowed: host:port"
        );
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        await using var cluster = await ServedCluster.StartAsync(1, started: 0);
        foreach (var prefix in new[] { "team", "team/log/" })
        {
            var refused = await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "serve",
                "--member",
                "1",
                "--order",
                "etcd",
                "--etcd",
                "127.0.0.1:1",
                "--set",
                $"etcd:prefix={prefix}"
            );
            refused.SaysOnly(2, "a text that ends with /");
        }
    }

    [Fact]
    public async Task An_etcd_that_fills_up_is_said_with_what_helps()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(1, prepare: cluster =>
            etcd.Order(cluster, ("maxBytes", 16 * 1024 * 1024))
        );
        Answer? refused = null;
        await Until.TrueAsync("commands are refused", async () =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 50)
                    .Select(number => etcd.RunAsync("put", $"somebody-else-{number % 2}", new string('x', 100_000)))
            );
            refused = await cluster.Member(1).NextAsync(Sequence);
            return refused.Status == HttpStatusCode.ServiceUnavailable;
        });
        Assert.Contains("--auto-compaction-retention", refused!.Text, StringComparison.Ordinal);
        await etcd.RunAsync("del", "--prefix", "somebody-else");
        await etcd.RunAsync("compact", $"{await etcd.RevisionAsync()}");
        await Until.TrueAsync("commands are taken again", async () =>
            (await cluster.Member(1).NextAsync(Sequence)).Status == HttpStatusCode.OK
        );
    }

    [Fact]
    public async Task An_etcd_can_ask_for_a_certificate_and_a_user()
    {
        await using var etcd = await EtcdServers.StartAsync(isSecure: true);
        await etcd.RequireUserAsync("root:everything", "ordo:secret", prefix: "team/");
        await using var cluster = await ServedCluster.StartAsync(2, prepare: cluster =>
            etcd.Order(
                cluster,
                ("prefix", "team/"),
                ("user", "ordo:secret"),
                ("authority", etcd.Certificate),
                ("certificate", etcd.Certificate),
                ("key", etcd.Key)
            )
        );
        Assert.Equal(1, (await cluster.Member(1).NextAsync(Sequence)).First);
        Assert.Equal(2, (await cluster.Member(2).NextAsync(Sequence)).First);
        await cluster.KillAsync(1);
        var refused = await RunningProgram.RunOrdoAsync(
            cluster.Folder,
            "serve",
            "--member",
            "1",
            "--set",
            "etcd:user=ordo:wrong"
        );
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("authentication failed", refused.Errors[^1], StringComparison.Ordinal);
        Assert.Contains("(etcd:user)", refused.Errors[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_inside_a_program_takes_its_order_from_there_too()
    {
        await using var etcd = await EtcdServers.StartAsync();
        using var folder = new TemporaryFolder();
        var settings = new Dictionary<string, string>
        {
            ["Ordo__order"] = "etcd",
            ["Ordo__etcd__servers"] = etcd.Addresses,
            ["Count"] = "2",
            ["Every"] = "00:00:00.01",
        };
        string[] words = ["--contentRoot", folder.Path];
        Assert.Equal(
            ["ticket 1", "ticket 2"],
            Tickets(
                (
                    await RunningProgram.RunAsync(folder.Path, Repository.Built("Worker", "Worker"), words, settings)
                ).Succeeded()
            )
        );
        Assert.Equal(
            ["ticket 3", "ticket 4"],
            Tickets(
                (
                    await RunningProgram.RunAsync(folder.Path, Repository.Built("Worker", "Worker"), words, settings)
                ).Succeeded()
            )
        );

        static IEnumerable<string> Tickets(IEnumerable<string> lines) =>
            lines.Where(line => line.StartsWith("ticket", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_prefix_and_another_order_are_noticed()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(1, prepare: cluster => etcd.Order(cluster));
        await cluster.Member(1).NextAsync(Sequence);
        await cluster.KillAsync(1);
        var refused = await RunningProgram.RunOrdoAsync(
            cluster.Folder,
            "serve",
            "--member",
            "1",
            "--set",
            "etcd:prefix=other/"
        );
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains(
            "this is another etcd, or another prefix (etcd:prefix)",
            refused.Errors[^1],
            StringComparison.Ordinal
        );
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "serve",
                "--member",
                "1",
                "--set",
                "order=members",
                "--set",
                "etcd:servers="
            )
        ).SaysOnly(1, "comes from an etcd: start it with --order etcd");
    }

    [Fact]
    public async Task Two_clusters_below_one_prefix_do_not_mix()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var one = await ServedCluster.StartAsync(1, prepare: cluster => etcd.Order(cluster));
        await one.KillAsync(1);
        var refused = await RunningProgram.RunOrdoAsync(
            one.Folder,
            "serve",
            "--member",
            "1",
            "--data",
            "another",
            "--bootstrap"
        );
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains(
            "Give each cluster a prefix of its own (etcd:prefix)",
            refused.Errors[^1],
            StringComparison.Ordinal
        );

        // The first member of the other cluster is somewhere else, and the second one is not there yet.
        var ports = MemberPorts.Base(2);
        var members =
            $$"""[{"id":1,"address":"127.0.0.1","apiPort":{{ports}},"peerPort":{{ports + 1}},"data":"a"},{"id":2,"address":"127.0.0.1","apiPort":{{ports + 2}},"peerPort":{{ports + 3}},"data":"b"}]""";
        File.WriteAllText(
            Path.Combine(one.Folder, "other.json"),
            $$"""{"cluster":{"members":{{members}} },"order":"etcd","etcd":{"servers":"{{etcd.Addresses}}"} }"""
        );
        var second = await RunningProgram.RunOrdoAsync(
            one.Folder,
            "serve",
            "--config",
            "other.json",
            "--member",
            "2",
            "--bootstrap"
        );
        Assert.Equal(1, second.ExitCode);
        Assert.Contains(
            $"and the list of members here says 127.0.0.1:{ports + 1}",
            second.Errors[^1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_member_with_the_wrong_prefix_does_not_bootstrap_beside_its_running_peer()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(2, prepare: each => etcd.Order(each), started: 1);
        cluster.Configure("etcd", new JsonObject { ["servers"] = etcd.Addresses, ["prefix"] = "mistyped/" });
        cluster.StartMember(2);
        await Until.TrueAsync("member 2 reports its peer", () =>
            cluster.ErrorsOf(2).Any(line => line.Contains("member 1 already belongs to one", StringComparison.Ordinal))
        );
        Assert.False(await cluster.Member(2).IsReadyAsync());
        Assert.Equal(1, (await cluster.Member(1).NextAsync("invoices")).First);
    }

    [Fact]
    public async Task A_member_does_not_bootstrap_while_a_peer_accepts_connections_without_responding()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(2, prepare: each => etcd.Order(each), started: 0);
        using var stalledPeer = new TcpListener(IPAddress.Loopback, cluster.Member(2).PeerPort);
        stalledPeer.Start();
        cluster.StartMember(1);
        await Until.TrueAsync("member 1 reports its peer", () =>
            cluster.ErrorsOf(1).Any(line => line.Contains("member 2 may belong to one", StringComparison.Ordinal))
        );
        Assert.False(await cluster.Member(1).IsReadyAsync());

        stalledPeer.Stop();
        await cluster.ReadyAsync(1);
    }

    [Fact]
    public async Task No_etcd_and_no_cluster_in_it_are_said_to_operator_and_caller_until_that_is_mended()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await etcd.KillAsync(0);
        await using var cluster = await ServedCluster.StartAsync(
            2,
            prepare: cluster => etcd.Order(cluster),
            started: 0
        );
        await using var waiting = RunningProgram.Ordo(cluster.Folder, "serve", "--member", "2");
        await SaysAsync("whether etcd:servers is right");
        etcd.Start(0);
        await SaysAsync("See whether etcd:prefix is right");
        cluster.StartMember(1);
        await Until.TrueAsync("member 2 is ready", cluster.Member(2).IsReadyAsync);

        async Task SaysAsync(string words)
        {
            await waiting.ErrorAsync(line => line.Contains(words, StringComparison.Ordinal));
            var refused = await cluster.Member(2).NextAsync(Sequence);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.Status);
            Assert.Contains(words, refused.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_older_copy_of_a_directory_is_refused()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(1, prepare: cluster => etcd.Order(cluster));
        await cluster.KillAsync(1);
        (await RunningProgram.RunAsync(cluster.Folder, "cp", ["-r", cluster.DataOf(1), "copy"])).Succeeded();
        for (var start = 0; start < 2; start++)
        {
            cluster.StartMember(1);
            await cluster.ReadyAsync();
            await cluster.KillAsync(1);
        }

        var refused = await RunningProgram.RunOrdoAsync(cluster.Folder, "serve", "--member", "1", "--data", "copy");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("an older copy of the directory of member 1", refused.Errors[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_recovered_cluster_keeps_its_keys_however_far_its_age_lags_behind_the_calendar()
    {
        await using var etcd = await EtcdServers.StartAsync();
        await using var cluster = await ServedCluster.StartAsync(1, prepare: cluster => etcd.Order(cluster));
        await cluster.KillAsync(1);
        await etcd.RunAsync("put", "ordo/clock", "1000000"); // As after years in which no member ran.
        cluster.StartMember(1);
        await cluster.ReadyAsync();
        Assert.Equal(1, (await cluster.Member(1).NextAsync(Sequence, "kept")).First);
        await cluster.Process(1).StopAsync();

        await RecoverAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.ReadyAsync();
        Assert.Equal(12, (await cluster.Member(1).NextAsync(Sequence)).First);
        Assert.Equal(1, (await cluster.Member(1).NextAsync(Sequence, "kept")).First);
    }

    /// <summary>Keeps three members busy until all have a snapshot, and what it covers has left etcd.</summary>
    private static Task CutLogAsync(EtcdServers etcd, ServedCluster cluster) =>
        Until.TrueAsync("the log is cut", async () =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 100)
                    .Select(number =>
                        cluster
                            .Members[number % 3]
                            .NextAsync(new string('n', 200), $"{Guid.NewGuid():N}".PadRight(200, 'k'))
                    )
            );
            return await etcd.IsCutAsync();
        });

    /// <summary>Has what the first member holds go on below another prefix, ten ids further.</summary>
    private static async Task RecoverAsync(EtcdServers etcd, ServedCluster cluster)
    {
        Directory.Move(cluster.DataOf(1), $"{cluster.Folder}/left");
        etcd.Order(cluster, ("prefix", "again/"));
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "cluster",
                "recover",
                "left",
                "--config",
                "ordo.json",
                "--member",
                "1",
                "--data",
                cluster.DataOf(1),
                "--advance",
                "10"
            )
        ).Succeeded();
    }
}
