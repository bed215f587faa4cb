using System.Net;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Text;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>A server in this process, and a channel to it.</summary>
internal sealed class TextServerFixture : IAsyncDisposable
{
    private readonly TextServer _server;
    private Task? _serverShutdownTask;

    private TextServerFixture(TextServer server, HostAndPort address)
    {
        _server = server;
        Address = address;
        ClientChannel = GrpcChannel.ForAddress(address.ToUri());
    }

    public HostAndPort Address { get; }

    public GrpcChannel ClientChannel { get; }

    /// <summary>Starts a server on a free port.</summary>
    public static Task<TextServerFixture> StartAsync() =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            try
            {
                return await StartAsync(FreeAddress.Allocate());
            }
            catch (ListenException failure)
            {
                throw new TestSetupException(failure.Message, failure);
            }
        });

    /// <summary>Starts a server on the given port.</summary>
    public static async Task<TextServerFixture> StartAsync(HostAndPort address)
    {
        var listenAddress = new IPEndPoint(IPAddress.Loopback, address.Port);
        return new(
            await TextServer.StartAsync(
                listenAddress,
                TestContext.Current.CancellationToken,
                Eventually.DefaultTimeout
            ),
            address
        );
    }

    /// <summary>Stops the server and leaves the channel open.</summary>
    public Task StopServerAsync() => _serverShutdownTask ??= _server.DisposeAsync().AsTask();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        ClientChannel.Dispose();
        await StopServerAsync();
    }
}
