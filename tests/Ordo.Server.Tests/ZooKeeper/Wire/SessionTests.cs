using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests the handshake, reply headers and the lifetime of sessions.</summary>
public abstract class SessionTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : SessionTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : SessionTests(servers.GetZooKeeperPortAsync());

    [Theory]
    [InlineData(-1, 4_000)]
    [InlineData(0, 4_000)]
    [InlineData(3_999, 4_000)]
    [InlineData(12_345, 12_345)]
    [InlineData(int.MaxValue, 40_000)]
    public async Task Timeout_is_clamped(int requested, int granted) =>
        Assert.Equal(granted, (await ConnectAsync(new() { TimeoutMs = requested })).Session.TimeoutMs);

    [Theory]
    [InlineData(null, null)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    public async Task Connect_reply_has_the_read_only_flag_only_if_the_request_has_it(bool? sent, bool? received)
    {
        var session = (await ConnectAsync(new() { ReadOnly = sent })).Session;

        Assert.Equal((0, 16, received), (session.ProtocolVersion, session.Password.Length, session.ReadOnly));
        Assert.NotEqual(Client.Session.SessionId, session.SessionId);
        Assert.NotEqual(Client.Session.Password, session.Password);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(-1L)]
    public Task Unknown_session_is_reported_as_expired(long id) =>
        AssertReportedAsExpiredAsync(Client.ResumeRequest with { SessionId = id });

    [Fact]
    public async Task Timeout_is_renegotiated_on_resume() =>
        Assert.Equal(35_000, (await ConnectAsync(Client.ResumeRequest with { TimeoutMs = 35_000 })).Session.TimeoutMs);

    [Fact]
    public async Task Close_deletes_the_ephemeral_nodes_and_ends_the_session()
    {
        var owner = await ConnectAsync();

        await owner.SucceedsAsync(Create(Node, mode: CreateMode.Ephemeral), CloseSession());

        await Client.FailsAsync(ZkError.NoNode, Exists(Node));
        await owner.ClosesAsync();
        await AssertReportedAsExpiredAsync(owner.ResumeRequest);
    }

    [Fact]
    public async Task Wrong_password_is_reported_as_expired_and_the_session_survives()
    {
        foreach (var password in new[] { new byte[16], Client.Session.Password[..8], [], null })
            await AssertReportedAsExpiredAsync(Client.ResumeRequest with { Password = password });

        Assert.Equal(Client.Session.SessionId, (await ConnectAsync(Client.ResumeRequest)).Session.SessionId);
    }

    [Fact]
    public Task Client_with_a_future_zxid_is_disconnected_without_a_reply() =>
        Assert.ThrowsAsync<IOException>(() =>
            ZkConnection.ConnectAsync(
                Port,
                new() { LastZxid = Client.LastZxid + 1_000_000 },
                cancellationToken: TestCancellationToken
            )
        );

    [Fact]
    public async Task Resume_keeps_the_session_and_closes_the_old_connection()
    {
        await Client.SucceedsAsync(Create(Node, mode: CreateMode.Ephemeral));

        var resumed = await ConnectAsync(Client.ResumeRequest);

        Assert.Equal(Client.Session.SessionId, resumed.Session.SessionId);
        Assert.Equal(Client.Session.Password, resumed.Session.Password);
        await Client.ClosesAsync();
        Assert.Equal(Client.Session.SessionId, (await resumed.GetStatAsync(Node)).EphemeralOwner);
    }

    [Fact]
    public async Task Write_carries_its_own_zxid_and_reads_carry_the_latest()
    {
        var writer = await ConnectAsync();
        var writes = await Task.WhenAll(writer.SendAsync(Create(Node)), writer.SendAsync(SetData(Node, [1])));

        var ping = await Client.SucceedsAsync(Ping());
        var read = await Client.SucceedsAsync(GetData(Node));

        Assert.Equal((writes[0].Zxid, writes[1].Zxid), (read.Stat.Czxid, read.Stat.Mzxid));
        Assert.InRange(ping.Zxid, writes[1].Zxid, read.Zxid);
    }

    [Fact]
    public async Task Failed_write_consumes_a_zxid()
    {
        foreach (var request in new[] { Create(Root), Delete(Node), Multi(Check(Node)) })
        {
            var previous = Client.LastZxid;
            Assert.InRange((await Client.SendAsync(request)).Zxid, previous + 1, long.MaxValue);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-77)]
    [InlineData(int.MinValue)]
    public async Task Any_xid_is_echoed(int xid) =>
        Assert.Equal(xid, (await Client.SucceedsAsync(new ZkRequest(OpCode.Exists, Root, false) { Xid = xid })).Xid);

    [Fact]
    public async Task One_address_can_open_many_connections()
    {
        for (var i = 0; i < 70; i++)
            await (await ConnectAsync()).SucceedsAsync(Ping());
    }
}
