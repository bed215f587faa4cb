using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;

namespace Ordo.Cli.Api;

/// <summary>What became of one request on one connection.</summary>
internal readonly record struct HttpExchangeOutcome(ApiResponse? Response, bool WasRequestSent, string ConnectionError);

/// <summary>One request and its answer over a connection of their own, in HTTP/1.1.</summary>
/// <remarks>
/// A verb is a process that sends one request: from a cold start a bare blocking socket takes 12 ms of processor time,
/// an awaited one 30 ms and <see cref="HttpClient"/> 50 ms, mostly to compile generic code. It also tells whether a
/// failed request was sent.
/// </remarks>
internal static class HttpExchange
{
    // Several round trips around the world, with a lost packet.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The trouble with a server that no further attempt mends.</summary>
    public const string UntrustedCertificateError =
        "has a certificate that this machine does not trust; SSL_CERT_FILE names a file of roots to trust";

    private const string TimeoutError = "did not answer in time";

    public static HttpExchangeOutcome Send(ApiServerAddress server, ApiRequest request, TimeSpan timeout)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var timeoutSource = new CancellationTokenSource(timeout < ConnectTimeout ? timeout : ConnectTimeout);

        // Closing the socket ends the blocking call that is under way.
        using var registration = timeoutSource.Token.Register(static socket => ((Socket)socket!).Dispose(), socket);
        var isConnected = false;
        try
        {
            socket.Connect(server.EndPoint);
            using var stream = OpenStream(server, socket);
            isConnected = true;
            timeoutSource.CancelAfter(timeout);
            stream.Write([.. BuildRequestHead(server, request), .. request.Body.Bytes.Span]);
            return new HttpExchangeOutcome(HttpResponseParser.Read(stream), WasRequestSent: true, "");
        }
        catch (Exception failure)
            when (failure is SocketException or IOException or ObjectDisposedException or AuthenticationException)
        {
            var error = timeoutSource.IsCancellationRequested ? TimeoutError : DescribeError(failure);
            return new HttpExchangeOutcome(null, isConnected, error);
        }
    }

    private static Stream OpenStream(ApiServerAddress server, Socket socket)
    {
        var networkStream = new NetworkStream(socket);
        if (!server.UsesTls)
        {
            return networkStream;
        }

        var hasCertificate = false;
        var sslStream = new SslStream(networkStream, leaveInnerStreamOpen: false, (_, _, _, errors) =>
        {
            hasCertificate = true;
            return errors == SslPolicyErrors.None;
        });
        try
        {
            sslStream.AuthenticateAsClient(
                server.Host,
                ClientCredentials.GetCertificates(),
                checkCertificateRevocation: false
            );
        }
        catch (AuthenticationException failure) when (!hasCertificate)
        {
            throw new ServerWithoutTlsException(failure);
        }

        return sslStream;
    }

    /// <summary>
    /// What keeps a server from taking a connection, in a few words behind its name; null when it takes one.
    /// </summary>
    public static string? ProbeConnection(ApiServerAddress server, TimeSpan timeout)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var timeoutSource = new CancellationTokenSource(timeout);
        using var registration = timeoutSource.Token.Register(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            socket.Connect(server.EndPoint);
            return null;
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            return timeoutSource.IsCancellationRequested ? TimeoutError : DescribeError(failure);
        }
    }

    private static byte[] BuildRequestHead(ApiServerAddress server, ApiRequest request)
    {
        var text = new StringBuilder(256);
        text.Append(request.Method).Append(' ').Append(request.Path).Append(" HTTP/1.1\r\n");
        text.Append("Host: ").Append(server).Append("\r\nConnection: close\r\nAccept: application/json\r\n");
        if (ClientCredentials.BearerToken is { Length: > 0 } token)
        {
            text.Append("Authorization: Bearer ").Append(token).Append("\r\n");
        }

        if (request.IdempotencyKey is not null)
        {
            text.Append("Idempotency-Key: ").Append(request.IdempotencyKey).Append("\r\n");
        }

        if (request.Body.ContentType is { Length: > 0 } contentType)
        {
            text.Append("Content-Type: ").Append(contentType).Append("\r\n");
        }

        if (request.Method is not "GET")
        {
            text.Append("Content-Length: ").Append(request.Body.Bytes.Length).Append("\r\n");
        }

        return Encoding.UTF8.GetBytes(text.Append("\r\n").ToString());
    }

    private sealed class ServerWithoutTlsException(Exception cause) : IOException("The server speaks no TLS.", cause);

    private static string DescribeError(Exception failure) =>
        failure is AuthenticationException ? UntrustedCertificateError
        : failure is ServerWithoutTlsException ? "speaks no TLS: name it with http://"
        : (failure as SocketException ?? failure.InnerException as SocketException) switch
        {
            { SocketErrorCode: SocketError.ConnectionRefused } => "refused the connection",
            { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain } =>
                "is not known: no such host",
            null => "sent no whole answer",
            _ => "broke the connection",
        };
}
