using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Authorizes and submits the writes of a connection.</summary>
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

        // The writes of a connection are numbered without gaps, so the member's own rejection would end the connection.
        if (host.RejectsBulkData && new UpdateTreeCommand(write.Operations, Client.Identity, LeaseId: 0).AddsBulkData)
        {
            Client.LogRejection("Commit", new(OrdoErrorCode.QuotaExceeded, "A voter is low on disk space."));
            await sender.SendEmptyReplyAsync(header.Xid, ZooKeeperError.QuotaExceeded);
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

        await sender.SendWriteReplyAsync(xid, host.TreeFeed.Current.Position, write, denial);
        return true;
    }
}
