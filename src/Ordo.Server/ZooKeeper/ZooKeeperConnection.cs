using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Executes the requests of a connection that has a session, in the order in which they arrive.</summary>
/// <remarks>
/// Consecutive writes are submitted without waiting for each other. Every other request first waits for the writes
/// before it. A read thus sees all earlier writes of its session, and none of the later ones. As in ZooKeeper, a read
/// uses the member's own copy of the tree, which may lack recent writes of other sessions.
/// </remarks>
internal sealed class ZooKeeperConnection : IDisposable
{
    /// <summary>
    /// How far a reply may exceed the packet limit, so that the largest value can be read with its metadata.
    /// </summary>
    private const int ReplyAllowanceBytes = 1024;

    /// <summary>How long a busy connection may keep its thread before other work gets a turn.</summary>
    private const int TimeSliceMs = 1;

    /// <summary>How many writes may wait for the audit log before the connection stops reading.</summary>
    private const int MaxPendingAudits = 64;

    private readonly Queue<Task> _pendingAudits = new();
    private readonly ZooKeeperServices _services;
    private readonly PacketTransport _transport;
    private readonly ZooKeeperSession _session;
    private readonly ZooKeeperClient _client;
    private readonly EventQueue _events;
    private readonly ReplySender _sender;
    private readonly WatchRequests _watchRequests;
    private long _timeSliceStartedAt;

    /// <summary>The memory that is reserved for the current request, or null if the request is small.</summary>
    private IDisposable? _requestReservation;

    /// <summary>Whether the client has had access on this connection. If it loses access, it is disconnected.</summary>
    private bool _hadAccess;

    public ZooKeeperConnection(ZooKeeperServices services, PacketTransport transport, ZooKeeperSession session)
    {
        _services = services;
        _transport = transport;
        _session = session;
        _client = session.Client;
        _hadAccess = _client.Access is not null;
        _events = new EventQueue(services.Tree, _client);
        _sender = new ReplySender(transport, _events);
        _watchRequests = new WatchRequests(services.Tree, _events);
    }

    /// <summary>
    /// Runs until the last reply has been sent, or throws if the connection must close without a reply.
    /// </summary>
    public async Task RunAsync()
    {
        var isOpen = true;
        while (isOpen)
        {
            var length = await SendWhileWaitingAsync(_transport.ReadLengthAsync());
            var maxLength = _client.Access is null
                ? RequestMemoryLimiter.MaxBytesWithoutReservation
                : _services.Options.ZooKeeperMaxPacketBytes;
            if (length <= 0 || length > maxLength)
            {
                throw new DisconnectException($"The packet has {length} bytes, but the limit is {maxLength}.");
            }

            _requestReservation = await ReserveMemoryAsync(length);
            isOpen = await HandleAsync(new JuteReader(await SendWhileWaitingAsync(_transport.ReadAsync(length))));
            ReleaseRequestReservation();

            if (_services.Host.Clock.GetElapsedTime(_timeSliceStartedAt).TotalMilliseconds > TimeSliceMs)
            {
                await Task.Yield();
                _timeSliceStartedAt = _services.Host.Clock.GetTimestamp();
            }
        }

        await _transport.FlushAsync();
    }

    public void Dispose()
    {
        ReleaseRequestReservation();
        _events.Dispose();
    }

    private void ReleaseRequestReservation()
    {
        _requestReservation?.Dispose();
        _requestReservation = null;
    }

    private async ValueTask<T> SendWhileWaitingAsync<T>(ValueTask<T> input)
    {
        if (input.IsCompleted)
        {
            return await input;
        }

        var task = input.AsTask();
        await _sender.SendUntilAsync(task);
        _timeSliceStartedAt = _services.Host.Clock.GetTimestamp();
        return await task;
    }

    /// <summary>Executes one request. Returns false if its reply is the last one.</summary>
    private async ValueTask<bool> HandleAsync(JuteReader request)
    {
        _client.Statistics.OnRequest();
        var xid = request.ReadInt32();
        var type = (OpCode)request.ReadInt32();
        if (type == OpCode.Auth)
        {
            return await AuthenticateAsync(xid, request);
        }

        if (_client.Access is null)
        {
            return await HandleUnauthenticatedAsync(xid, type);
        }

        await _session.OnRequestAsync();
        if (WriteRequest.Read(type, request) is { } write)
        {
            await SubmitAsync(xid, write, request.Length);
            return true;
        }

        await _sender.FinishWritesAsync();
        if (ReadRequest.Read(type, request) is { } read)
        {
            await ReadAsync(xid, read);
            return true;
        }

        if (type == OpCode.CloseSession)
        {
            await _sender.SendReplyAsync(xid, await _session.CloseAsync(), ZooKeeperError.Ok);
            return false;
        }

        if (type == OpCode.AddWatch)
        {
            // The reply must precede the first event of the new watch.
            var position = _services.Tree.Current.Position;
            await _sender.SendReplyAsync(xid, position, _watchRequests.AddWatch(request, _sender.Body));
            return true;
        }

        var error = await HandleOtherAsync(type, request, _sender.Body);
        await _sender.SendReplyAsync(xid, _services.Tree.Current.Position, error);
        return Enum.IsDefined(type);
    }

