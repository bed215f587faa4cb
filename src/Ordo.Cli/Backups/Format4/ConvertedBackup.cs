using Ordo.Cli.Local;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Cli.Backups.Format4;

/// <summary>A temporary copy of a backup of format 4, which has state format 25 at feature level 1.</summary>
/// <remarks>
/// Both state formats are final, so the code in this folder spells out their layouts and hashes. It does not use the
/// record types of the modules, which may change. The ordinary code loads the copy, and validates every record.
/// </remarks>
internal sealed class ConvertedBackup : IDisposable
{
    private readonly TemporaryDirectory _directory;

    private ConvertedBackup(TemporaryDirectory directory, BackupManifest manifest, IReadOnlyList<string> changes)
    {
        _directory = directory;
        Backup = new Backup(manifest, file => File.OpenRead(GetPath(directory, file)));
        Changes = changes;
    }

    /// <summary>The copy, which can be read until this object is disposed.</summary>
    public Backup Backup { get; }

    /// <summary>Describes each thing in the original that this version cannot keep as it is.</summary>
    public IReadOnlyList<string> Changes { get; }

    public static bool IsNeededFor(BackupManifest manifest) => manifest.FormatVersion == Format4Manifest.FormatVersion;

    /// <exception cref="InvalidDataException">The original is damaged, or has another state format.</exception>
    public static ConvertedBackup Create(Backup original, CancellationToken stop)
    {
        var directory = TemporaryDirectory.Create(parent: null, requireDisk: false);
        try
        {
            return Convert(original, directory, stop);
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    public static void PrintChanges(TextWriter output, IReadOnlyList<string> changes)
    {
        if (changes.Count > 0)
        {
            output.WriteLine("An earlier version of Ordo wrote this backup. A restore makes these changes:");
        }

        foreach (var change in changes)
        {
            output.WriteLine($"  {change}");
        }
    }

    public void Dispose() => _directory.Dispose();

    private static ConvertedBackup Convert(Backup original, TemporaryDirectory directory, CancellationToken stop)
    {
        var disk = new PosixDisk(directory.Path);
        var snapshot = original.Manifest.Snapshot;
        using var progress = new BackupProgress("converting", stop);
        using var import = new SnapshotImport(disk, DataDirectories.OpenHistoryStore);
        import.CopyFiles(snapshot.Files, original.Read, progress.Report);

        var history = new HistoryConverter();
        foreach (var record in ReadOriginalState())
        {
            history.ReadLayout(record);
        }

        var store = SnapshotStore.Open(disk, identity: default);
        using var hold = store.Hold([snapshot.StateFile]);
        var historyFiles = history.ConvertItems(store, snapshot.HistoryFiles, stop);

        var state = new StateConverter(history);
        var stateFile = store.AddFile(SnapshotFile.StateName, output =>
            StateFile.Write(state.Convert(ReadOriginalState()), output)
        );
        var manifest = new BackupManifest(
            original.Manifest.ClusterId,
            original.Manifest.Member,
            state.ClusterTime,
            snapshot with
            {
                Files = [stateFile, .. historyFiles],
            }
        );
        return new ConvertedBackup(directory, manifest, state.Changes);

        IEnumerable<StateRecord> ReadOriginalState() => StateFile.Read(GetPath(directory, snapshot.StateFile), stop);
    }

    private static string GetPath(TemporaryDirectory directory, SnapshotFile file) =>
        Path.Combine(directory.Path, file.Path);
}
