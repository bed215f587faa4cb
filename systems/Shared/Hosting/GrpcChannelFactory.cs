using Grpc.Net.Client;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Creates channels to gRPC servers that use HTTP/2 without TLS.</summary>
internal static class GrpcChannelFactory
{
    private const int DefaultMaxReceiveBytes = 4 * 1024 * 1024;

    /// <summary>Creates a channel. It connects on the first call, and reconnects after a failure.</summary>
    /// <param name="handler">The HTTP handler, or null for one that uses no proxy.</param>
    /// <param name="maxReceiveBytes">The maximum size of a response message.</param>
    public static GrpcChannel Create(
        Uri server,
        SocketsHttpHandler? handler = null,
        int maxReceiveBytes = DefaultMaxReceiveBytes
    ) =>
        GrpcChannel.ForAddress(
            server,
            new GrpcChannelOptions
            {
                // Passing an HttpClient disables the channel's reconnect backoff, which would reject calls for up to
                // two minutes after failed connection attempts.
                HttpClient = new HttpClient(handler ?? new SocketsHttpHandler { UseProxy = false })
                {
                    Timeout = Timeout.InfiniteTimeSpan,
                },
                DisposeHttpClient = true,
                MaxReceiveMessageSize = maxReceiveBytes,
            }
        );
}
