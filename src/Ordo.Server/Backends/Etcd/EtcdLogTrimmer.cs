using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Takes out of the log what the snapshots of all members cover.</summary>
internal sealed class EtcdLogTrimmer(EtcdKeyStore keys, LogBackendContext context)
{
    private long _trimmedRevision = EtcdLeaderAdapter.RestoredStateRevision;

    /// <summary>Tells up to which revision this member's snapshot goes.</summary>
    public Task PublishSnapshotRevisionAsync(KeyReadResult result, long snapshotRevision) =>
        result[$"covered/{context.Handshake.From}"] is { } published && published.ValueAsNumber < snapshotRevision
            ? keys.WriteIfAsync(keys.IfUnchanged(published), keys.CreatePutOp(published.Name, snapshotRevision))
            : Task.CompletedTask;

    public async Task TrimAsync(KeyReadResult result)
    {
        var floor = context
            .Handshake.Configuration!.Members.Where(entry => entry.Id != BootstrapMachine.ExternalBackendMemberId)
            .Min(entry => result[$"covered/{entry.Id}"]?.ValueAsNumber ?? 0);

        // The floor rises before anything is gone, and whoever has slept does not set it back.
        if (
            floor <= _trimmedRevision
            || (
                floor > result.LogStartRevision
                && !await keys.WriteIfAsync(
                    keys.IfNotModifiedSince(KeyRange.ForKeyOrPrefix("floor"), result.Revision),
                    keys.CreatePutOp("floor", floor)
                )
            )
        )
        {
            return;
        }

        await foreach (var page in keys.ReadLogPagesAsync(revision: 0))
        {
            for (var from = page.FindIndex(IsTrimmable); from >= 0; )
            {
                // Old keys in a row go at once, unless a late put has come between them: then with the next floor.
                var count = page.Skip(from).TakeWhile(IsTrimmable).Count();
                var range = new KeyRange(page[from].Name, KeyRange.GetSuccessorKey(page[from + count - 1].Name));
                await keys.WriteIfAsync(keys.IfNotModifiedSince(range, result.Revision), keys.CreateDeleteOp(range));
                from = page.FindIndex(from + count, IsTrimmable);
            }
        }

        _trimmedRevision = floor;

        bool IsTrimmable(EtcdKeyValue batch) => batch.CreateRevision < floor;
    }
}
