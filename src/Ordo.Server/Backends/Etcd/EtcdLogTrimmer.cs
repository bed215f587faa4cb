using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Takes out of the log what the snapshots of all members cover.</summary>
internal sealed class EtcdLogTrimmer(PrefixedEtcdStore keys, LogBackendContext context)
{
    private long _trimmedUpToRevision = EtcdSequencer.RestoredStateRevision;

    /// <summary>Tells up to which revision this member's snapshot goes.</summary>
    public Task PublishSnapshotRevisionAsync(EtcdReadResult result, long snapshotRevision) =>
        result[$"covered/{context.LocalHandshake.From}"] is { } published && published.ValueAsNumber < snapshotRevision
            ? keys.WriteIfAsync(
                keys.CreateUnchangedCondition(published),
                keys.CreatePutOp(published.RelativeKey, snapshotRevision)
            )
            : Task.CompletedTask;

    public async Task TrimAsync(EtcdReadResult result)
    {
        var floor = context.LocalHandshake.SenderConfiguration!.Members.Min(entry =>
            result[$"covered/{entry.Id}"]?.ValueAsNumber ?? 0
        );

        // The floor rises before anything is gone, and whoever has slept does not set it back.
        if (
            floor <= _trimmedUpToRevision
            || (
                floor > result.LogStartRevision
                && !await keys.WriteIfAsync(
                    keys.CreateNotModifiedSinceCondition(EtcdKeyRange.ForKeyOrPrefix("floor"), result.Revision),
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
                var range = new EtcdKeyRange(
                    page[from].RelativeKey,
                    EtcdKeyRange.GetSuccessorKey(page[from + count - 1].RelativeKey)
                );
                await keys.WriteIfAsync(
                    keys.CreateNotModifiedSinceCondition(range, result.Revision),
                    keys.CreateDeleteOp(range)
                );
                from = page.FindIndex(from + count, IsTrimmable);
            }
        }

        _trimmedUpToRevision = floor;

        bool IsTrimmable(EtcdKeyValue batch) => batch.CreateRevision < floor;
    }
}
