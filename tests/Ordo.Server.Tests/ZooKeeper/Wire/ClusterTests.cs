using Ordo.Server.Access;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests the order of requests and the survival of sessions in a cluster of three members.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class ClusterTests : IAsyncLifetime
{
    private static readonly int[] MemberIds = [1, 2, 3];

    private readonly TestCluster _cluster = new(MemberIds.Length, opensZooKeeperPorts: true);
    private readonly string _path = $"/{Guid.NewGuid():N}";
    private int _leader;

    private int Follower => (_leader % 3) + 1;

    private int OtherFollower => (Follower % 3) + 1;

    public async ValueTask InitializeAsync() => _leader = await _cluster.StartAllAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pipelined_reads_on_a_follower_see_exactly_the_earlier_writes(bool restartsLeader)
    {
        await using var client = await ConnectAsync(Follower);
        await client.SucceedsAsync(Create(_path));
        var random = new Random(TestSeed.Get());
        var requests = Enumerable
            .Range(0, 1_000)
            .Select(_ => random.Next(10) == 0 ? GetData(_path) : SetData(_path, []));

        var pending = requests.Select(client.SendAsync).ToList();
        await pending[10];
        if (restartsLeader)
            await RestartAsync(_leader);

        var replies = await _cluster.Clock.RunUntilAsync(Task.WhenAll(pending));
        var version = 0;
        foreach (var reply in replies)
        {
            version += reply.OpCode == OpCode.SetData ? 1 : 0;
            Assert.Equal(version, reply.EnsureSuccess().Stat.Version);
        }

        Assert.Equal(replies.OrderBy(reply => reply.Zxid), replies);
    }

    [Fact]
    public async Task Member_that_cannot_catch_up_disconnects_instead_of_denying()
    {
        foreach (var (name, prefix) in new[] { ("root", ""), ("app", "/app") })
        {
            var grant = new CreateUserCommand(name, Authenticator.HashToken(name), [new(Permission.Admin, prefix)]);
            await _cluster.GetHost(_leader).SubmitAsync(Principal.System, grant, null, Eventually.DefaultTimeout);
        }

        ZkRequest[] requests = [Create("/a"), GetData("/a"), AddWatch("/a"), SetWatches(0, [], ["/a"], [])];
        var clients = await Task.WhenAll(requests.Select(_ => ConnectAsync(_leader)));
        await Task.WhenAll(clients.Select(client => client.SucceedsAsync(Auth("digest", "app:app"))));
        await using var newcomer = await ConnectAsync(_leader);
        await _cluster.StopFollowerAsync(Follower);
        await _cluster.StopFollowerAsync(OtherFollower);

        var failures = clients
            .Zip(requests, (client, request) => client.SendAsync(request))
            .Append(newcomer.SendAsync(Auth("digest", "new:token")))
            .Select(reply => Assert.ThrowsAsync<IOException>(() => reply));

        await _cluster.Clock.SkipUntilAsync(Task.WhenAll(failures));
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Event_precedes_every_reply_that_shows_a_write_from_another_member()
    {
        const int WriteCount = 100;
        await using var writer = await ConnectAsync(OtherFollower);
        await using var reader = await ConnectAsync(Follower);
        await reader.SucceedsAsync(Create(_path), AddWatch(_path));
        List<WatchedEvent> events = [];

        for (var version = 1; version <= WriteCount; version++)
        {
            var write = writer.SucceedsAsync(SetData(_path, []));
            while (!write.IsCompleted)
                AssertFollowsItsEvents(await reader.SucceedsAsync(GetData(_path)));
            await write;

            var synced = await reader.SucceedsAsync(Sync(), GetData(_path));
            AssertFollowsItsEvents(synced);
            Assert.Equal(version, synced.Stat.Version);
        }

        void AssertFollowsItsEvents(ZkReply read)
        {
            events.AddRange(reader.DrainEvents());
            Assert.Equal(read.Stat.Version, events.Count(watched => watched.Order < read.Order));
        }
    }

    [Fact]
    public async Task Session_moves_to_another_member_and_writes_of_its_old_connection_stop()
    {
        await using var old = await ConnectAsync(Follower);
        await old.SucceedsAsync(Create(_path, mode: CreateMode.Ephemeral));
        var writing = Assert.ThrowsAsync<IOException>(() =>
            Eventually.TrueAsync("the old connection to close", async () =>
            {
                await old.SucceedsAsync(Enumerable.Repeat(SetData(_path, []), 2_000));
                return false;
            })
        );

        await using var moved = await ConnectAsync(OtherFollower, old.ResumeRequest);
        var afterMove = await moved.GetStatAsync(_path);
        await writing;

        Assert.Equal(moved.Session.SessionId, afterMove.EphemeralOwner);
        await moved.SucceedsAsync(SetData(_path, [], afterMove.Version));
    }

    [Fact]
    public async Task First_handle_stays_connected_until_a_second_handle_closes_the_session()
    {
        await using var first = await ConnectAsync(Follower);
        await using var second = await ConnectAsync(OtherFollower, first.ResumeRequest);
        await first.SucceedsAsync(Sync(), Ping(), Exists("/"));

        await second.SucceedsAsync(CloseSession());

        await first.ClosesAsync();
    }

    [Fact]
    public async Task First_handle_gets_no_more_replies_once_a_second_handle_has_shortened_the_timeout()
    {
        await using var first = await ConnectAsync(Follower, new ConnectRequest { TimeoutMs = 40_000 });
        await using var second = await ConnectAsync(OtherFollower, first.ResumeRequest with { TimeoutMs = 30_000 });

        await Assert.ThrowsAsync<IOException>(() => first.SucceedsAsync(Sync(), Exists("/")));
    }

    [Fact]
    public async Task Restarted_member_resumes_a_session_and_reports_the_missed_change()
    {
        await using var client = await ConnectAsync(Follower);
        await using var writer = await ConnectAsync(_leader);
        await client.SucceedsAsync(Create(_path), GetData(_path, watch: true));

        await _cluster.StopMemberAsync(Follower);
        await client.ClosesAsync();
        await writer.SucceedsAsync(SetData(_path, []));
        await _cluster.StartAllAsync();

        await using var resumed = await ConnectAsync(Follower, client.ResumeRequest);
        await resumed.SucceedsAsync(SetWatches(client.LastZxid, data: [_path], exists: [], children: []));
        Assert.Equal([$"DataChanged {_path}"], await resumed.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Sessions_and_nodes_survive_a_restart_of_all_members_with_a_lower_packet_limit()
    {
        await using var client = await ConnectAsync(_leader);
        var created = await client.SucceedsAsync(Create2(_path, new byte[100_000], CreateMode.Ephemeral));

        _cluster.ConfigureOptions = options => options with { ZooKeeperMaxPacketBytes = 65_536 };
        await RestartAsync(MemberIds);

        await using var resumed = await ConnectAsync(Follower, client.ResumeRequest);
        Assert.Equal(created.Stat, await resumed.GetStatAsync(_path));
        await resumed.SucceedsAsync(GetData(_path));
        await Assert.ThrowsAsync<IOException>(() => resumed.SendAsync(SetData(_path, new byte[100_000])));
    }

    [Fact]
    public async Task Member_without_a_quorum_does_not_report_a_session_as_expired()
    {
        var unknownSession = new ConnectRequest { SessionId = long.MaxValue, TimeoutMs = 4_000 };
        await _cluster.StopMemberAsync(Follower);
        await _cluster.StopMemberAsync(OtherFollower);

        var failure = await Record.ExceptionAsync(() =>
            _cluster.Clock.SkipUntilAsync(ConnectAsync(_leader, unknownSession))
        );

        Assert.IsType<IOException>(failure);
    }

    private int GetPort(int member) => _cluster.MemberConfigEntries[member - 1].ZooKeeperPort;

    private Task<ZkConnection> ConnectAsync(int member, ConnectRequest? request = null) =>
        ZkConnectionExtensions.ConnectAsync(GetPort(member), request, ping: true);

    private async Task RestartAsync(params int[] members)
    {
        await Task.WhenAll(members.Select(_cluster.StopMemberAsync));
        await _cluster.StartAllAsync();
    }
}
