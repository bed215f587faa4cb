using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.TestKit.ZooKeeper;
using static Ordo.Server.Tests.Access.TestUsers;

namespace Ordo.Server.Tests.Access;

/// <summary>A member without a quorum may have missed a grant, so it must not deny a request for good.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class UnconfirmedDenialTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(2, opensZooKeeperPorts: true)
    {
        ConfigureOptions = options => options with { RequestDeadline = TimeSpan.FromSeconds(2) },
    };

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartAllAsync();
        var api = _cluster.CreateApiClient(1);
        var admin = await CreateUserAndGetAuthHeaderAsync(api, "root", "admin");
        await CreateUserAndGetAuthHeaderAsync(api, "reader", "read", admin);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Every_item_of_a_stream_frame_is_unavailable()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await _cluster.StopMemberAsync(2);
        using var channel = GrpcChannel.ForAddress(_cluster.CreateApiClient(1).BaseAddress);
        using var call = new SessionService.SessionServiceClient(channel).Execute(
            [new("authorization", "Bearer token-of-reader")],
            cancellationToken: cancellation
        );

        var next = new NextRequest { Name = "ids" };
        RequestItem[] items = [new() { RequestNumber = 1, Next = next }, new() { RequestNumber = 2, Next = next }];
        await call.RequestStream.WriteAsync(new ExecuteRequest { Items = { items } }, cancellation);
        await call.RequestStream.CompleteAsync();

        var frames = await _cluster.Clock.RunUntilAsync(
            call.ResponseStream.ReadAllAsync(cancellation).ToListAsync(cancellation).AsTask()
        );
        Assert.Equal(
            ["unavailable", "unavailable"],
            frames.SelectMany(frame => frame.Items).Select(item => item.Problem.Code)
        );
    }

    [Fact]
    public async Task ZooKeeper_client_is_disconnected_instead_of_failing_authentication()
    {
        var port = _cluster.MemberConfigEntries[0].ZooKeeperPort;
        await using var client = await ZkConnectionExtensions.ConnectAsync(port, request: null, ping: false);
        await _cluster.StopMemberAsync(2);

        await _cluster.Clock.RunUntilAsync(
            Assert.ThrowsAnyAsync<IOException>(() => client.SendAsync(ZkRequest.Auth("digest", "reader:new-token")))
        );
    }
}
