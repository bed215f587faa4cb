using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Server.Multiplexing;

/// <summary>One port for HTTP/1.1 and HTTP/2; binding, stopping and limits are Kestrel's own.</summary>
/// <remarks>With TLS, a client says in the handshake which it speaks (ALPN), and one endpoint of Kestrel serves both.
/// Without, an endpoint speaks one of the two: the one that owns the port speaks HTTP/1.1, looks at the first bytes of
/// each connection, and hands those of HTTP/2 with prior knowledge to an endpoint without a socket.</remarks>
internal sealed class MultiProtocolPort(ConnectionLimiter limiter, ConnectionLimiter pendingLimiter, TimeProvider time)
{
    private readonly ProtocolDetector _protocolDetector = new(pendingLimiter, time);

    public long ProtocolDetectionTimeoutCount => _protocolDetector.TimedOutCount;

    /// <summary>What Kestrel needs among its services for <see cref="Listen"/>.</summary>
    public static void AddServices(IServiceCollection services) =>
        services
            .AddSingleton<IConnectionListenerFactory, ConnectionHandoffEndPoint.ListenerFactory>()
            .AddSingleton<IConnectionListenerFactory, ConnectionLimitedEndPoint.ListenerFactory>();

    /// <summary>Listens at an address for both protocols; without <paramref name="tls"/>, in cleartext.</summary>
    public void Listen(KestrelServerOptions kestrel, IPEndPoint address, TlsHandshakeCallbackOptions? tls = null)
    {
        var port = new ConnectionLimitedEndPoint(address.Address, address.Port, limiter);
        if (tls is null)
        {
            ListenCleartext(kestrel, port);
            return;
        }

        tls.HandshakeTimeout = ProtocolDetector.DetectionTimeout;
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            listen.UseHttps(tls);
        });
    }

    private void ListenCleartext(KestrelServerOptions kestrel, ConnectionLimitedEndPoint port)
    {
        var handoff = new ConnectionHandoffEndPoint(port);
        kestrel.Listen(handoff, listen => listen.Protocols = HttpProtocols.Http2);
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(http1 => connection => DispatchByProtocolAsync(connection, http1, handoff));
        });
    }

    private async Task DispatchByProtocolAsync(
        ConnectionContext connection,
        ConnectionDelegate http1,
        ConnectionHandoffEndPoint http2
    )
    {
        var protocol = await _protocolDetector.DetectAsync(connection);
        if (protocol is DetectedProtocol.Http2)
        {
            await http2.HandOffAndWaitForCloseAsync(connection);
        }
        else if (protocol is DetectedProtocol.Http1)
        {
            try
            {
                Http10ContentLengthFix.Apply(connection);
            }
            catch (ConnectionResetException)
            {
                return; // Nobody is left to answer.
            }

            await http1(connection);
        }
    }
}
