using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Authorizes, submits and audits the writes of a connection.</summary>
internal sealed class WriteExecutor(
    MemberHost host,
    ZooKeeperSession session,
    SemaphoreSlim slots,
    ReplySender sender,
    RequestMemory memory
)
{
    /// <summary>The estimated memory of a pending write without its operations.</summary>
    private const int WriteBytes = 384;

    /// <summary>The estimated memory of an operation, its result and its reply, without paths and data.</summary>
    private const int OperationBytes = 192;

    /// <summary>How much may wait for the audit log before the connection stops reading.</summary>
    private const int MaxPendingAuditBytes = 128 * 1024;

    private readonly Queue<(Task Task, long Bytes)> _pendingAudits = [];
    private long _pendingAuditBytes;

    private ZooKeeperClient Client => session.Client;

    public async ValueTask ExecuteAsync(RequestHeader header, JuteReader request)
    {
        // The length counts twice, for the packet and for the encoded command.
        var write = WriteRequest.Read(header.Type, request);
        var parsedBytes = request.ParsedBytes + ((long)OperationBytes * write.Operations.Length);
        var bytes = Math.Min(WriteBytes + (2L * request.Length) + parsedBytes, memory.MaxBytes);
        if (!memory.TryGrowTo(bytes))
        {
            // A user whose share is used up gets one write at a time on each connection.
            memory.Resize(bytes);
            await sender.FinishWritesAsync();
        }

        memory.Resize(bytes);
        if (FindDenial(write) is not null && await TryDenyAsync(header.Xid, write))
        {
            return;
        }

        if (session.CreateWrite(write.Operations) is not { } command)
        {
            await sender.SendEmptyReplyAsync(header.Xid, ZooKeeperError.BadArguments);
            return;
        }

        await slots.WaitAsync(Client.Disconnected);
        var pending = new PendingWrite(header.Xid, write, memory.KeepForWrite(), slots);
        host.TrySubmit(pending, Client.Caller.Principal, command, session: null, session.Timeout);
        await StartAuditAsync(write, pending.Task, bytes);
        await sender.AddPendingWriteAsync(pending);
    }

    private CommandResult? FindDenial(WriteRequest write) =>
        Client.GetAccess().FindDenial(write.Operations, host.TreeFeed.Current.Tree);

    /// <summary>Answers a write that is still denied once all earlier writes have been applied.</summary>
    private async Task<bool> TryDenyAsync(int xid, WriteRequest write)
    {
        await sender.FinishWritesAsync();
        await Client.CatchUpAsync();
        if (FindDenial(write) is not { } denial)
        {
            return false;
        }

        await StartAuditAsync(write, Task.FromResult(new CommandOutcome(denial, null)), memory.CurrentBytes);
        await sender.SendReplyAsync(xid, host.TreeFeed.Current.Position, write.WriteReply(sender.Body, denial));
        return true;
    }

    private async ValueTask StartAuditAsync(WriteRequest write, Task<CommandOutcome> outcome, long bytes)
    {
        if (TreeAudit.Describe(write.Operations, Client.Caller.LastKnownUser) is { } subject)
        {
            _pendingAudits.Enqueue((AuditAsync(write, outcome, subject), bytes));
            _pendingAuditBytes += bytes;
        }

        while (_pendingAuditBytes > MaxPendingAuditBytes)
        {
            var oldest = _pendingAudits.Dequeue();
            _pendingAuditBytes -= oldest.Bytes;
            await oldest.Task;
        }
    }

    /// <summary>Records a write once its outcome is known, even if the client has disconnected by then.</summary>
    private async Task AuditAsync(WriteRequest write, Task<CommandOutcome> outcome, AuditSubject subject)
    {
        var command = new UpdateTreeCommand(write.Operations, Client.Identity, session.Id);
        var error = await outcome switch
        {
            { Failure: { } failure } => OperationError.From(failure),
            { Result.Status: CommandStatus.Ok } => null,
            { Result: var result } => CommandErrors.FromResult(result, command),
        };
        await host.AuditLog.WriteAsync(Client.Caller, TreeOperations.Commit, subject, error);
    }
}
