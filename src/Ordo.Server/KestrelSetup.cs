using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Ordo.Server.Multiplexing;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>
/// The ports of a member on Kestrel and their limits: the API port (HTTP/1.1 and HTTP/2) and the peer port (framed
/// TCP).
/// </summary>
internal static class KestrelSetup
{
    /// <summary>Tells Kestrel where to listen and what to accept; a port that is 0 is not opened.</summary>
    public static void Configure(
        KestrelServerOptions kestrel,
        OrdoMemberOptions options,
        IPAddress address,
        MemberHost host,
        MultiProtocolPort apiPort,
        ConnectionLimiter peerLimiter
    )
    {
        var certificate = options.Certificate;
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true; // A proxy that terminates TLS sends ":scheme: https" over cleartext.
        ConfigureLimits(kestrel.Limits, options);
        if (options.SelfMemberEntry.ApiPort > 0)
        {
            apiPort.Listen(
                kestrel,
                new IPEndPoint(address, options.SelfMemberEntry.ApiPort),
                certificate?.CreateHandshakeOptions()
            );
        }

        if (options.SelfMemberEntry.PeerPort > 0)
        {
            ListenToPeers(
                kestrel,
                new ConnectionLimitedEndPoint(address, options.SelfMemberEntry.PeerPort, peerLimiter),
                host,
                certificate is { HasCa: true } ? certificate : null
            );
        }
    }

    /// <summary>
    /// Members may speak TLS or not until the cluster has ordered that they do: their first bytes tell.
    /// </summary>
    private static void ListenToPeers(
        KestrelServerOptions kestrel,
        ConnectionLimitedEndPoint port,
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
            listen.UseHttps(certificate.CreateHandshakeOptions(membersOnly: true));
            listen.Run(connection => ServePeerAsync(connection, host));
        });
        kestrel.Listen(port, listen =>
            listen.Run(async connection =>
                await (
                    await ProtocolDetector.IsTlsAsync(connection)
                        ? tlsHandoff.HandOffAndWaitForCloseAsync(connection)
                        : ServePeerAsync(connection, host)
                )
            )
        );
    }

    /// <summary>The address to listen at: the one of the option <c>listen</c>, or the member's own.</summary>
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
                $"{GetListenAddressSettingName(options)} is '{name}', and no address of that name was found; allowed: an IP address, a host name, or * for all.",
                failure
            );
        }
    }

    /// <summary>A member's address as it stands before a port: an IPv6 address in brackets.</summary>
    public static string FormatHost(ClusterFileMember member) =>
        member.Address.Contains(':', StringComparison.Ordinal) ? $"[{member.Address}]" : member.Address;

    /// <summary>
    /// One line for ports that cannot be listened on; Kestrel names a taken one, and passes on what the system says.
    /// </summary>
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
                $"{GetListenAddressSettingName(options)} is {address}, which is no address of this machine. Give member {options.MemberId} one that is: --set listen=ADDRESS, or * for all.",
                failure
            ),
            SocketException { SocketErrorCode: SocketError.AccessDenied } => new ServerStartException(
                $"Ports {options.SelfMemberEntry.ApiPort} and {options.SelfMemberEntry.PeerPort} of {address} may not be listened on by this user. Give member {options.MemberId} ports from 1024 on in its configuration.",
                failure
            ),
            _ => new ServerStartException(
                $"Ports {options.SelfMemberEntry.ApiPort} and {options.SelfMemberEntry.PeerPort} of {address} cannot be listened on: {failure.Message}",
                failure
            ),
        };

    private static void ConfigureLimits(KestrelServerLimits limits, OrdoMemberOptions options)
    {
        limits.MaxRequestBodySize = options.MaxBodyBytes;
        limits.MaxRequestHeadersTotalSize = 16 * 1024; // A name, a key and what proxies add take less than half of it.
        limits.MaxRequestHeaderCount = 64;
        limits.MaxRequestLineSize = 8 * 1024; // A name or a key of 200 characters, each percent-encoded, several times over.
        limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        limits.KeepAliveTimeout = TimeSpan.FromSeconds(130); // Common clients drop idle connections by themselves after 90 s.
        SlowClientGuard.DisableGlobalMinDataRate(limits);
        limits.Http2.MaxStreamsPerConnection = 1000; // A program's callers share one connection; requests:maxPending bounds commands.
        limits.Http2.InitialConnectionWindowSize = 1024 * 1024; // Of all its streams together: thousands of small messages.
        limits.Http2.InitialStreamWindowSize = 768 * 1024;
        limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(30); // Also keeps the connection open in the middle boxes on its way.
        limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
    }

    private static ServerStartException CreatePortInUseException(
        Exception failure,
        OrdoMemberOptions options,
        IPAddress address
    )
    {
        var (key, port) = failure.Message.Contains($":{options.SelfMemberEntry.PeerPort}:", StringComparison.Ordinal)
            ? ("peerPort", options.SelfMemberEntry.PeerPort)
            : ("apiPort", options.SelfMemberEntry.ApiPort);
        return new ServerStartException(
            $"Port {port} of {address} is taken. Stop what listens there, or give member {options.MemberId} another {key} in its configuration.",
            failure
        );
    }

    /// <summary>Which option the address to listen at comes from.</summary>
    private static string GetListenAddressSettingName(OrdoMemberOptions options) =>
        options.ListenAddress.Length > 0 ? "listen" : "address";

    private static async Task ServePeerAsync(ConnectionContext connection, MemberHost host)
    {
        // Kestrel asks for the end of connections when it stops; a peer's would otherwise stay open until it is cut
        // off.
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        await using var stopRegistration = lifetime?.ConnectionClosedRequested.Register(connection.Abort) ?? default;
        await host.ServePeerAsync(connection);
    }
}
