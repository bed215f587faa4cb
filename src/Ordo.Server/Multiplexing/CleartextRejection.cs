using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Ordo.Server.Runtime;

namespace Ordo.Server.Multiplexing;

/// <summary>Explains the mistake to a client that sends plain HTTP to a TLS port.</summary>
/// <remarks>The response is a constant. The request is never parsed, so it cannot reach an endpoint.</remarks>
internal static class CleartextRejection
{
    /// <summary>The first byte of every TLS connection (RFC 8446, section 5.1).</summary>
    private const byte TlsHandshakeRecord = 0x16;

    private const string Message = "This port requires TLS. Use https:// instead of http://.\n";

    private static readonly byte[] Http1Response = Encoding.ASCII.GetBytes(
        "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n"
            + $"Content-Length: {Message.Length}\r\n\r\n{Message}"
    );

    /// <summary>
    /// A GOAWAY frame with the error INADEQUATE_SECURITY (RFC 9113, sections 6.8 and 7). Its fields are the length, the
    /// type, the flags, the stream, the last processed stream and the error code.
    /// </summary>
    private static readonly byte[] Http2Response = Convert.FromHexString(
        "000008" + "07" + "00" + "00000000" + "00000000" + "0000000C"
    );

    /// <summary>
    /// Passes a connection to <paramref name="serveTls"/>, or rejects it if it does not start with TLS.
    /// </summary>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serveTls, TimeProvider clock)
    {
        if (await AcceptOrRejectAsync(connection, clock))
        {
            await serveTls(connection);
        }
    }

    private static async Task<bool> AcceptOrRejectAsync(ConnectionContext connection, TimeProvider clock)
    {
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        using var ending = new TimeoutSource(
            ProtocolDetector.DetectionTimeout,
            clock,
            lifetime?.ConnectionClosedRequested ?? default
        );
        var input = connection.Transport.Input;
        try
        {
            var received = (await input.ReadAsync(ending.Token)).Buffer;
            var isTls = received.FirstSpan is [TlsHandshakeRecord, ..];
            var isHttp2 = Http2Preface.DetectProtocol(received) == DetectedProtocol.Http2;
            input.AdvanceTo(received.Start);
            if (isTls)
            {
                return true;
            }

            await connection.Transport.Output.WriteAsync(isHttp2 ? Http2Response : Http1Response, ending.Token);

            // Let the client close first. Closing with unread input resets the connection, which can lose the response.
            await input.CopyToAsync(Stream.Null, ending.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The client has disconnected or is silent, or the member is stopping.
        }

        return false;
    }
}
