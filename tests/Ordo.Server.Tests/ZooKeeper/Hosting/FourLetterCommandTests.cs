using System.Net;
using System.Net.Sockets;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Hosting;

[Kind(TestKind.RealTime)]
public sealed class FourLetterCommandTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Commands_and_metrics_describe_sessions_nodes_and_watches()
    {
        await using var member = await ZooKeeperMember.StartAsync(options =>
            options with
            {
                Clock = TimeProvider.System,
            }
        );
        var client = await member.ConnectAsync(ping: false);
        var id = $"0x{client.Session.SessionId:x}";
        await client.SucceedsAsync(AddWatch("/a"), Create("/a", mode: CreateMode.Ephemeral));

        const string Summary =
            @"Latency min/avg/max: \d+/\d+\.\d+/[1-9]\d*\nReceived: 2\nSent: 3\nConnections: 1\nOutstanding: 0\n"
            + @"Zxid: 0x[1-9a-f][0-9a-f]*\nMode: standalone\nNode count: 5\n";
        const string Connection = @" /127.0.0.1:\d+\[1\]\(queued=0,recved=2,sent=3";
        (string Command, string Pattern)[] expected =
        [
            ("ruok", "imok"),
            ("isro", "rw"),
            ("abcd", ""),
            ("envi", @"Environment:\nzookeeper.version=3.8.0-ordo-(.+\n)+"),
            ("srvr", $@"Zookeeper version: 3.8.0-[A-Za-z0-9.-]+, built on \d\d/\d\d/\d+ \d\d:\d\d GMT\n{Summary}"),
            ("stat", $@"Zookeeper version: 3.8.0-.+\nClients:\n{Connection}\)\n\n{Summary}"),
            ("cons", $@"{Connection},sid={id},est=\d+,to=40000,minlat=\d+,avglat=\d+,maxlat=\d+\)\n\n"),
            ("conf", $@"clientPort={member.Port}\n(\w+=.+\n)+serverId=1\n"),
            ("dirs", @"datadir_size: [1-9]\d+\nlogdir_size: [1-9]\d+\n"),
            ("dump", $@".+\nSessions with Ephemerals \(1\):\n{id}:\n\t/a\nConnections dump:\n.+ sessionId: {id}\n"),
            ("wchs", @"1 connections watching 1 paths\nTotal watches:1\n"),
            ("wchc", $@"{id}\n\t/a\n\n"),
            ("wchp", $@"/a\n\t{id}\n\n"),
        ];
        foreach (var (command, pattern) in expected)
        {
            Assert.Matches($@"\A{pattern}\z", await member.SendCommandAsync(command));
        }

        AssertHasLines(
            await member.SendCommandAsync("mntr"),
            "zk_server_state\tstandalone",
            "zk_packets_received\t2",
            "zk_packets_sent\t3",
            "zk_num_alive_connections\t1",
            "zk_znode_count\t5",
            "zk_watch_count\t1",
            "zk_ephemerals_count\t1"
        );
        AssertHasLines(
            (await member.Api.GetAsync("/metrics")).BodyText,
            "ordo_zookeeper_connections{} 1",
            "ordo_zookeeper_watches{} 1",
            "ordo_tree_nodes{} 5"
        );
    }

    [Fact]
    public async Task Statistics_of_the_port_and_of_connections_are_reset_separately()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        var client = await member.ConnectAsync(ping: false);
        await client.SucceedsAsync(Ping());
        Assert.Equal("Server stats reset.\n", await member.SendCommandAsync("srst"));
        await client.SucceedsAsync(Ping());
        Assert.Matches("(?s)recved=2,sent=2.*Received: 1\nSent: 1\n", await member.SendCommandAsync("stat"));

        Assert.Equal("Connection stats reset.\n", await member.SendCommandAsync("crst"));
        Assert.Matches("(?s)recved=0,sent=0.*Received: 1\nSent: 1\n", await member.SendCommandAsync("stat"));
    }

    [Fact]
    public async Task Long_list_is_truncated_and_reaches_a_client_that_has_closed_its_side()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        string[] paths = [.. Enumerable.Range(0, 11_000).Select(i => $"/{i}")];
        await (await member.ConnectAsync()).SucceedsAsync(SetWatches(0, data: [], exists: paths, children: []));

        using var tool = new TcpClient();
        await tool.ConnectAsync(IPAddress.Loopback, member.Port, TestCancellationToken);
        using var reader = new StreamReader(tool.GetStream());
        await reader.BaseStream.WriteAsync("wchc\n"u8.ToArray(), TestCancellationToken);
        tool.Client.Shutdown(SocketShutdown.Send);

        var lines = (await reader.ReadToEndAsync(TestCancellationToken)).TrimEnd().Split('\n');
        Assert.Equal((10_001, "(The list is truncated.)"), (lines.Length, lines[^1]));
    }

    [Theory]
    [InlineData("ruok", "wchs is not executed because it is not in the whitelist.")]
    [InlineData("ruok, wchs", "Total watches:0")]
    [InlineData("*", "Total watches:0")]
    public async Task Cluster_with_users_answers_only_the_listed_commands(string allowed, string expected)
    {
        await using var member = await ZooKeeperMember.StartAsync(options =>
            options with
            {
                ZooKeeperFourLetterCommands = allowed.Split(", "),
            }
        );
        await member.SetUserAsync("root", Permission.Admin);
        AssertHasLines(await member.SendCommandAsync("wchs"), expected);
    }

    [Fact]
    public async Task Member_reports_its_role_only_while_it_has_a_quorum()
    {
        await using var cluster = new TestCluster(2, opensZooKeeperPorts: true);
        await cluster.StartMemberAsync(1);
        Assert.Equal("imok", await SendAsync(1, "ruok"));
        Assert.Equal("This ZooKeeper instance is not currently serving requests\n", await SendAsync(1, "srvr"));

        await cluster.StartAllAsync();
        string[] expected = ["zk_server_state\tleader", "zk_server_state\tfollower", "zk_synced_followers\t1"];
        await cluster.Clock.RunUntilAsync(Eventually.TrueAsync("the leader has a follower", async () =>
            {
                var output = await SendAsync(1, "mntr") + await SendAsync(2, "mntr");
                return !expected.Except(output.Split('\n')).Any();
            }));

        await cluster.StopMemberAsync(2);
        await cluster.Clock.SkipUntilAsync(
            Eventually.TrueAsync("the member stops serving", async () => await SendAsync(1, "isro") == "null")
        );

        Task<string> SendAsync(int id, string command) =>
            ZkConnection.SendCommandAsync(
                cluster.MemberConfigEntries[id - 1].ZooKeeperPort,
                command,
                tls: null,
                TestCancellationToken
            );
    }

    private static void AssertHasLines(string text, params string[] lines) =>
        Assert.All(lines, line => Assert.Contains(line, text.Split('\n')));
}
