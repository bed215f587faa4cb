using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>
/// Gives each test a session and its own subtree on a shared server. Most tests also run on Apache ZooKeeper, which
/// proves that they expect the right behavior.
/// </summary>
[Collection(nameof(WireServers))]
public abstract class WireTest(Task<int> port) : IAsyncLifetime
{
    private readonly List<ZkConnection> _connections = [];

    protected static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    protected int Port { get; private set; }

    protected ZkConnection Client { get; private set; } = null!;

    /// <summary>The root of the test's subtree. It is the only node of the subtree that exists at first.</summary>
    protected string Root { get; } = $"/{Guid.NewGuid():N}";

    protected string Node => $"{Root}/node";

    protected string Child => $"{Node}/child";

    protected string Sibling => $"{Root}/sibling";

    public async ValueTask InitializeAsync()
    {
        Port = await port;
        Client = await ConnectAsync();
        await Client.SucceedsAsync(Create(Root));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
            await connection.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected async Task<ZkConnection> ConnectAsync(ConnectRequest? request = null, bool ping = true)
    {
        var connection = await ZkConnectionExtensions.ConnectAsync(Port, request, ping);
        _connections.Add(connection);
        return connection;
    }

    protected async Task AssertReportedAsExpiredAsync(ConnectRequest request)
    {
        var connection = await ConnectAsync(request);
        Assert.Equal((0L, 0), (connection.Session.SessionId, connection.Session.TimeoutMs));
        Assert.Equal(new byte[16], connection.Session.Password);
        await connection.ClosesAsync();
    }
}
