using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.FlowControl;
using Ordo.Server.Http;
using Ordo.Server.Multiplexing;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Configures Kestrel for the API port (HTTP/1.1 and HTTP/2), the peer port and the ZooKeeper port.</summary>
internal static class KestrelSetup
{
    /// <summary>Twice what a request needs, including proxy headers.</summary>
    public const int MaxHeaderBytes = 16 * 1024;

    private const int PeerSocketBufferBytes = 64 * 1024;

    /// <summary>Sets the endpoints and limits. A port whose number is 0 is not opened.</summary>
    public static void Configure(
        KestrelServerOptions kestrel,
        OrdoMemberOptions options,
        IPAddress address,
        MemberHost host,
        MultiProtocolPort apiPort
    )
    {
        var limiters = kestrel.ApplicationServices.GetRequiredService<PortLimiters>();
        var certificate = options.Certificate;
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true; // A proxy that terminates TLS sends ":scheme: https" over cleartext.
        ConfigureLimits(kestrel.Limits);
        if (options.SelfMemberEntry.ApiPort > 0)
        {
            apiPort.Listen(
                kestrel,
                new LimitedEndPoint(address, options.SelfMemberEntry.ApiPort, limiters.Clients),
                certificate?.CreateHandshakeOptions(host.SecurityLog)
            );
        }

        if (options.SelfMemberEntry.PeerPort > 0)
        {
            ListenToPeers(
                kestrel,
                new LimitedEndPoint(address, options.SelfMemberEntry.PeerPort, limiters.Peers)
                {
                    SocketBufferBytes = PeerSocketBufferBytes,
                },
                host,
                certificate is { HasCa: true } ? certificate : null
            );
        }

        if (options.SelfMemberEntry.ZooKeeperPort > 0)
        {
            ListenToZooKeeperClients(
                kestrel,
                new LimitedEndPoint(address, options.SelfMemberEntry.ZooKeeperPort, limiters.Clients),
                host,
                certificate
            );
        }
    }

    /// <summary>Opens the ZooKeeper port. If the member has a certificate, the port accepts only TLS.</summary>
    private static void ListenToZooKeeperClients(
        KestrelServerOptions kestrel,
        LimitedEndPoint port,
        MemberHost host,
        ReloadingCertificateProvider? certificate
    )
    {
        // Create the server now and not for the first connection, because it must exist before the member starts.
        var server = kestrel.ApplicationServices.GetRequiredService<IZooKeeperFrontEnd>();
        kestrel.Listen(port, listen =>
        {
            if (certificate is not null)
            {
                listen.UseHttps(certificate.CreateHandshakeOptions(host.SecurityLog));
            }

            listen.Run(server.ServeAsync);
        });
    }

    /// <summary>
    /// Opens the peer port. If the member has a certificate, the port accepts both TLS and cleartext connections. A
    /// running cluster switches to TLS by committing that change, and peers may use cleartext until then.
    /// </summary>
    private static void ListenToPeers(
        KestrelServerOptions kestrel,
        LimitedEndPoint port,
        MemberHost host,
        ReloadingCertificateProvider? certificate
    )
    {
        if (certificate is null)
        {
            kestrel.Listen(port, listen => listen.Run(connection => ServePeerAsync(connection, host)));
            return;
        }

        var tlsHandoff = new ConnectionHandoffEndPoint(port);
        kestrel.Listen(tlsHandoff, listen =>
        {
            listen.UseHttps(certificate.CreateHandshakeOptions(host.SecurityLog, membersOnly: true));
            listen.Run(connection => ServePeerAsync(connection, host));
        });
        kestrel.Listen(port, listen => listen.Run(async connection =>
            {
                var protocol = await ProtocolDetector.DetectAsync(connection, host.Clock);
                if (protocol is DetectedProtocol.Tls)
                {
                    await tlsHandoff.HandOffAndWaitForCloseAsync(connection);
                }
                else if (protocol is not null)
                {
                    await ServePeerAsync(connection, host);
                }
            }));
    }

