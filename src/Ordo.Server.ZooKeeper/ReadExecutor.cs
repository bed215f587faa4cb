using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Executes the reads of a connection.</summary>
/// <remarks>
/// Only synchronous methods touch the tree, so a reply that waits keeps no version of it. If there is no memory for a
/// reply, the read has no effect, and is repeated later on a newer version.
/// </remarks>
internal sealed class ReadExecutor(
    ZooKeeperServices services,
    ZooKeeperSession session,
    WatchedTree watchedTree,
    IWatcher watcher,
    ReplySender sender,
    RequestMemory memory
)
{
    /// <summary>A longer reply is measured first, and built only once its memory has been reserved.</summary>
    private const int MaxUnreservedReplyBytes = 2 * TreeRules.MaxDataBytes;

    public async ValueTask ExecuteAsync(int xid, ReadRequest read)
    {
        if (!read.IsPermitted(session.Client.GetAccess()))
        {
            await session.Client.CatchUpAsync();
        }

        var requestBytes = memory.CurrentBytes;
        while (true)
        {
            var outcome = read is NodeRead { SetsWatch: true } watchingRead
                ? await TryReadWithWatchAsync(watchingRead, requestBytes)
                : TryRead(read, services.Host.TreeFeed.Current, requestBytes);
            if (outcome is var (position, error))
            {
                if (error == ZooKeeperError.NoAuth && read is NodeRead denied)
                {
                    session.Client.LogDeniedRead("GetNode", denied.Path);
                }

                await sender.SendReplyAsync(xid, position, error);
                return;
            }

            // The reply may grow a little before the next attempt.
            var replyBytes = sender.Body.Length + (sender.Body.Length / 8);
            sender.Body.Clear();
            if (requestBytes == 0)
            {
                await sender.FlushAsync();
                await memory.WaitForAsync(replyBytes);
            }
            else
            {
                // Requests that kept their memory while they waited for more could block each other.
                memory.Resize(requestBytes + replyBytes);
            }

            await Task.Yield();
        }
    }

    private ValueTask<Outcome?> TryReadWithWatchAsync(NodeRead read, long requestBytes) =>
        watchedTree.UseWatchesAsync(
            watcher,
            current => TryRead(read, current, requestBytes),
            (watches, outcome) =>
            {
                if (outcome is { Error: var error })
                {
                    read.AddWatch(watches, watcher, error);
                }
            },
            session.Client.Disconnected
        );

    /// <summary>Builds the body of the reply. Returns null if more memory must be reserved for it.</summary>
    private Outcome? TryRead(ReadRequest read, PublishedTree current, long requestBytes)
    {
        // The permissions are newer than the tree, so a revoked user sees nothing that was written afterward.
        var access = session.Client.GetAccess();
        var maxPacketBytes = services.Options.ZooKeeperMaxPacketBytes;
        var maxReplyBytes = Math.Min(memory.MaxBytes, Array.MaxLength / 2);
        var context = new ReadContext(current.Tree, access, session.Id, maxPacketBytes, maxReplyBytes);
        var body = sender.Body;
        var reservedBytes = memory.CurrentBytes - requestBytes;
        body.MaxStoredBytes = reservedBytes > 0 ? reservedBytes : MaxUnreservedReplyBytes;
        var error = read.WriteReply(body, context);
        if (body.Length > maxReplyBytes)
        {
            body.Clear();
            error = ZooKeeperError.MarshallingError;
        }

        if (error == ZooKeeperError.MarshallingError)
        {
            session.Client.LogRejection("Read", OperationError.Invalid("The reply would be too large. Read less."));
        }

        var isSmall = body.Capacity <= JuteWriter.MaxIdleBytes;
        var fits = !body.IsTruncated && (isSmall || memory.TryGrowTo(requestBytes + body.Capacity));
        return fits ? new Outcome(current.Position, error) : null;
    }

    private readonly record struct Outcome(ulong Position, ZooKeeperError Error);
}
