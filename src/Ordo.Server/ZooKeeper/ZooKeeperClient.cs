using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Client;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>The client at the other end of one connection: its credentials, and a way to disconnect it.</summary>
/// <remarks>Any thread may read the properties and call <see cref="Disconnect"/>.</remarks>
internal sealed class ZooKeeperClient : IDisposable
{
    private readonly ZooKeeperServices _services;
#pragma warning disable CA2213 // Disposing could drop callbacks that CancelAsync has yet to run. There is no timer.
    private readonly CancellationTokenSource _disconnect = new();
#pragma warning restore CA2213
    private readonly CancellationTokenRegistration _stopRegistration;
    private string? _disconnectReason;

    public ZooKeeperClient(ZooKeeperServices services, ConnectionContext connection)
    {
        _services = services;
        _stopRegistration = services.Stopping.Register(() => Disconnect("The member is stopping."));
        Statistics = new ConnectionStatistics(services.Traffic, services.Host.Clock);
        EndPoint = (IPEndPoint)connection.RemoteEndPoint!;
        Address = EndPoint.Address.IsIPv4MappedToIPv6 ? EndPoint.Address.MapToIPv4() : EndPoint.Address;
        var certificate = connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
        Caller = new Caller(services.Authenticator, tokenDigest: null, certificate, Address) { Api = "zookeeper" };
        if (Address.AddressFamily == AddressFamily.InterNetwork)
        {
            Identity = Identity with { Ipv4Address = BinaryPrimitives.ReadUInt32BigEndian(Address.GetAddressBytes()) };
        }
    }

    public IPEndPoint EndPoint { get; }

    public IPAddress Address { get; }

    public ConnectionStatistics Statistics { get; }

    /// <summary>The credentials for Ordo's permissions.</summary>
    public Caller Caller { get; private set; }

    /// <summary>The credentials for the ACLs of nodes.</summary>
    public AclIdentity Identity { get; private set; } = AclIdentity.Anyone;

    /// <summary>
    /// What the client may do now, or null if the cluster has users and the client is not one of them.
    /// </summary>
    public TreeAccess? Access =>
        Caller.User is var user && (user is not null || _services.Authenticator.Users.Count == 0)
            ? new TreeAccess(user, Identity)
            : null;

    /// <summary>Canceled when the connection must close.</summary>
    public CancellationToken Disconnected => _disconnect.Token;

    /// <summary>The reason from the first call of <see cref="Disconnect"/>, or null.</summary>
    public string? DisconnectReason => _disconnectReason;

    /// <summary>Cancels <see cref="Disconnected"/> at once, and runs its callbacks on another thread.</summary>
    public void Disconnect(string reason)
    {
        Interlocked.CompareExchange(ref _disconnectReason, reason, comparand: null);
        _ = _disconnect.CancelAsync();
    }

    /// <summary>Adds the credentials of an auth request. Returns false if they are rejected.</summary>
    /// <remarks>
    /// ZooKeeper accepts every digest password, and compares it with ACLs later. So does Ordo, with one exception. If
    /// the client still has to authenticate and names an Ordo user, the password must be that user's token.
    /// </remarks>
    public async Task<bool> AuthenticateAsync(string scheme, string credentials)
    {
        if (scheme != AclEntry.DigestScheme)
        {
            return scheme == AclEntry.IpScheme;
        }

        var parts = credentials.Split(':', count: 2);
        var userName = parts[0];
        if (
            Access is null
            && parts is [_, var token]
            && _services.Authenticator.Users.Any(user => user.Name == userName)
        )
        {
            var caller = new Caller(_services.Authenticator, Authenticator.HashToken(token), certificate: null, Address)
            {
                Api = Caller.Api,
            };
            var error = await caller.AdmitAsync(Permission.None, "", isLocalRead: false);
            if (error is { Code: OrdoErrorCode.Unavailable })
            {
                // Client libraries give up after a failed authentication, but try another member after a disconnect.
                throw new DisconnectException(error.Message);
            }

            if (error is not null || caller.User?.Name != userName)
            {
                return false;
            }

            Caller = caller;
        }

#pragma warning disable CA5350 // The digest scheme is defined with SHA-1.
        var digestId = $"{userName}:{Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(credentials)))}";
#pragma warning restore CA5350
        Identity = Identity with
        {
            DigestIds = [.. Identity.DigestIds.Union([digestId])],
            IsSuperUser = Identity.IsSuperUser || IsSuperUser(credentials),
        };
        return Identity.Validate() is null;
    }

    /// <summary>
    /// Writes the reply to <c>whoAmI</c>, which lists a scheme and a name for each of the credentials.
    /// </summary>
    public void WriteNames(JuteWriter reply)
    {
        List<(string Scheme, string Name)> names = [(AclEntry.IpScheme, Address.ToString())];
        names.AddRange(Identity.DigestIds.Select(id => (AclEntry.DigestScheme, id.Split(':')[0])));
        if (Identity.IsSuperUser)
        {
            names.Add(("super", ""));
        }

        reply.WriteInt32(names.Count);
        foreach (var (scheme, name) in names)
        {
            reply.WriteString(scheme);
            reply.WriteString(name);
        }
    }

    public void Dispose()
    {
        _stopRegistration.Dispose();
        Disconnect("The connection has ended.");
    }

    private bool IsSuperUser(string credentials) =>
        _services.Options.ZooKeeperSuperUser is { Length: > 0 } expected
        && CryptographicOperations.FixedTimeEquals(
            Authenticator.HashToken(credentials),
            Authenticator.HashToken(expected)
        );
}
