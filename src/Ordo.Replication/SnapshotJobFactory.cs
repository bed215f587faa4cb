using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// The work on a member's snapshots: its owner does one job after the other, beside the loop and the log.
/// </summary>
/// <param name="stop">Asks a job under way to end; then what it was writing never becomes the newest snapshot.</param>
public sealed class SnapshotJobFactory(
    MemberStorage storage,
    Action<LogIndex> releaseLog,
    Action<MemberInput> report,
    CancellationToken stop = default
)
{
    private volatile bool _isScrubbing;

    /// <summary>The jobs that a turn asks for, in their order.</summary>
    public IEnumerable<Action> GetWriteJobs(MemberEffects effects)
    {
        if (effects.SnapshotToSave is { } snapshot)
        {
            yield return () => SaveSnapshotAndReleaseLog(snapshot);
        }

        foreach (var part in effects.SnapshotPartsToWrite)
        {
            yield return () => WriteIncomingSnapshotPart(part);
        }
    }

    /// <summary>
    /// The same for those who need a snapshot of this member: beside the others, so that they wait for no long writing.
    /// </summary>
    public IEnumerable<Action> GetReadAndScrubJobs(MemberEffects effects)
    {
        if (effects.ShouldScrub && !_isScrubbing) // Behind a disk that is slow they would gather.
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
    /// What is damaged is told: the member has it in memory, and whoever waits for it gets the next snapshot.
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

    private void SaveSnapshotAndReleaseLog(SnapshotToSave snapshot)
    {
        try
        {
            storage.SaveSnapshot(snapshot, stop);
        }
        catch (DiskFullException)
        {
            report(new SnapshotSavedInput(snapshot.Index, Succeeded: false)); // The log stays as it is; the next snapshot tries again.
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
            report(new SnapshotInstallFailedInput(part.Index)); // The leader sends it again; until then the log stays as it is.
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
