using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Executes the requests of a connection that has a session, in the order in which they arrive.</summary>
/// <remarks>
/// Consecutive writes are submitted without waiting for each other. Every other request first waits for the writes
/// before it. A read thus sees all earlier writes of its session, and none of the later ones. As in ZooKeeper, a read
/// uses the member's own copy of the tree, which may lack recent writes of other sessions.
/// </remarks>
internal sealed class ZooKeeperConnection : IAsyncDisposable
{
    /// <summary>A request up to this size never waits for memory. This includes pings.</summary>
    private const int MaxSmallRequestBytes = 1024;

    /// <summary>How long a busy connection may keep its thread before other work gets a turn.</summary>
    private const int TimeSliceMs = 1;

    private readonly ZooKeeperServices _services;
    private readonly PacketTransport _transport;
    private readonly ZooKeeperSession _session;
    private readonly ZooKeeperUser _user;
    private readonly ZooKeeperClient _client;

    /// <summary>Watches have a share of their own, because they could use up that of requests for good.</summary>
    private readonly FairPool.Reservation _watchMemory;
    private readonly RequestMemory _memory;
    private readonly EventQueue _events;
    private readonly ReplySender _sender;
    private readonly ReadExecutor _reads;
    private readonly WriteExecutor _writes;
    private readonly WatchRequests _watchRequests;

    public ZooKeeperConnection(
        ZooKeeperServices services,
        PacketTransport transport,
        ZooKeeperSession session,
        ZooKeeperUser user
    )
    {
        _services = services;
        _transport = transport;
        _session = session;
        _user = user;
        _client = session.Client;
        _watchMemory = _client.OpenReservation(user.Flow.Memory, owner: user.Watches);
        _memory = new RequestMemory(session, user.Flow, services.Host.Clock);
        _events = new EventQueue(_client, _watchMemory);
        _sender = new ReplySender(transport, _events, user, _memory);
        _reads = new ReadExecutor(services, session, user.Watches, _events, _sender, _memory);
        _writes = new WriteExecutor(services.Host, session, user.WriteSlots, _sender, _memory);
        _watchRequests = new WatchRequests(user.Watches, _events);
    }

    /// <summary>
    /// Runs until the last reply has been sent, or throws if the connection must close without a reply.
    /// </summary>
    public async Task RunAsync()
    {
        var clock = _services.Host.Clock;
        var turnStartedAt = clock.GetTimestamp();
        var isOpen = true;
        while (isOpen)
        {
            var nextHeader = _transport.ReadHeaderAsync(_services.Options.ZooKeeperMaxPacketBytes);
            var header = await SendWhileWaitingAsync(nextHeader).ConfigureAwait(false);
            _session.RecordRequest();
            var flow = header is { Type: OpCode.Ping, BodyBytes: 0 } ? _user.PriorityFlow : _user.Flow;
            var isTurnOver = clock.GetElapsedTime(turnStartedAt).TotalMilliseconds > TimeSliceMs;
            if (isTurnOver || SynchronizationContext.Current != flow)
            {
                await flow.WaitForTurn();
                turnStartedAt = clock.GetTimestamp();
            }

            isOpen = await ReceiveAsync(header);
            _memory.Resize(0);
        }

        await _transport.FlushAsync();
    }

    /// <summary>Releases the connection's memory once the member no longer holds its watches and writes.</summary>
    public async ValueTask DisposeAsync()
    {
        await _user.PriorityFlow.WaitForTurn();
        await _user.Watches.RemoveAsync(_events);
        await _sender.WaitForOutcomesAsync();
        _watchMemory.Dispose();
        _memory.Dispose();
    }

    /// <summary>Estimates the memory of a request before it is parsed. Many small operations need the most.</summary>
    private long EstimateMemory(RequestHeader header) =>
        Math.Min(header.BodyBytes * (header.Type is OpCode.Multi or OpCode.MultiRead ? 8L : 4L), _memory.MaxBytes);

