using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Workers.Grpc;

/// <summary>A port on which the three services and the facade answer.</summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    /// <summary>A user who ends the server waits for that; only a client that reads nothing takes so long.</summary>
    private static readonly TimeSpan DefaultCloseTimeout = TimeSpan.FromSeconds(2);

    private readonly ServerPorts _port;

    private GrpcServer(ServerPorts port) => _port = port;

    public int Port => _port.Port;

    /// <summary>Listens.</summary>
    /// <param name="address">Where; port 0 is any that is free.</param>
    /// <param name="closeTimeout">
    /// How long clients have at the end to take what is on its way to them. Default 2 s.
    /// </param>
    /// <exception cref="PortException">The port cannot be listened on.</exception>
    public static async Task<GrpcServer> StartAsync(
        IPEndPoint address,
        CancellationToken cancellation,
        TimeSpan? closeTimeout = null
    )
    {
        var port = new ServerPorts(closeTimeout: closeTimeout ?? DefaultCloseTimeout);
        port.ListenGrpc(address);
        port.Add(new ReverseService(), WorkLimits.MessageBytes);
        port.Add(new SplitService(), WorkLimits.MessageBytes);
        port.Add(new IsprimeService(port.Stopping), WorkLimits.MessageBytes);
        port.Add(new FacadeService(port.Stopping), WorkLimits.MessageBytes);
        try
        {
            await port.StartAsync(cancellation);
            return new GrpcServer(port);
        }
        catch
        {
            await port.DisposeAsync();
            throw;
        }
    }

    /// <summary>Ends the streams that are open, and frees the port.</summary>
    public async ValueTask DisposeAsync()
    {
        await _port.StopAsync();
        await _port.DisposeAsync();
    }
}
