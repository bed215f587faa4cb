using Grpc.Net.Client;

namespace Ordo.Systems.Hosting;

/// <summary>The way to a server of gRPC (cleartext HTTP/2), whoever wrote it.</summary>
public static class ServerChannel
{
    private const int StandardMaxBytes = 4 * 1024 * 1024;

    /// <summary>Prepares it; a connection is made with the first call, and again after it broke.</summary>
    /// <param name="connections">How they are made; null for without a proxy.</param>
    /// <param name="maxReceiveBytes">The longest message it takes.</param>
    public static GrpcChannel To(
        Uri server,
        SocketsHttpHandler? connections = null,
        int maxReceiveBytes = StandardMaxBytes
    ) =>
        GrpcChannel.ForAddress(
            server,
            new GrpcChannelOptions
            {
                // With the handler alone the channel would refuse calls for up to two minutes after connections that
                // failed.
                HttpClient = new HttpClient(connections ?? new SocketsHttpHandler { UseProxy = false })
                {
                    Timeout = Timeout.InfiniteTimeSpan,
                },
                DisposeHttpClient = true,
                MaxReceiveMessageSize = maxReceiveBytes,
            }
        );
}