    private ValueTask<T> SendWhileWaitingAsync<T>(ValueTask<T> input) =>
        input.IsCompleted ? input : SendUntilCompletedAsync(input.AsTask());

    private async ValueTask<T> SendUntilCompletedAsync<T>(Task<T> task)
    {
        await _sender.SendUntilAsync(task).ConfigureAwait(false);
        return await task;
    }

    /// <summary>Reads and executes one request. Returns false if its reply is the last one.</summary>
    private async ValueTask<bool> ReceiveAsync(RequestHeader header)
    {
        _client.Statistics.OnRequest();
        if (header.BodyBytes > TreeAccess.MaxReadOnlyTransactionBytes && !await MaySendLargeAsync(header.Type))
        {
            await _transport.SkipAsync(header.BodyBytes);
            await _session.EnsureRenewedAsync();
            _client.LogRejection("Other", new(OrdoErrorCode.Forbidden, "The user may not send such a large request."));
            await _sender.SendEmptyReplyAsync(header.Xid, ZooKeeperError.NoAuth);
            return true;
        }

        if (header.BodyBytes > MaxSmallRequestBytes && !_memory.TryGrowTo(EstimateMemory(header)))
        {
            await _sender.FinishWritesAsync();
            await _transport.FlushAsync();
            await _memory.WaitForAsync(EstimateMemory(header));
        }

        var request = new JuteReader(await SendWhileWaitingAsync(_transport.ReadAsync(header.BodyBytes)));
        await _session.EnsureRenewedAsync();
        if (WriteRequest.IsWrite(header.Type))
        {
            await _writes.ExecuteAsync(header, request);
            return true;
        }

        await _sender.FinishWritesAsync();
        if (ReadRequest.Read(header.Type, request) is { } read)
        {
            await _reads.ExecuteAsync(header.Xid, read);
            return true;
        }

        return await HandleAsync(header.Xid, header.Type, request);
    }

    private ValueTask<bool> MaySendLargeAsync(OpCode type)
    {
        var permission = WriteRequest.IsWrite(type) ? Permission.Write : Permission.Read;
        return _client.IsPermittedAsync(access => access.HasPermissionAnywhere(permission));
    }

    private async ValueTask<bool> HandleAsync(int xid, OpCode type, JuteReader request)
    {
        switch (type)
        {
            case OpCode.Ping:
                await _sender.SendPingReplyAsync(xid, _services.Host.TreeFeed.Current.Position);
                return true;
            case OpCode.Auth:
                var isAccepted = await _client.AuthenticateAsync(request);
                await _sender.SendEmptyReplyAsync(xid, isAccepted ? ZooKeeperError.Ok : ZooKeeperError.AuthFailed);
                return isAccepted;
            case OpCode.CloseSession:
                await _sender.SendReplyAsync(xid, await _session.CloseAsync(), ZooKeeperError.Ok);
                return false;
            case OpCode.AddWatch:
                var added = await _watchRequests.AddWatchAsync(request, _sender.Body);
                await _sender.SendReplyAsync(xid, added.Position, added.Error);
                return true;
            default:
                var error = await HandleOtherAsync(type, request, _sender.Body);
                await _sender.SendReplyAsync(xid, _services.Host.TreeFeed.Current.Position, error);
                return Enum.IsDefined(type);
        }
    }

    private async ValueTask<ZooKeeperError> HandleOtherAsync(OpCode type, JuteReader request, JuteWriter reply)
    {
        switch (type)
        {
            case OpCode.Sync:
                reply.WriteString(request.ReadString());
                await _transport.FlushAsync();
                await _session.SyncAsync();
                return ZooKeeperError.Ok;
            case OpCode.SetWatches or OpCode.SetWatches2:
                await _watchRequests.SetWatchesAsync(request, includesPersistent: type == OpCode.SetWatches2);
                return ZooKeeperError.Ok;
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                return await _watchRequests.CheckWatchesAsync(request, shouldRemove: type == OpCode.RemoveWatches);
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
}
