using Ordo.Client;
using Ordo.Server.Tests.Embedded;

namespace Ordo.Server.Tests.Topics;

/// <summary>One member inside a program, and its two clients: that of the program itself, and one over gRPC.</summary>
public sealed class EmbeddedAndRemoteClientFixture : IAsyncLifetime
{
    private readonly EmbeddedHostHarness _hostHarness = new();

    internal IOrdoClient EmbeddedClient { get; private set; } = null!;

    internal OrdoClient RemoteClient { get; private set; } = null!;

    internal IOrdoClient GetClient(bool remote) => remote ? RemoteClient : EmbeddedClient;

    public async ValueTask InitializeAsync()
    {
        var port = FreePorts.AllocateTcp();
        EmbeddedClient = EmbeddedHostHarness.GetClient(
            await _hostHarness.StartAsync(configure: options => options.ApiPort = port)
        );
        RemoteClient = new OrdoClient(new OrdoClientOptions { Endpoints = { $"127.0.0.1:{port}" } });
    }

    public async ValueTask DisposeAsync()
    {
        await RemoteClient.DisposeAsync();
        await _hostHarness.DisposeAsync();
    }
}
