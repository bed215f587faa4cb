using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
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
        Connection = connection.Features.Get<LimitedConnection>();
        EndPoint = (IPEndPoint)connection.RemoteEndPoint!;
        Address = EndPoint.Address.IsIPv4MappedToIPv6 ? EndPoint.Address.MapToIPv4() : EndPoint.Address;
        var certificate = connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
        Caller = new Caller(services.Authenticator, token: null, certificate, Address) { Api = "zookeeper" };
        if (Address.AddressFamily == AddressFamily.InterNetwork)
        {
            Identity = Identity with { Ipv4Address = BinaryPrimitives.ReadUInt32BigEndian(Address.GetAddressBytes()) };
        }
    }

    public LimitedConnection? Connection { get; }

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
    public TreeAccess? Access => TreeAuthorization.GetAccess(Caller, Identity);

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

    /// <summary>Opens a reservation whose eviction disconnects the client.</summary>
    public FairPool.Reservation OpenReservation(FairPool pool, object owner)
    {
        var reservation = pool.Open(owner);
        reservation.Evicted.Register(OnEvicted);
        return reservation;
    }

    public void OnEvicted() => Disconnect("The member is short of memory, and this client's user holds the most.");

    /// <exception cref="DisconnectException">The client has lost its access.</exception>
    public TreeAccess GetAccess() =>
        Access ?? throw new DisconnectException("The credentials of the client are no longer valid.");

    /// <summary>Waits until this member has applied every write that was acknowledged before the call.</summary>
    /// <remarks>Call this method before a denial, because this member may not know of a recent grant yet.</remarks>
    /// <exception cref="DisconnectException">No quorum has answered, so the client must try elsewhere.</exception>
    public async Task CatchUpAsync()
    {
        if (await _services.Authenticator.CatchUpSharedAsync().WaitAsync(Disconnected) is { } unavailable)
        {
            throw new DisconnectException(unavailable.Message);
        }
    }

    /// <summary>Checks a permission. After a denial, it catches up and checks again.</summary>
    public async ValueTask<bool> IsPermittedAsync(Func<TreeAccess, bool> isPermitted)
    {
        if (isPermitted(GetAccess()))
        {
            return true;
        }

        await CatchUpAsync();
        return isPermitted(GetAccess());
    }

    public void LogRejection(string action, OperationError error) =>
        _services.Host.SecurityLog.Write(Caller.Source, action, error.Code, error.Message);

    /// <summary>Logs why the connection ends. The protocol has no way to tell the client.</summary>
    public void LogDrop(string reason) => _services.Host.SecurityLog.WriteDrop(Caller.Source, reason);

    public void LogDeniedRead(string action, string path) =>
        LogRejection(action, TreeErrors.FromRead(CommandStatus.NodeAccessDenied, path));

    /// <summary>Adds the credentials of an auth request. Returns false if they are rejected.</summary>
    /// <remarks>
    /// ZooKeeper accepts every digest password, and compares it with ACLs later. So does Ordo, with one exception. If
    /// the client still has to authenticate and names an Ordo user, the password must be that user's token.
    /// </remarks>
    public async Task<bool> AuthenticateAsync(JuteReader request)
    {
        request.ReadInt32(); // The type field is unused.
        var scheme = request.ReadString();
        var credentials = request.ReadString();
        if (scheme == AclEntry.IpScheme)
        {
            return true;
        }

        if (scheme != AclEntry.DigestScheme)
        {
            LogDrop("The client has used an unknown scheme of authentication. Use 'digest'.");
            return false;
        }

        if (Access is null && await FindUserAsync(credentials) is { } userName)
        {
            var token = credentials[(userName.Length + 1)..];
            var caller = new Caller(_services.Authenticator, token, certificate: null, Address) { Api = Caller.Api };
            var error = await caller.AuthorizeAsync(Permission.None, "", isLocalRead: false);
            if (error is { Code: OrdoErrorCode.Unavailable })
            {
                // Client libraries give up after a failed authentication, but try another member after a disconnect.
                throw new DisconnectException(error.Message);
            }

            // A ZooKeeper client cannot replace its password, so it would lose its session when a JWT expires.
            if (error is not null || caller.User?.Name != userName || caller.Principal.Kind == PrincipalKind.Jwt)
            {
                var reason = $"The password is not the static token of the user '{userName}'.";
                _services.Host.SecurityLog.Write(caller.Source, "SignIn", OrdoErrorCode.Unauthenticated, reason);
                return false;
            }

            Caller = caller;
        }

#pragma warning disable CA5350 // The digest scheme is defined with SHA-1.
        var hash = SHA1.HashData(Encoding.UTF8.GetBytes(credentials));
#pragma warning restore CA5350
        var digestId = $"{credentials.Split(':', count: 2)[0]}:{Convert.ToBase64String(hash)}";
        Identity = Identity with
        {
            DigestIds = [.. Identity.DigestIds.Union([digestId])],
            IsSuperUser = Identity.IsSuperUser || IsSuperUser(credentials),
        };
        if (Identity.Validate() is { } problem)
        {
            LogDrop($"The credentials exceed a limit: {problem}");
            return false;
        }

        return true;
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

    /// <summary>Returns the user that <c>NAME:PASSWORD</c> names, or null. A name can contain colons too.</summary>
    private async ValueTask<string?> FindUserAsync(string credentials)
    {
        if (Find() is null && credentials.Contains(':', StringComparison.Ordinal))
        {
            await CatchUpAsync();
        }

        return Find();

        string? Find() =>
            _services
                .Authenticator.Users.Select(user => user.Name)
                .Where(name => credentials.StartsWith($"{name}:", StringComparison.Ordinal))
                .MaxBy(name => name.Length);
    }

    private bool IsSuperUser(string credentials) =>
        _services.Options.ZooKeeperSuperUser is { Length: > 0 } expected
        && CryptographicOperations.FixedTimeEquals(
            Authenticator.HashToken(credentials),
            Authenticator.HashToken(expected)
        );
}
