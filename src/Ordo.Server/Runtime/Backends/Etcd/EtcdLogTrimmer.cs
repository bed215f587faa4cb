using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Deletes a batch from etcd once every member has saved a snapshot that includes the batch.</summary>
internal sealed class EtcdLogTrimmer(PrefixedEtcdStore keys, LogBackendContext context)
{
    private long _trimmedUpToRevision = EtcdSequencer.RestoredStateRevision;

    /// <summary>Records in etcd the last revision that this member's snapshot includes.</summary>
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

        // The key "floor" holds the revision at which the log starts. Raise it before deleting, so that a reader can
        // tell that older batches may be missing. The write is conditional, so that a member that was paused cannot
        // overwrite a newer value.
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

        await foreach (var page in keys.ListLogKeysAsync(revision: 0))
        {
            for (var from = page.FindIndex(IsTrimmable); from >= 0; )
            {
                // Delete consecutive old keys as one range. If a delayed put has written a key in that range since the
                // read, the condition fails and nothing is deleted. The deletion is retried when the start of the log
                // next advances.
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
