using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Etcd;

/// <summary>Deletes a batch from etcd once a majority of the members hold it in their snapshots.</summary>
internal sealed class EtcdLogTrimmer(PrefixedEtcdStore keys, LogBackendContext context)
{
    private long _trimmedUpToRevision = EtcdLogMachine.RestoredStateRevision;

    private string OwnKey => EtcdReadResult.GetCoveredKey(context.LocalHandshake.From);

    /// <summary>
    /// Returns the revision before which the log may be deleted. With a majority, the data survives the loss of
    /// any minority of the disks, as with Raft. Waiting for all members would let a dead one fill etcd.
    /// </summary>
    /// <remarks>
    /// A member that waits to join does not count, so replacing a dead member frees the space. A permanent learner does
    /// not count either, because it must never hold up writes.
    /// </remarks>
    public static long ChooseLogStart(EtcdReadResult result, ClusterConfiguration configuration)
    {
        var revisions = configuration
            .Members.Where(entry => entry is { ShouldBeVoter: true, IsWaitingToJoin: false })
            .Select(entry => result.GetCoveredRevision(entry.Id) ?? 0)
            .OrderDescending()
            .ToList();
        return revisions[HealthRules.CountMembersNeededToTrim(revisions.Count) - 1];
    }

    /// <summary>Writes this member's revision at startup, even if etcd holds a higher one.</summary>
    public Task ResetCoveredRevisionAsync(long revision) => keys.WriteAsync(keys.CreatePutOp(OwnKey, revision));

    /// <summary>Records this member's <see cref="EtcdLogMachine.GetCoveredRevision"/> in etcd.</summary>
    public Task PublishCoveredRevisionAsync(EtcdReadResult result, long revision) =>
        result[OwnKey] is { } published && published.ValueAsNumber != revision
            ? keys.WriteIfAsync(keys.CreateUnchangedCondition(published), keys.CreatePutOp(OwnKey, revision))
            : Task.CompletedTask;

    public async Task TrimAsync(EtcdReadResult result, ClusterConfiguration configuration)
    {
        var floor = ChooseLogStart(result, configuration);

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