    /// <summary>Resolves the <c>listen</c> setting, or the member's own address if that setting is empty.</summary>
    public static IPAddress ResolveListenAddress(OrdoMemberOptions options)
    {
        var name = options.ListenAddress.Length > 0 ? options.ListenAddress : options.SelfMemberEntry.Address;
        if (name == "*")
        {
            return IPAddress.Any;
        }

        try
        {
            return IPAddress.TryParse(name, out var address)
                ? address
                : Dns.GetHostAddresses(name, AddressFamily.InterNetwork)[0];
        }
        catch (SocketException failure)
        {
            throw new ServerStartException(
                $"{GetListenAddressSettingName(options)} is '{name}', which cannot be resolved. Use an IP address, a "
                    + "host name, or * for all interfaces.",
                failure
            );
        }
    }

    /// <summary>Converts a failure to open a port into a one-line error for the operator.</summary>
    public static ServerStartException CreateBindException(
        Exception failure,
        OrdoMemberOptions options,
        IPAddress address
    ) =>
        failure switch
        {
            IOException { InnerException: AddressInUseException } => CreatePortInUseException(
                failure,
                options,
                address
            ),
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable } => new ServerStartException(
                $"{GetListenAddressSettingName(options)} is {address}, which is not an address of this machine. Start "
                    + $"member {options.MemberId} with --set listen=ADDRESS, using a local address or *.",
                failure
            ),
            SocketException { SocketErrorCode: SocketError.AccessDenied } => new ServerStartException(
                $"Ports {FormatPorts(options)} of {address} cannot be opened by this user. "
                    + $"Configure ports of 1024 or higher for member {options.MemberId}.",
                failure
            ),
            _ => new ServerStartException(
                $"Ports {FormatPorts(options)} of {address} cannot be opened: {failure.Message}",
                failure
            ),
        };

    private static void ConfigureLimits(KestrelServerLimits limits)
    {
        limits.MaxRequestBodySize = RestRoute.DefaultMaxJsonBytes;
        limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
        limits.MaxRequestHeaderCount = 64;
        limits.MaxRequestLineSize = MaxHeaderBytes; // The longest path of a node has 12 KiB with percent-encoding.
        limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);

        // Let the client close an idle connection first. Common clients do so after 90 seconds.
        limits.KeepAliveTimeout = TimeSpan.FromSeconds(130);
        SlowClientGuard.DisableGlobalMinDataRate(limits);
        // Allow many streams, because all calls of a client application share one connection. The number of pending
        // commands is limited separately, by the setting requests:maxPending.
        limits.Http2.MaxStreamsPerConnection = 1000;
        limits.Http2.MaxRequestHeaderFieldSize = MaxHeaderBytes; // Each connection keeps buffers of up to this size.
        limits.Http2.InitialConnectionWindowSize = 1024 * 1024; // Enough for thousands of small messages.
        limits.Http2.InitialStreamWindowSize = 768 * 1024;
        limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(30); // Pings also prevent idle timeouts in firewalls.
        limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
    }

    private static ServerStartException CreatePortInUseException(
        Exception failure,
        OrdoMemberOptions options,
        IPAddress address
    )
    {
        var ports = options.SelfMemberEntry.GetOpenPorts().ToList();
        var (key, port) = ports.FirstOrDefault(
            port => failure.Message.Contains($":{port.Number}:", StringComparison.Ordinal),
            defaultValue: ports[0]
        );
        return new ServerStartException(
            $"Port {port} of {address} is taken. Stop the process that uses it, or give member {options.MemberId} "
                + $"another {key} in its configuration.",
            failure
        );
    }

    private static string FormatPorts(OrdoMemberOptions options) =>
        string.Join(", ", options.SelfMemberEntry.GetOpenPorts().Select(port => port.Number));

    private static string GetListenAddressSettingName(OrdoMemberOptions options) =>
        options.ListenAddress.Length > 0 ? "listen" : "address";

    private static async Task ServePeerAsync(ConnectionContext connection, MemberHost host)
    {
        // Abort the connection when Kestrel stops. Kestrel merely signals that connections should close, so a peer
        // connection would stay open until the shutdown timeout.
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        await using var stopRegistration = lifetime?.ConnectionClosedRequested.Register(connection.Abort) ?? default;
        await host.Peers.ServeAsync(connection);
    }
}
