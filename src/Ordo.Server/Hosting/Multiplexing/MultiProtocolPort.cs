using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.FlowControl;

namespace Ordo.Server.Multiplexing;

/// <summary>Serves HTTP/1.1 and HTTP/2 on the same port.</summary>
/// <remarks>
/// With TLS, the handshake negotiates the protocol (ALPN). Without TLS, a Kestrel endpoint supports only one protocol.
/// The endpoint that owns the socket then serves HTTP/1.1, and passes connections that start with the HTTP/2 preface to
/// a <see cref="ConnectionHandoffEndPoint"/>.
/// </remarks>
internal sealed class MultiProtocolPort(TimeProvider clock)
{
    /// <summary>Registers the listener factories that <see cref="Listen"/> needs.</summary>
    public static void AddServices(IServiceCollection services) =>
        services
            .AddSingleton<IConnectionListenerFactory, ConnectionHandoffEndPoint.ListenerFactory>()
            .AddSingleton<IConnectionListenerFactory, LimitedEndPoint.ListenerFactory>();

    /// <summary>Listens for both protocols. The port uses cleartext if <paramref name="tls"/> is null.</summary>
    public void Listen(KestrelServerOptions kestrel, LimitedEndPoint port, TlsHandshakeCallbackOptions? tls = null)
    {
        if (tls is null)
        {
            ListenCleartext(kestrel, port);
            return;
        }

        tls.HandshakeTimeout = ProtocolDetector.DetectionTimeout;
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            listen.Use(next => connection => CleartextRejection.ServeAsync(connection, next, clock));
            listen.UseHttps(tls);
            HttpMetering.UseMetering(listen);
        });
    }

    private void ListenCleartext(KestrelServerOptions kestrel, LimitedEndPoint port)
    {
        var handoff = new ConnectionHandoffEndPoint(port);
        kestrel.Listen(handoff, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            HttpMetering.UseMetering(listen);
        });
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
        var protocol = await ProtocolDetector.DetectAsync(connection, clock);
        if (protocol is DetectedProtocol.Http2)
        {
            await http2.HandOffAndWaitForCloseAsync(connection);
        }
        else if (protocol is not null)
        {
            try
            {
                Http10ContentLengthFix.Apply(connection);
            }
            catch (ConnectionResetException)
            {
                return; // The client has disconnected.
            }

            await http1(connection);
        }
    }
}
