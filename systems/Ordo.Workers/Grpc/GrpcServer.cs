using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Workers.Grpc;

/// <summary>Hosts the gRPC services on one port. This project's <c>docs/TEXT.md</c> describes the protocol.</summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    /// <summary>How long shutdown waits by default for clients to read their pending responses.</summary>
    private static readonly TimeSpan DefaultShutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly KestrelHost _host;

    private GrpcServer(KestrelHost host) => _host = host;

    public int Port => _host.FirstHttpPort;

    /// <summary>Starts a server.</summary>
    /// <param name="address">The address to listen on. Port 0 selects a free port.</param>
    /// <param name="closeTimeout">
    /// How long shutdown waits for clients to read pending responses. The default is two seconds.
    /// </param>
    /// <exception cref="ListenException">The port cannot be listened on.</exception>
    public static async Task<GrpcServer> StartAsync(
        IPEndPoint address,
        CancellationToken cancellation,
        TimeSpan? closeTimeout = null
    )
    {
        var host = new KestrelHost(closeTimeout: closeTimeout ?? DefaultShutdownTimeout);
        host.ListenGrpc(address);
        host.AddGrpcService(new ReverseService(), GrpcServiceLimits.MaxMessageBytes);
        host.AddGrpcService(new SplitService(), GrpcServiceLimits.MaxMessageBytes);
        host.AddGrpcService(new IsPrimeService(host.StoppingToken), GrpcServiceLimits.MaxMessageBytes);
        host.AddGrpcService(new CombinedTextService(host.StoppingToken), GrpcServiceLimits.MaxMessageBytes);
        try
        {
            await host.StartAsync(cancellation);
            return new GrpcServer(host);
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
