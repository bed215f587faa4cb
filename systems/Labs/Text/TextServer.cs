using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Text;

/// <summary>Hosts the gRPC services on one port.</summary>
internal sealed class TextServer : IAsyncDisposable
{
    /// <summary>The maximum size of a request, which equals the gRPC default.</summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;

    /// <summary>How long shutdown waits by default for clients to read their pending responses.</summary>
    private static readonly TimeSpan DefaultShutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly KestrelHost _host;

    private TextServer(KestrelHost host) => _host = host;

    /// <summary>Starts a server.</summary>
    /// <param name="address">The address to listen on.</param>
    /// <param name="closeTimeout">
    /// How long shutdown waits for clients to read pending responses. The default is two seconds.
    /// </param>
    /// <exception cref="ListenException">The port cannot be listened on.</exception>
    public static async Task<TextServer> StartAsync(
        IPEndPoint address,
        CancellationToken cancellation,
        TimeSpan? closeTimeout = null
    )
    {
        var host = new KestrelHost(closeTimeout: closeTimeout ?? DefaultShutdownTimeout);
        host.ListenGrpc(address);
        host.AddGrpcService(new ReverseService(), MaxMessageBytes);
        host.AddGrpcService(new SplitService(), MaxMessageBytes);
        host.AddGrpcService(new IsPrimeService(host.StoppingToken), MaxMessageBytes);
        try
        {
            await host.StartAsync(cancellation);
            return new TextServer(host);
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Ends the streams that are open, and frees the port.</summary>
    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await _host.DisposeAsync();
    }
}
