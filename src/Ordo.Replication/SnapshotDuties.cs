using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// The work on a member's snapshots: its owner does one job after the other, beside the loop and the log.
/// </summary>
/// <param name="stop">Asks a job under way to end; then what it was writing never becomes the newest snapshot.</param>
public sealed class SnapshotDuties(
    MemberStorage storage,
    Action<LogIndex> release,
    Action<MemberInput> report,
    CancellationToken stop = default
)
{
    private volatile bool _readsAgain;

    /// <summary>The jobs that a turn asks for, in their order.</summary>
    public IEnumerable<Action> JobsOf(MemberEffects effects)
    {
        if (effects.SaveSnapshot is { } save)
        {
            yield return () => Save(save);
        }

        foreach (var part in effects.SnapshotParts)
        {
            yield return () => Take(part);
        }
    }

    /// <summary>
    /// The same for those who need a snapshot of this member: beside the others, so that they wait for no long writing.
    /// </summary>
    public IEnumerable<Action> ReadsOf(MemberEffects effects)
    {
        if (effects.ReadsAgain && !_readsAgain) // Behind a disk that is slow they would gather.
        {
            _readsAgain = true;
            yield return () =>
            {
                Read(storage.ReadAgain);
                _readsAgain = false;
            };
        }

        foreach (var (to, offset) in effects.SnapshotReads)
        {
            yield return () => Read(() => report(new PartReadInput(to, storage.ReadPart(offset))));
        }

        if (effects.SnapshotDone)
        {
            yield return storage.CloseSnapshot;
        }

        if (effects.OpenSnapshot)
        {
            yield return () => Read(() => report(new SnapshotOpenedInput(storage.OpenSnapshot())));
        }
    }

    /// <summary>
    /// What is damaged is told: the member has it in memory, and whoever waits for it gets the next snapshot.
    /// </summary>
    private void Read(Action read)
    {
        try
        {
            read();
        }
        catch (DamagedException damage)
        {
            report(new DamageInput(damage.Finding));
        }
    }

    private void Save(SnapshotToSave save)
    {
        try
        {
            storage.SaveSnapshot(save, stop);
        }
        catch (DiskFullException)
        {
            report(new SnapshotSavedInput(save.Index, Saved: false)); // The log stays as it is; the next snapshot tries again.
            return;
        }

        release(save.Index);
        report(new SnapshotSavedInput(save.Index, Saved: true));
    }

    private void Take(SnapshotPart part)
    {
        OrdoState? state;
        try
        {
            if (!storage.TryTake(part, out state, stop))
            {
                return;
            }
        }
        catch (DiskFullException)
        {
            report(new SnapshotNotInstalledInput(part.Index)); // The leader sends it again; until then the log stays as it is.
            return;
        }

        report(new PartTakenInput(part.Index, part.End));
        if (state is not null)
        {
            release(part.Index);
            report(new SnapshotInstalledInput(part.Index, part.Term, state));
        }
    }
}
