using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Workers.Grpc;

/// <summary>A port on which the three services and the combined service answer.</summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    /// <summary>A user who ends the server waits for that; only a client that reads nothing takes so long.</summary>
    private static readonly TimeSpan DefaultShutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly KestrelHost _host;

    private GrpcServer(KestrelHost host) => _host = host;

    public int Port => _host.FirstHttpPort;

    /// <summary>Listens.</summary>
    /// <param name="address">Where; port 0 is any that is free.</param>
    /// <param name="closeTimeout">
    /// How long clients have at the end to take what is on its way to them. Default 2 s.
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