    private async ValueTask<ZooKeeperError> HandleOtherAsync(OpCode type, JuteReader request, JuteWriter reply)
    {
        switch (type)
        {
            case OpCode.Ping:
                return ZooKeeperError.Ok;
            case OpCode.Sync:
                reply.WriteString(request.ReadString());
                await _transport.FlushAsync();
                await _session.SyncAsync();
                return ZooKeeperError.Ok;
            case OpCode.SetWatches or OpCode.SetWatches2:
                return _watchRequests.SetWatches(request, includesPersistent: type == OpCode.SetWatches2);
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                return _watchRequests.CheckWatches(request, shouldRemove: type == OpCode.RemoveWatches);
            case OpCode.WhoAmI:
                _client.WriteNames(reply);
                return ZooKeeperError.Ok;
            case OpCode.Sasl:
                reply.WriteNull(); // This is how ZooKeeper answers when SASL is not configured.
                return ZooKeeperError.Ok;
            case OpCode.Reconfig:
                return ZooKeeperError.ReconfigDisabled;
            default:
                return ZooKeeperError.Unimplemented;
        }
    }

    private async ValueTask SubmitAsync(int xid, WriteRequest write, int requestBytes)
    {
        if (_session.CreateWrite(write.Operations) is not { } command)
        {
            await ReplyWithoutBodyAsync(xid, ZooKeeperError.BadArguments);
            return;
        }

        var permit = await _services.Writes.AcquireAsync(requestBytes, _client.Disconnected);
        var pending = new PendingWrite(xid, write, requestBytes, permit);
        _services.Host.TrySubmit(pending, _client.Caller.Principal, command, session: null, _session.Timeout);
        if (AuditPolicy.DescribeTreeWrite(write.Operations, _client.Caller.LastKnownUser) is { } subject)
        {
            _pendingAudits.Enqueue(AuditAsync(pending, command, subject));
        }

        if (_pendingAudits.Count > MaxPendingAudits)
        {
            await _pendingAudits.Dequeue();
        }

        await _sender.AddPendingWriteAsync(pending);
    }

    /// <summary>Records a write once its outcome is known, even if the client has disconnected by then.</summary>
    private async Task AuditAsync(PendingWrite write, Command command, AuditSubject subject)
    {
        var caller = _client.Caller;
        var error = await write.Task switch
        {
            { Failure: { } failure } => OperationError.From(failure),
            { Result.Status: CommandStatus.Ok } => null,
            { Result: var result } => CommandErrors.FromResult(result, command),
        };
        await _services.Host.AuditLog.WriteAsync(caller, TreeOperations.Update, subject, error);
    }

    private async ValueTask ReadAsync(int xid, ReadRequest read)
    {
        // Get the tree before the permissions, so that a revoked user sees nothing that was written after the
        // revocation.
        var (tree, position) = read is NodeRead { SetsWatch: true } watchingRead
            ? AddWatch(watchingRead)
            : _services.Tree.Current;
        var maxReplyBytes = _services.Options.ZooKeeperMaxPacketBytes + ReplyAllowanceBytes;
        var context = new ReadContext(tree, GetAccess(), _session.Id, maxReplyBytes);
        var body = _sender.Body;
        var error = read.WriteReply(body, context);
        if (body.Length > maxReplyBytes)
        {
            body.Clear();
            error = ZooKeeperError.MarshallingError;
        }

        // Connections that held one reservation while they waited for another could block each other forever.
        ReleaseRequestReservation();

        // If memory is scarce, release the reply during the wait, and build it again afterward.
        var pendingReservation = ReserveMemoryAsync(body.Length);
        var mustWait = !pendingReservation.IsCompleted;
        if (mustWait)
        {
            body.Clear();
        }

        using var reservation = await pendingReservation;
        await _sender.SendReplyAsync(xid, position, mustWait ? read.WriteReply(body, context) : error);
    }

    private PublishedTree AddWatch(NodeRead read) =>
        _services.Tree.UseWatches((watches, current) => read.AddWatch(watches, _events, current.Tree, GetAccess()));

    private async Task<bool> AuthenticateAsync(int xid, JuteReader request)
    {
        await _sender.FinishWritesAsync();
        ThrowIfAccessWasLost();
        request.ReadInt32(); // The type field is unused.
        var isAccepted = await _client.AuthenticateAsync(
            scheme: request.ReadString(),
            credentials: request.ReadString()
        );
        if (isAccepted && !_hadAccess && _client.Access is not null)
        {
            _hadAccess = true;
            await _session.ClaimAsync();
        }

        await ReplyWithoutBodyAsync(xid, isAccepted ? ZooKeeperError.Ok : ZooKeeperError.AuthFailed);
        return isAccepted;
    }

    /// <summary>Answers a client that has yet to authenticate as an Ordo user. Its session is not renewed.</summary>
    private async Task<bool> HandleUnauthenticatedAsync(int xid, OpCode type)
    {
        ThrowIfAccessWasLost();
        if (type is OpCode.SetWatches or OpCode.SetWatches2)
        {
            // Client libraries ignore an error from this request, so the client would wait for events that never come.
            throw new DisconnectException("The client has sent its watches before its credentials.");
        }

        await ReplyWithoutBodyAsync(xid, type == OpCode.Ping ? ZooKeeperError.Ok : ZooKeeperError.NoAuth);
        return type != OpCode.CloseSession;
    }

    /// <summary>Sends a reply that shows nothing of the tree, and therefore does not advance the zxid.</summary>
    private async ValueTask ReplyWithoutBodyAsync(int xid, ZooKeeperError error)
    {
        await _sender.FinishWritesAsync();
        await _sender.SendReplyAsync(xid, position: 0, error);
    }

    private void ThrowIfAccessWasLost()
    {
        if (_hadAccess)
        {
            _ = GetAccess();
        }
    }

    private TreeAccess GetAccess() =>
        _client.Access ?? throw new DisconnectException("The credentials of the client are no longer valid.");

    private ValueTask<IDisposable?> ReserveMemoryAsync(int bytes) =>
        _services.Memory.WaitAndReserveAsync(_client.Caller, bytes, _client.Disconnected);
}
