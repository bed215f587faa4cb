using System.Security.Cryptography;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>
/// A ZooKeeper session while it is attached to one connection. The session is a lease with a password.
/// </summary>
/// <remarks>
/// <para>
/// Every request keeps a session alive, but a renewal is a command and too expensive for each request. A timer renews
/// the lease eight times per timeout, if a request has arrived since the last renewal.
/// </para>
/// <para>
/// A client trusts its session for two thirds of the timeout after each reply. The lease must outlast that, so a
/// request waits for a renewal if the last one is older than a quarter of the timeout. A member that has lost its
/// quorum thus stops answering, and the client gives up its locks before another client can get them.
/// </para>
/// </remarks>
internal sealed class ZooKeeperSession(
    ZooKeeperServices services,
    ZooKeeperClient client,
    TimeSpan timeout,
    byte[] password
)
{
    private const int RenewalsPerTimeout = 8;

    private readonly byte[] _passwordHash = SHA256.HashData(password);
    private ConnectionWrite _lastWrite;
    private volatile bool _hasRequestSinceRenewal;

    /// <summary>The timestamp at which the last successful renewal was submitted.</summary>
    private long _renewedAt;

    /// <summary>Whether the lease was granted to a client that has yet to authenticate as an Ordo user.</summary>
    private bool _isUnclaimed;

    /// <summary>The ID of the session and of its lease.</summary>
    public ulong Id { get; private set; }

    /// <summary>The log position at which the session was attached to this connection.</summary>
    public ulong ConnectionId => _lastWrite.ConnectionId;

    public ZooKeeperClient Client => client;

    public byte[] Password => password;

    public TimeSpan Timeout => timeout;

    /// <summary>
    /// How long the session's own commands and reads may take. The client then still has time to move.
    /// </summary>
    private TimeSpan CommandTimeout => timeout / 2;

    /// <summary>Creates or resumes a session. Returns null if it has expired or the password is wrong.</summary>
    /// <exception cref="DisconnectException">This member cannot decide that now.</exception>
    public static async Task<ZooKeeperSession?> OpenAsync(
        ZooKeeperServices services,
        ZooKeeperClient client,
        ConnectRequest request
    )
    {
        var password =
            request.SessionId == 0 ? RandomNumberGenerator.GetBytes(ConnectRequest.PasswordBytes) : request.Password;
        var session = new ZooKeeperSession(services, client, TimeSpan.FromMilliseconds(request.TimeoutMs), password);
        return await session.TryOpenAsync(request) ? session : null;
    }

    /// <summary>Makes the user who has just authenticated the owner of the session.</summary>
    /// <exception cref="DisconnectException">
    /// The session belongs to another user, or the user has too many leases.
    /// </exception>
    public Task ClaimAsync()
    {
        services.Sessions.Remove(this);
        _isUnclaimed = false;
        return ResumeAsync(ConnectionId);
    }

    /// <summary>Records that a request has arrived, and waits until it is safe to reply.</summary>
    public async ValueTask OnRequestAsync()
    {
        _hasRequestSinceRenewal = true;
        if (services.Host.Clock.GetElapsedTime(Volatile.Read(ref _renewedAt)) > timeout / 4 && !await RenewAsync())
        {
            throw new DisconnectException("The session has ended.");
        }
    }

    /// <summary>Renews the lease while requests arrive, until the client is disconnected. It never throws.</summary>
    public async Task KeepAliveAsync()
    {
        using var timer = new PeriodicTimer(timeout / RenewalsPerTimeout, services.Host.Clock);
        await using var stopTimer = client.Disconnected.Register(timer.Dispose);
        try
        {
            var isConnected = true;
            while (isConnected)
            {
                // The last pass renews the lease for the requests that arrived just before the connection closed.
                isConnected = await timer.WaitForNextTickAsync();
                if (_hasRequestSinceRenewal)
                {
                    await RenewAsync();
                }
                else if (services.Host.Clock.GetElapsedTime(Volatile.Read(ref _renewedAt)) > 2 * timeout)
                {
                    // An expiry closes the connection earlier, but a member without a quorum sees no expiry.
                    client.Disconnect("The session has not been renewed in time.");
                }
            }
        }
        catch (DisconnectException failure)
        {
            client.Disconnect(failure.Message);
        }
    }

    /// <summary>
    /// Creates the command for the next write. Returns null if the operations exceed a limit of the tree.
    /// </summary>
    public UpdateTreeCommand? CreateWrite(IReadOnlyList<TreeOperation> operations)
    {
        var command = new UpdateTreeCommand(operations, client.Identity, Id, _lastWrite.GetNext());
        if (command.Validate() is not null)
        {
            return null;
        }

        _lastWrite = _lastWrite.GetNext();
        return command;
    }

    /// <summary>Waits until this member has applied every write that was acknowledged before the call.</summary>
    public Task SyncAsync() => ReadAsync(state => state.Position, local: false);

    /// <summary>Ends the session and deletes its ephemeral nodes. Returns the log position of that.</summary>
    public async Task<ulong> CloseAsync()
    {
        // The connection must outlive the lease, because the client waits for a reply.
        services.Sessions.Remove(this);
        _hasRequestSinceRenewal = false;
        return (await SubmitAsync(client.Caller.Principal, new CloseLeaseCommand(Id, _lastWrite.GetNext()))).Position;
    }

    /// <summary>Call this method when the connection has ended. The client can still resume the session.</summary>
    /// <remarks>
    /// A session that no user has claimed is closed, so that unauthenticated clients cannot use up the quota for
    /// leases. If it has ephemeral nodes from before the cluster had users, it must expire instead, because its client
    /// may still rely on them.
    /// </remarks>
    public async Task DetachAsync()
    {
        services.Sessions.Remove(this);
        if (_isUnclaimed && services.Tree.Current.Tree.GetEphemerals(Id).IsEmpty)
        {
            var close = new CloseLeaseCommand(Id, _lastWrite.GetNext());
            await services.Host.SubmitAsync(Principal.System, close, session: null, CommandTimeout);
        }
    }

    private async Task<bool> TryOpenAsync(ConnectRequest request)
    {
        // The read is linearizable, so a member that lags behind never reports that a live session has expired.
        var (position, lease) = await ReadAsync(
            state => (state.Position, FindResumableLease(state, request.SessionId)),
            local: false
        );
        if (request.SeenZxid > (long)position)
        {
            throw new DisconnectException(
                $"The client has seen the zxid 0x{request.SeenZxid:x}, but this cluster is at 0x{position:x}. "
                    + "The client was connected to another cluster. Restart the client."
            );
        }

        _isUnclaimed = client.Access is null && lease is not { OwnerUserId: > 0 };
        if (request.SessionId == 0)
        {
            await AttachAsync(new GrantLeaseCommand(request.TimeoutMs, _passwordHash));
            return true;
        }

        if (lease is null)
        {
            return false;
        }

        Id = request.SessionId;
        await ResumeAsync(lease.Value.LastWrite.ConnectionId);
        return true;
    }

    /// <remarks>
    /// The session of a revoked user counts as expired. The user could otherwise keep it by reconnecting.
    /// </remarks>
    private LeaseState? FindResumableLease(IStateView state, ulong id) =>
        state.Leases.Find(id) is { } lease
        && lease.CanBeResumedWith(_passwordHash)
        && (lease.OwnerUserId == 0 || state.AccessControl.Users.Any(user => user.Id == lease.OwnerUserId))
            ? lease
            : null;

    private Task ResumeAsync(ulong previousConnectionId) =>
        AttachAsync(new ResumeLeaseCommand(Id, _passwordHash, (long)timeout.TotalMilliseconds, previousConnectionId));

    private async Task AttachAsync(Command grantOrResume)
    {
        client.Disconnected.ThrowIfCancellationRequested();
        Volatile.Write(ref _renewedAt, services.Host.Clock.GetTimestamp());

        // The protocol sends a token only after the session exists. Until then, the member acts for the client.
        var outcome = await SubmitAsync(
            client.Access is null ? Principal.System : client.Caller.Principal,
            grantOrResume
        );
        Id = (outcome.Result.Payload as GrantedLease)?.LeaseId ?? Id;
        _lastWrite = new ConnectionWrite(outcome.Position, Number: 0);
        if (!await ReadAsync(state => services.Sessions.TryAdd(this, state), local: true))
        {
            throw new DisconnectException("The session has already moved to another connection.");
        }
    }

    /// <summary>Renews the lease. Returns false if it has ended.</summary>
    private async Task<bool> RenewAsync()
    {
        _hasRequestSinceRenewal = false;
        var submittedAt = services.Host.Clock.GetTimestamp();
        var outcome = await SubmitAsync(client.Caller.Principal, new RenewLeasesCommand([Id]));
        var isAlive = outcome.Result.GetPayload<RenewedLeases>().TtlsMs[0] > 0;
        if (isAlive)
        {
            Volatile.Write(ref _renewedAt, submittedAt);
        }

        return isAlive;
    }

    private async Task<CommandOutcome> SubmitAsync(Principal principal, Command command)
    {
        var outcome = await services.Host.SubmitAsync(principal, command, session: null, CommandTimeout);
        if (outcome.Failure is { } failure)
        {
            throw new DisconnectException(failure.Reason);
        }

        return outcome.Result.Status == CommandStatus.Ok
            ? outcome
            : throw new DisconnectException(outcome.Result.Status);
    }

    private async Task<T> ReadAsync<T>(Func<IStateView, T> read, bool local)
    {
        var outcome = await services.Host.ReadAsync(read, local, CommandTimeout);
        return outcome.Failure is { } failure ? throw new DisconnectException(failure.Reason) : outcome.Value!;
    }
}
