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
internal sealed class SharedPort(ConnectionLimit limit, ConnectionLimit waiting, TimeProvider time)
{
    private readonly FirstBytes _first = new(waiting, time);

    public long Silent => _first.Silent;

    /// <summary>What Kestrel needs among its services for <see cref="Listen"/>.</summary>
    public static void AddTo(IServiceCollection services) =>
        services
            .AddSingleton<IConnectionListenerFactory, HandOver.ListenerFactory>()
            .AddSingleton<IConnectionListenerFactory, LimitedPort.ListenerFactory>();

    /// <summary>Listens at an address for both protocols; without <paramref name="tls"/>, in cleartext.</summary>
    public void Listen(KestrelServerOptions kestrel, IPEndPoint address, TlsHandshakeCallbackOptions? tls = null)
    {
        var port = new LimitedPort(address.Address, address.Port, limit);
        if (tls is null)
        {
            ListenInClear(kestrel, port);
            return;
        }

        tls.HandshakeTimeout = FirstBytes.Patience;
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            listen.UseHttps(tls);
        });
    }

    private void ListenInClear(KestrelServerOptions kestrel, LimitedPort port)
    {
        var handOver = new HandOver(port);
        kestrel.Listen(handOver, listen => listen.Protocols = HttpProtocols.Http2);
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(http1 => connection => PassAsync(connection, http1, handOver));
        });
    }

    private async Task PassAsync(ConnectionContext connection, ConnectionDelegate http1, HandOver http2)
    {
        var protocol = await _first.ReadAsync(connection);
        if (protocol is SpokenProtocol.Http2)
        {
            await http2.PassAsync(connection);
        }
        else if (protocol is SpokenProtocol.Http1)
        {
            try
            {
                UnsaidLength.Say(connection);
            }
            catch (ConnectionResetException)
            {
                return; // Nobody is left to answer.
            }

            await http1(connection);
        }
    }
}
