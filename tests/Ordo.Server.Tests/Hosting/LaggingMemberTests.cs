using System.Net;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests a follower that receives nothing from its peers, and has missed an acknowledged write.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class LaggingMemberTests : IAsyncLifetime
{
    private const int SessionTimeoutMs = 20_000;

    /// <summary>A member advertises its own peer port, so its proxy needs the same port on another address.</summary>
    private const string ProxyAddress = "127.0.0.2";

    private readonly TestCluster _cluster = new(3, opensZooKeeperPorts: true);
    private readonly Dictionary<int, ResponseDroppingProxy> _peerProxies = [];
    private int _leader;

    private int Follower => (_leader % 3) + 1;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), $"macOS has no loopback address {ProxyAddress}.");
        foreach (var member in _cluster.MemberConfigEntries)
        {
            _peerProxies[member.Id] = new ResponseDroppingProxy(
                member.PeerPort,
                new IPEndPoint(IPAddress.Parse(ProxyAddress), member.PeerPort)
            );
        }

        _cluster.ConfigureOptions = options =>
            options with
            {
                Members = [.. options.Members.Select(member => member with { Address = ProxyAddress })],
                ListenAddress = "127.0.0.1",
                RequestDeadline = TimeSpan.FromSeconds(5),
            };
        _leader = await _cluster.StartAllAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await Task.WhenAll(_peerProxies.Values.Select(proxy => proxy.DisposeAsync().AsTask()));
    }

    [Theory]
    [InlineData("/v1/nodes/missed")]
    [InlineData("/v1/tree/children/missed")]
    [InlineData("/v1/tree/subtree/missed")]
    public async Task Tree_read_fails_rather_than_miss_an_acknowledged_write(string url)
    {
        var api = _cluster.CreateApiClient(Follower);
        Assert.Equal(HttpStatusCode.NotFound, (await api.GetAsync(url)).Status);
        await CreateNodeWithoutFollowerAsync("/missed");
        Assert.Equal(HttpStatusCode.OK, (await _cluster.CreateApiClient(_leader).GetAsync(url)).Status);

        var response = await _cluster.Clock.SkipUntilAsync(api.GetAsync(url));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.Status);
    }

    [Fact]
    public async Task ZooKeeper_sync_fails_rather_than_miss_an_acknowledged_write()
    {
        await using var client = await ConnectAsync(Follower);
        await client.SucceedsAsync(Sync());
        await CreateNodeWithoutFollowerAsync("/missed");
        await client.FailsAsync(ZkError.NoNode, Exists("/missed"));

        await Assert.ThrowsAsync<IOException>(() => _cluster.Clock.SkipUntilAsync(client.SendAsync(Sync())));
    }

    [Fact]
    public async Task ZooKeeper_session_gets_no_reply_after_a_quarter_of_its_timeout()
    {
        await using var client = await ConnectAsync(Follower);
        await client.SucceedsAsync(Sync());
        await CreateNodeWithoutFollowerAsync("/missed");

        // The limit must hold even if the timer that renews the session is late.
        _cluster.Clock.AdvanceWithoutFiringTimers(TimeSpan.FromMilliseconds(SessionTimeoutMs) / 4);
        await client.FailsAsync(ZkError.NoNode, Exists("/missed"));
        _cluster.Clock.AdvanceWithoutFiringTimers(TimeSpan.FromMilliseconds(1));
        var reply = client.SendAsync(Exists("/missed"));
        await Eventually.TrueAsync("the request ends or waits for a renewal", () =>
            Task.FromResult(reply.IsCompleted || _cluster.CountPendingCommands(Follower) > 0)
        );

        await Assert.ThrowsAsync<IOException>(() => _cluster.Clock.SkipUntilAsync(reply));
    }

    private async Task CreateNodeWithoutFollowerAsync(string path)
    {
        _peerProxies[Follower].StartDroppingRequests();
        await using var writer = await ConnectAsync(_leader);
        await writer.SucceedsAsync(Create(path));
    }

    private Task<ZkConnection> ConnectAsync(int member) =>
        ZkConnectionExtensions.ConnectAsync(
            _cluster.MemberConfigEntries[member - 1].ZooKeeperPort,
            new ConnectRequest { TimeoutMs = SessionTimeoutMs },
            ping: false
        );
}
