using System.Security.Cryptography;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>
/// A ZooKeeper session as one connection sees it. The session is a lease with a password.
/// </summary>
/// <remarks>
/// <para>
/// The protocol sends a token only after the handshake. Until <see cref="AttachAsync"/>, this class therefore only
/// reads. A new session is just a random ID, and a resumed one still belongs to its previous connection.
/// </para>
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

    /// <summary>A lease may outlast this member's estimate, so its client always gets a chance to resume it.</summary>
    private const long MinLoginTimeoutMs = 1000;

    private readonly byte[] _passwordHash = SHA256.HashData(password);
    private ConnectionWrite _lastWrite;
    private volatile bool _hasRequestSinceRenewal;

    /// <summary>If true, a reply would make the client trust its session for longer than the lease lasts.</summary>
    private volatile bool _isLeaseShortened;

    /// <summary>The timestamp at which the last successful renewal was submitted.</summary>
    private long _renewedAt;

    /// <summary>The lease as it was during the handshake, or null for a new session.</summary>
    private LeaseState? _resumedLease;

    public bool IsResumed => _resumedLease is not null;

    /// <summary>How long the client may stay without credentials. It must not outlast the lease by much.</summary>
    public TimeSpan LoginTimeout { get; private set; }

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

    /// <summary>Prepares a new or resumed session. Returns null if it has expired or the password is wrong.</summary>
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

    /// <summary>Gives a new session an ID before its lease exists.</summary>
    public void EnsureId()
    {
        if (Id == 0)
        {
            var random = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
            Id = LeaseRules.MinRandomId + (random % LeaseRules.MinRandomId);
        }
    }

    /// <summary>Grants the lease or moves it to this connection. The client must have authenticated.</summary>
    /// <exception cref="DisconnectException">
    /// The session has ended or belongs to another user, or the user has too many leases.
    /// </exception>
    public async Task AttachAsync()
    {
        client.Disconnected.ThrowIfCancellationRequested();
        var userId = client.GetAccess().User?.Id;
        if (_resumedLease is { OwnerUserId: not 0 and var ownerId } && ownerId != userId)
        {
            throw new DisconnectException("The session belongs to another user.");
        }

        var ttlMs = (long)timeout.TotalMilliseconds;
        Command command = _resumedLease switch
        {
            { } lease => new ResumeLeaseCommand(Id, _passwordHash, ttlMs, lease.LastWrite.ConnectionId),
            null when Id == 0 => new CreateLeaseCommand(ttlMs, _passwordHash),
            null => new GrantLeaseWithIdCommand(Id, ttlMs, _passwordHash),
        };
        Volatile.Write(ref _renewedAt, services.Host.Clock.GetTimestamp());
        var outcome = await SubmitAsync(command).WaitAsync(client.Disconnected);
        Id = (outcome.Result.Payload as GrantedLease)?.LeaseId ?? Id;
        _lastWrite = new ConnectionWrite(outcome.Position, Number: 0);
        if (!await ReadAsync(state => services.Sessions.TryAdd(this, state), local: true))
        {
            throw new DisconnectException("The session has already moved to another connection.");
        }
    }

    public void OnLeaseChanged(long ttlMs)
    {
        if (ttlMs < timeout.TotalMilliseconds)
        {
            _isLeaseShortened = true;
        }
    }

    /// <summary>Records that a request has arrived, which keeps the session alive.</summary>
    public void RecordRequest() => _hasRequestSinceRenewal = true;

    /// <summary>Waits until it is safe to reply to a request.</summary>
    /// <exception cref="DisconnectException">The session has ended, or the client has lost its access.</exception>
    public async ValueTask EnsureRenewedAsync()
    {
        _ = client.GetAccess();
        if (services.Host.Clock.GetElapsedTime(Volatile.Read(ref _renewedAt)) > timeout / 4 && !await RenewAsync())
        {
            throw new DisconnectException("The session has ended.");
        }

        if (_isLeaseShortened)
        {
            throw new DisconnectException("The session has moved to a connection with a shorter timeout.");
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
        if (command.Validate() is { } error)
        {
            client.LogRejection("Commit", OperationError.Invalid(error));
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
        return (await SubmitAsync(new DeleteLeaseCommand(Id, _lastWrite.GetNext()))).Position;
    }

    private async Task<bool> TryOpenAsync(ConnectRequest request)
    {
        // A member that lags behind must never report that a live session has expired, or miss the first user.
        await client.CatchUpAsync();
        LoginTimeout = timeout;
        if (request is { SessionId: 0, SeenZxid: 0 })
        {
            return true;
        }

        var (position, lease, remainingMs) = await ReadAsync(
            state =>
            {
                var found = FindResumableLease(state, request.SessionId);
                var leftMs = found is null
                    ? request.TimeoutMs
                    : services.Host.LeaseCountdown.GetRemainingMs(found.Value);
                return (state.Position, found, leftMs);
            },
            local: true
        );
        if (request.SeenZxid > (long)position)
        {
            throw new DisconnectException(
                $"The client has seen the zxid 0x{request.SeenZxid:x}, but this cluster is at 0x{position:x}. "
                    + "The client was connected to another cluster. Restart the client."
            );
        }

        Id = request.SessionId;
        _resumedLease = lease;
        LoginTimeout = TimeSpan.FromMilliseconds(Math.Max(remainingMs, MinLoginTimeoutMs));
        return Id == 0 || IsResumed;
    }

    /// <remarks>The session of a revoked user counts as expired, because no client can attach to it.</remarks>
    private LeaseState? FindResumableLease(IStateView state, ulong id) =>
        state.Leases.Find(id) is { } lease
        && lease.CanBeResumedWith(_passwordHash)
        && (lease.OwnerUserId == 0 || state.AccessControl.Users.Any(user => user.Id == lease.OwnerUserId))
            ? lease
            : null;

    /// <summary>Renews the lease. Returns false if it has ended.</summary>
    private async Task<bool> RenewAsync()
    {
        _hasRequestSinceRenewal = false;
        var submittedAt = services.Host.Clock.GetTimestamp();
        var outcome = await SubmitAsync(new RenewLeasesCommand([Id]));
        var ttlMs = outcome.Result.GetPayload<RenewedLeases>().TtlsMs[0];
        var isAlive = ttlMs > 0;
        if (isAlive)
        {
            OnLeaseChanged(ttlMs);
            Volatile.Write(ref _renewedAt, submittedAt);
        }

        return isAlive;
    }

    private async Task<CommandOutcome> SubmitAsync(Command command)
    {
        _ = client.GetAccess();
        var outcome = await services.Host.SubmitAsync(client.Caller.Principal, command, session: null, CommandTimeout);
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
