using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Sends a connection's replies and watch events in the order that ZooKeeper guarantees.</summary>
/// <remarks>
/// Every reply belongs to a log position. The events up to that position go out before the reply, so the client learns
/// of a change before it sees the new state. Later events go out after the reply, because a client library registers a
/// watch only when it gets the reply to the read that set it. Only the connection's own task uses this class.
/// </remarks>
internal sealed class ReplySender(
    PacketTransport transport,
    EventQueue events,
    ZooKeeperUser user,
    RequestMemory memory
)
{
    private const int MaxPendingWrites = 1000;
    private const int MaxPendingWriteBytes = 1024 * 1024;

    // Every event has these values in its header and in its field for the state of the connection.
    private const int EventXid = -1;
    private const long EventZxid = -1;
    private const int SyncConnectedState = 3;

    private readonly Queue<PendingWrite> _pendingWrites = [];
    private readonly JuteWriter _eventBody = new();
    private long _pendingWriteBytes;

    /// <summary>The highest zxid that has been sent. A failed write raises it without changing the tree.</summary>
    private ulong _lastZxid;

    /// <summary>The buffer for the body of the next reply.</summary>
    public JuteWriter Body { get; } = new();

    /// <summary>Queues the reply to a write, and waits if the connection has too many unanswered writes.</summary>
    public async ValueTask AddPendingWriteAsync(PendingWrite write)
    {
        _pendingWrites.Enqueue(write);
        _pendingWriteBytes += write.MemoryBytes;
        while (_pendingWrites.Count >= MaxPendingWrites || _pendingWriteBytes >= MaxPendingWriteBytes)
        {
            await FinishOldestWriteAsync();
        }
    }

    /// <summary>Waits for all pending writes, and sends their replies.</summary>
    public async ValueTask FinishWritesAsync()
    {
        while (_pendingWrites.Count > 0)
        {
            await FinishOldestWriteAsync();
        }
    }

    /// <summary>Waits until the member no longer holds any write of the connection. It sends nothing.</summary>
    public Task WaitForOutcomesAsync() => Task.WhenAll(_pendingWrites.Select(write => write.Task));

    /// <summary>Sends replies and events as they become ready, until a task has completed.</summary>
    /// <remarks>Noticing the end of the task takes no turn, so a ping does not wait for the ordinary flow.</remarks>
    public async ValueTask SendUntilAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            while (_pendingWrites.TryPeek(out var oldest) && oldest.Task.IsCompleted)
            {
                await FinishOldestWriteAsync();
            }

            // While a write is pending, it is not known yet whether an event belongs before or after its reply.
            if (_pendingWrites.Count == 0)
            {
                await SendEventsAsync(ulong.MaxValue);
            }

            await transport.FlushAsync();
            var output = _pendingWrites.Count > 0 ? _pendingWrites.Peek().Task : events.WaitForEventAsync();
            await Task.WhenAny(task, output).ConfigureAwait(false);
            if (!task.IsCompleted)
            {
                await user.Flow.WaitForTurn();
            }
        }
    }

    /// <summary>
    /// Sends the events up to a position, and then a reply with <see cref="Body"/>. The output may stay buffered.
    /// </summary>
    public async ValueTask SendReplyAsync(int xid, ulong position, ZooKeeperError error)
    {
        if (events.HasWatches)
        {
            await user.Watches.FireUpToAsync(position, events.Client.Disconnected);
        }

        await SendEventsAsync(position);
        _lastZxid = Math.Max(_lastZxid, position);
        events.Client.Statistics.OnReply();
        await SendPacketAsync(xid, (long)_lastZxid, error, Body);
    }

    /// <summary>Sends the result of a write. It logs a denial, and any failure to change an ACL.</summary>
    /// <remarks>It also logs the errors that stand for several causes, because a reply has no message.</remarks>
    public ValueTask SendWriteReplyAsync(int xid, ulong position, WriteRequest write, in CommandResult result)
    {
        var error = write.WriteReply(Body, result);
        var isFailedAclChange = error != ZooKeeperError.Ok && write.Operations is [SetNodeAcl];
        var isAmbiguous =
            ZooKeeperErrors.FromStatus(result.Status) is ZooKeeperError.BadArguments or ZooKeeperError.QuotaExceeded;
        if (isFailedAclChange || isAmbiguous || result.Status == CommandStatus.NodeAccessDenied)
        {
            var command = new UpdateTreeCommand(write.Operations, events.Client.Identity, LeaseId: 0);
            events.Client.LogRejection("Commit", CommandErrors.FromResult(result, command));
        }

        return SendReplyAsync(xid, position, error);
    }

    /// <summary>Sends a reply that shows nothing of the tree, and therefore does not advance the zxid.</summary>
    public async ValueTask SendEmptyReplyAsync(int xid, ZooKeeperError error)
    {
        await FinishWritesAsync();
        await SendReplyAsync(xid, position: 0, error);
    }

    /// <summary>Answers a ping. If the watches are far behind, it repeats the last zxid instead of waiting.</summary>
    public ValueTask SendPingReplyAsync(int xid, ulong position)
    {
        var hasAllEvents = !events.HasWatches || user.Watches.TryFireUpTo(position);
        return SendReplyAsync(xid, hasAllEvents ? position : 0, ZooKeeperError.Ok);
    }

    public ValueTask FlushAsync() => transport.FlushAsync();

    private async ValueTask FinishOldestWriteAsync()
    {
        var write = _pendingWrites.Peek();
        if (!write.Task.IsCompleted)
        {
            await transport.FlushAsync();
        }

        var outcome = await write.Task;
        if (outcome.Failure is { } failure)
        {
            throw new DisconnectException(failure.Reason);
        }

        await SendWriteReplyAsync(write.Xid, outcome.Position, write.Request, outcome.Result);
        _pendingWrites.Dequeue();
        _pendingWriteBytes -= write.MemoryBytes;
        memory.Release(write);
    }

    private async ValueTask SendEventsAsync(ulong upToPosition)
    {
        while (events.TryDequeue(upToPosition, out var watchEvent))
        {
            _eventBody.WriteInt32((int)watchEvent.Kind);
            _eventBody.WriteInt32(SyncConnectedState);
            _eventBody.WriteString(watchEvent.Path);
            events.Client.Statistics.OnEvent();
            await SendPacketAsync(EventXid, EventZxid, ZooKeeperError.Ok, _eventBody);
        }
    }

    private async ValueTask SendPacketAsync(int xid, long zxid, ZooKeeperError error, JuteWriter body)
    {
        // A client is disconnected when an event for it is lost. It must not see anything that is newer than that
        // event.
        events.Client.Disconnected.ThrowIfCancellationRequested();
        await transport.WriteReplyAsync(xid, zxid, error, body.Written);
        body.Clear();
    }
}
