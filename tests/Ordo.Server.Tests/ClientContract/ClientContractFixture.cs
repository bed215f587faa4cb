using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Embedded;

namespace Ordo.Server.Tests.ClientContract;

/// <summary>Runs one real member, and provides a client for each transport (network and in-process).</summary>
/// <remarks>
/// Every test in this folder runs against both transports and expects the same behavior. Tests that share a fixture
/// include the transport in the names that they use.
/// </remarks>
public sealed class ClientContractFixture : IAsyncLifetime
{
    private readonly EmbeddedHostHarness _hosts = new();
    private readonly int _port = TestPortAllocator.AllocateTcp();
    private IHost _host = null!;
    private OrdoClient _networkClient = null!;

    internal MemberHost Member => _host.Services.GetRequiredService<EmbeddedMember>().MemberHost!;

    public async ValueTask InitializeAsync()
    {
        await StartMemberAsync();
        _networkClient = CreateNetworkClient(Eventually.DefaultTimeout);
    }

    public async ValueTask DisposeAsync()
    {
        await _networkClient.DisposeAsync();
        await _hosts.DisposeAsync();
    }

    internal IOrdoClient GetClient(Transport transport) =>
        transport == Transport.Network ? _networkClient : EmbeddedHostHarness.GetOrdoClient(_host);

    /// <summary>Returns the client that uses the other transport. Tests use it to simulate a second process.</summary>
    internal IOrdoClient GetOtherClient(Transport transport) =>
        GetClient(transport == Transport.Network ? Transport.InProcess : Transport.Network);

    internal OrdoClient CreateNetworkClient(TimeSpan timeout, bool useSessions = true, TimeProvider? clock = null) =>
        new(
            ClientSettings.FromOptions(
                new OrdoClientOptions
                {
                    Endpoints = { $"127.0.0.1:{_port}" },
                    Timeout = timeout,
                    UseSessions = useSessions,
                    StallTimeout = Eventually.DefaultTimeout,
                },
                clock ?? TimeProvider.System,
                Random.Shared
            )
        );

    internal OrdoClient CreateInProcessClient() => _host.Services.GetRequiredService<EmbeddedMember>().CreateClient();

    internal Task StopMemberAsync() => _host.StopAsync(TestContext.Current.CancellationToken);

    /// <summary>
    /// Restarts the member in a new host with the same data and port. The in-process client is a service of the host,
    /// so tests must get that client again afterward.
    /// </summary>
    internal async Task RestartMemberAsync()
    {
        await StopMemberAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
        await StartMemberAsync();
    }

    private async Task StartMemberAsync() =>
        _host = await _hosts.StartHostAsync(configure: options =>
        {
            options.ApiPort = _port;
            options.Timeout = Eventually.DefaultTimeout;
            options.RequestDeadline = Eventually.DefaultTimeout;
        });
}
