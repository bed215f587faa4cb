using Ordo.Client;
using Ordo.Server.Tests.Embedded;

namespace Ordo.Server.Tests.Topics;

/// <summary>One member inside a program, and its two clients: that of the program itself, and one over gRPC.</summary>
public sealed class EmbeddedAndRemoteClientFixture : IAsyncLifetime
{
    private readonly EmbeddedHostHarness _embeddedHostHarness = new();

    internal IOrdoClient EmbeddedClient { get; private set; } = null!;

    internal OrdoClient RemoteClient { get; private set; } = null!;

    internal IOrdoClient GetClient(bool remote) => remote ? RemoteClient : EmbeddedClient;

    public async ValueTask InitializeAsync()
    {
        var port = TestPortAllocator.AllocateTcp();
        EmbeddedClient = EmbeddedHostHarness.GetOrdoClient(
            await _embeddedHostHarness.StartHostAsync(configure: options => options.ApiPort = port)
        );
        RemoteClient = new OrdoClient(new OrdoClientOptions { Endpoints = { $"127.0.0.1:{port}" } });
    }

    public async ValueTask DisposeAsync()
    {
        await RemoteClient.DisposeAsync();
        await _embeddedHostHarness.DisposeAsync();
    }
}
