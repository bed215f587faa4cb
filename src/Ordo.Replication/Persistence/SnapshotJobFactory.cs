using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Creates the jobs that handle snapshots and verify files. The jobs run outside the event loop and the log thread.
/// </summary>
/// <param name="stop">Cancels a running job. A partly written snapshot is discarded.</param>
public sealed class SnapshotJobFactory(
    MemberStorage storage,
    Action<LogIndex> releaseLog,
    Action<MemberInput> report,
    CancellationToken stop = default
)
{
    private volatile bool _isScrubbing;

    /// <summary>Returns the jobs that write snapshots. They must run one at a time and in order.</summary>
    public IEnumerable<Action> GetWriteJobs(MemberEffects effects)
    {
        if (effects.SnapshotToSave is { } snapshot)
        {
            yield return () => SaveSnapshot(snapshot);
        }

        foreach (var part in effects.SnapshotPartsToWrite)
        {
            yield return () => WriteIncomingSnapshotPart(part);
        }
    }

    /// <summary>
    /// Returns the jobs that read files. They must run in order, but may overlap the write jobs, so that a long write
    /// does not delay a snapshot transfer.
    /// </summary>
    public IEnumerable<Action> GetReadJobs(MemberEffects effects)
    {
        // Only one scrub job is queued at a time, so that they do not pile up on a slow disk.
        if (effects.ShouldScrub && !_isScrubbing)
        {
            _isScrubbing = true;
            yield return () =>
            {
                ReadOrReportCorruption(storage.ScrubNextBatch);
                _isScrubbing = false;
            };
        }

        foreach (var (to, offset) in effects.SnapshotPartsToRead)
        {
            yield return () =>
                ReadOrReportCorruption(() => report(new SnapshotPartReadInput(to, storage.ReadSnapshotPart(offset))));
        }

        if (effects.ShouldCloseSnapshot)
        {
            yield return storage.CloseSnapshot;
        }

        if (effects.ShouldOpenSnapshot)
        {
            yield return () =>
                ReadOrReportCorruption(() => report(new SnapshotOpenedInput(storage.OpenLatestSnapshot())));
        }
    }

    /// <summary>
    /// Reads from a snapshot file, and notifies the member if the file is corrupt. The member then saves a new snapshot
    /// from memory, and sends it to any follower that was waiting for the corrupt one.
    /// </summary>
    private void ReadOrReportCorruption(Action read)
    {
        try
        {
            read();
        }
        catch (CorruptFileException exception)
        {
            report(new DiskCorruptionFoundInput(exception.MessageWithoutAdvice));
        }
    }

    private void SaveSnapshot(SnapshotToSave snapshot)
    {
        try
        {
            storage.SaveSnapshot(snapshot, stop);
        }
        catch (DiskFullException)
        {
            // The log is kept until a later snapshot succeeds.
            report(new SnapshotSavedInput(snapshot.Index, Succeeded: false));
            return;
        }

        releaseLog(snapshot.Index);
        report(new SnapshotSavedInput(snapshot.Index, Succeeded: true));
    }

    private void WriteIncomingSnapshotPart(SnapshotPart part)
    {
        OrdoState? state;
        try
        {
            if (!storage.TryWriteIncomingSnapshotPart(part, out state, stop))
            {
                return;
            }
        }
        catch (DiskFullException)
        {
            // The log is kept, and the leader sends the snapshot again later.
            report(new SnapshotInstallFailedInput(part.Index));
            return;
        }

        report(new SnapshotPartWrittenInput(part.Index, part.EndOffset));
        if (state is not null)
        {
            releaseLog(part.Index);
            report(new SnapshotInstalledInput(part.Index, part.Term, state));
        }
    }
}
