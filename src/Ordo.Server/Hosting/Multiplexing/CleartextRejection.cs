using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Ordo.Server.Multiplexing;

/// <summary>Explains the mistake to a client that sends plain HTTP to a TLS port.</summary>
/// <remarks>The response is a constant. The request is never parsed, so it cannot reach an endpoint.</remarks>
internal static class CleartextRejection
{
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

    /// <summary>Passes a connection to <paramref name="serveTls"/>, unless it starts with plain HTTP.</summary>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serveTls, TimeProvider clock)
    {
        var protocol = await ProtocolDetector.DetectAsync(connection, clock);
        if (protocol is DetectedProtocol.Http1 or DetectedProtocol.Http2)
        {
            await RejectAsync(connection, protocol is DetectedProtocol.Http1 ? Http1Response : Http2Response, clock);
        }
        else if (protocol is not null)
        {
            await serveTls(connection);
        }
    }

    private static async Task RejectAsync(ConnectionContext connection, byte[] response, TimeProvider clock)
    {
        using var timeout = ProtocolDetector.StartTimeout(connection, clock);
        try
        {
            await connection.Transport.Output.WriteAsync(response, timeout.Token);

            // Let the client close first. Closing with unread input resets the connection, which can lose the response.
            await connection.Transport.Input.CopyToAsync(Stream.Null, timeout.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The client has disconnected or is silent, or the member is stopping.
        }
    }
}
