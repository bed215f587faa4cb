using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Converts between a state and the files of a snapshot.</summary>
public static class StateFiles
{
    /// <summary>Verifies and loads the working state. The caller must attach the store of its history.</summary>
    public static OrdoState Load(
        SnapshotStore snapshots,
        SnapshotFile stateFile,
        ModuleSet modules,
        CancellationToken stop = default
    )
    {
        snapshots.Verify(stateFile);
        var loader = new StateSnapshotLoader(modules);
        foreach (var bytes in snapshots.Read(stateFile))
        {
            stop.ThrowIfCancellationRequested();
            loader.LoadChunk(bytes.Span);
        }

        return loader.Complete();
    }

    /// <summary>Saves the history and the working state as the latest snapshot.</summary>
    public static SnapshotManifest Save(
        SnapshotStore snapshots,
        SnapshotToSave snapshot,
        CancellationToken stop = default
    )
    {
        return snapshots.Save(snapshot.Index.Value, snapshot.Term.Value, WriteState, () =>
            SaveHistory(snapshots, snapshot.History, stop)
        );

        void WriteState(SnapshotWriter writer) =>
            snapshot.StateSnapshot.WriteTo(chunk =>
            {
                stop.ThrowIfCancellationRequested();
                writer.Write(chunk);
            });
    }

    internal static IReadOnlyList<SnapshotFile> SaveHistory(
        SnapshotStore snapshots,
        HistoryUpdate update,
        CancellationToken stop
    )
    {
        if (update.Store is IHistoryStore store)
        {
            return store.Save(update, snapshots, stop);
        }

        if (update.Counts != default)
        {
            throw new MemberInvariantException("A state with history cannot be saved without a history store.");
        }

        return [];
    }
}
