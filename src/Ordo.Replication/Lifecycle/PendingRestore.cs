using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// An unfinished restore from a backup. A restore creates a new cluster by writing its first member's data directory.
/// </summary>
/// <remarks>
/// A marker file is the first thing that is written and the last that is removed. While it exists, no member starts in
/// the directory, so an interrupted restore cannot be mistaken for an empty directory and initialized.
/// </remarks>
public sealed class PendingRestore : IDisposable
{
    public const string MarkerFileName = "restoring";

    /// <summary>
    /// Exists until a member first opens the restored directory. <c>ordo-retire</c> uses it to distinguish an abandoned
    /// restore from the data of a cluster that has run.
    /// </summary>
    public const string UnstartedFileName = "unstarted";

    private readonly IDisk _disk;
    private readonly StorageLock _directoryLock;
    private readonly MemberEnvironment _environment;
    private readonly bool _isFirstAttempt;
    private bool _mayHaveMemberFiles;

    private PendingRestore(IDisk disk, StorageLock storageLock, MemberEnvironment environment, bool isFirstAttempt)
    {
        _disk = disk;
        _directoryLock = storageLock;
        _environment = environment;
        _isFirstAttempt = isFirstAttempt;
        Import = new SnapshotImport(disk, environment.OpenHistoryStore);
    }

    /// <summary>Receives the files of the backup.</summary>
    public SnapshotImport Import { get; }

    /// <summary>The message for a directory that still contains the marker file.</summary>
    public static string FormatUnfinishedRestoreError(string path) =>
        $"A restore into {path} did not finish. Run the same 'ordo restore' or 'ordo cluster recover' command again. "
        + "Do not initialize a new cluster instead, because it would issue the same numbers again.";

    /// <summary>
    /// Locks a directory and writes the marker file. The directory must be empty or contain an interrupted restore. It
    /// counts as empty if a member has only waited in it for a cluster.
    /// </summary>
    /// <param name="disk">The directory.</param>
    /// <param name="path">The directory's path, as shown in error messages.</param>
    /// <param name="environment">The source of random numbers and the time.</param>
    /// <exception cref="MemberInvariantException">The directory contains something else.</exception>
    /// <exception cref="StorageException">Another process uses the directory.</exception>
    public static PendingRestore Begin(IDisk disk, string path, MemberEnvironment environment)
    {
        var storageLock = StorageLock.Acquire(disk);
        try
        {
            var isFirstAttempt = !disk.ListFiles().Contains(MarkerFileName);
            if (isFirstAttempt)
            {
                CreateMarker(disk, path);
            }
            else
            {
                ClearEarlierAttempt(disk, environment);
            }

            disk.FlushDirectory();
            return new PendingRestore(disk, storageLock, environment, isFirstAttempt);
        }
        catch
        {
            storageLock.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Lends the directory to the reading of another state, and then deletes its files. Call this method before
    /// <see cref="Import"/> receives a file.
    /// </summary>
    public T ReadTemporarily<T>(Func<SnapshotImport, T> read)
    {
        try
        {
            using var import = new SnapshotImport(_disk, _environment.OpenHistoryStore);
            return read(import);
        }
        finally
        {
            DeleteSnapshotFiles(_disk);
        }
    }

    /// <summary>Writes the member's snapshot, empty log and identity, and closes the history of the state.</summary>
    /// <param name="firstMember">
    /// The member that starts with the restored data. The other members join later with empty directories.
    /// </param>
    /// <param name="configuration">The result of <see cref="ClusterRestore.PrepareNewCluster"/>.</param>
    /// <param name="state">
    /// The state that was passed to <see cref="ClusterRestore.PrepareNewCluster"/>. Its history must be in
    /// <see cref="Import"/> or in memory.
    /// </param>
    /// <param name="walOptions">The options of the log, or null for the defaults.</param>
    public void WriteMemberFiles(
        MemberId firstMember,
        ClusterConfiguration configuration,
        OrdoState state,
        WalOptions? walOptions = null
    )
    {
        if (state.History.Store is null)
        {
            Import.AttachHistory(state, []);
        }

        var entry = configuration.FindMember(firstMember)!;
        var identity = new StorageIdentity(configuration.ClusterId, entry.Id);
        var snapshot = SnapshotToSave.Capture(new LogIndex(1), new Term(ClusterRestore.SnapshotTerm), state);
        StateFiles.Save(SnapshotStore.Open(_disk, identity), snapshot);
        Import.Dispose();

        // Opening the storage creates the log.
        _mayHaveMemberFiles = true;
        using var storage = MemberStorage.Open(
            _disk,
            identity,
            walOptions ?? new WalOptions(),
            _environment.OpenHistoryStore,
            (uint)_environment.NextRandom(),
            modules: state.Modules
        );
        if (storage.RecoveredState.HistoryDamage is { } damage)
        {
            throw new HistoryReadException(damage);
        }

        _disk.CreateFile(UnstartedFileName).Dispose();
        MemberDirectory.SaveIdentity(
            _disk,
            new DirectoryIdentity(entry.Id, entry.DirectoryId, configuration) { HasEverStarted = true }
        );
    }

    /// <summary>Removes the marker, so that the member may start. Everything else must be durable by now.</summary>
    public void Complete()
    {
        _disk.DeleteFile(MarkerFileName);
        _disk.FlushDirectory();
    }

    /// <summary>
    /// Deletes the files of a failed restore. Does nothing if the restore has already begun to write the member's log.
    /// If an earlier, interrupted restore has created the marker file, the marker stays, so that the directory still
    /// cannot be mistaken for an empty one.
    /// </summary>
    /// <returns>Whether the marker was deleted.</returns>
    public bool TryCancel()
    {
        if (_mayHaveMemberFiles)
        {
            return false;
        }

        Import.Dispose();
        DeleteSnapshotFiles(_disk);
        if (_isFirstAttempt)
        {
            _disk.DeleteFile(MarkerFileName);
            _disk.DeleteFile(StorageLock.FileName);
            _disk.FlushDirectory();
        }

        return _isFirstAttempt;
    }

    public void Dispose()
    {
        Import.Dispose();
        _directoryLock.Dispose();
    }

    private static void CreateMarker(IDisk disk, string path)
    {
        var hasData = disk.ListFiles()
            .Any(name => name is not (StorageLock.FileName or MemberDirectory.IdentityFileName));
        if (hasData || MemberDirectory.LoadIdentity(disk) is { Configuration: not null })
        {
            throw new MemberInvariantException(
                $"{path} is in use: it already contains files. Restore into an empty directory."
            );
        }

        disk.CreateFile(MarkerFileName).Dispose();
    }

    /// <summary>
    /// Clears the directory after an interrupted restore. Without a log, the snapshot files are only a partial copy of
    /// the backup, so they are deleted to free their space. All other files could hold a member's data, so they are
    /// moved to a quarantine folder instead.
    /// </summary>
    private static void ClearEarlierAttempt(IDisk disk, MemberEnvironment environment)
    {
        if (!WriteAheadLog.Exists(disk))
        {
            DeleteSnapshotFiles(disk);
        }

        var folder = MemberDirectory.NewQuarantineFolderName(environment);
        foreach (var name in disk.ListFiles().Where(name => name is not (StorageLock.FileName or MarkerFileName)))
        {
            disk.QuarantineFile(name, folder);
        }
    }

    private static void DeleteSnapshotFiles(IDisk disk)
    {
        foreach (var name in disk.ListFiles().Where(SnapshotStore.IsOwnFile))
        {
            disk.DeleteFile(name);
        }

        disk.FlushDirectory();
    }
}
