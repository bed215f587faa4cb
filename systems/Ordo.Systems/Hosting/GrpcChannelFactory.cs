using Grpc.Net.Client;

namespace Ordo.Systems.Hosting;

/// <summary>The way to a server of gRPC (cleartext HTTP/2), whoever wrote it.</summary>
public static class GrpcChannelFactory
{
    private const int DefaultMaxReceiveBytes = 4 * 1024 * 1024;

    /// <summary>Prepares it; a connection is made with the first call, and again after it broke.</summary>
    /// <param name="handler">How they are made; null for without a proxy.</param>
    /// <param name="maxReceiveBytes">The longest message it takes.</param>
    public static GrpcChannel Create(
        Uri server,
        SocketsHttpHandler? handler = null,
        int maxReceiveBytes = DefaultMaxReceiveBytes
    ) =>
        GrpcChannel.ForAddress(
            server,
            new GrpcChannelOptions
            {
                // With the handler alone the channel would refuse calls for up to two minutes after connections that
                // failed.
                HttpClient = new HttpClient(handler ?? new SocketsHttpHandler { UseProxy = false })
                {
                    Timeout = Timeout.InfiniteTimeSpan,
                },
                DisposeHttpClient = true,
                MaxReceiveMessageSize = maxReceiveBytes,
            }
        );
}
