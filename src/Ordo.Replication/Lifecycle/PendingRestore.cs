using Ordo.Primitives;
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

    private readonly IDisk _disk;
    private readonly StorageLock _directoryLock;
    private readonly MemberEnvironment _environment;
    private bool _canCancel;

    private PendingRestore(IDisk disk, StorageLock storageLock, MemberEnvironment environment)
    {
        _disk = disk;
        _directoryLock = storageLock;
        _environment = environment;
    }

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
        var restore = new PendingRestore(disk, StorageLock.Acquire(disk), environment);
        try
        {
            restore.CreateMarker(path);
            return restore;
        }
        catch
        {
            restore.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Writes the member's files. First moves any existing files into a quarantine folder.
    /// </summary>
    /// <param name="firstMember">
    /// The member that starts with the restored data. The other members join later with empty directories.
    /// </param>
    /// <param name="configuration">The result of <see cref="ClusterRestore.PrepareNewCluster"/>.</param>
    /// <param name="state">
    /// The state that was passed to <see cref="ClusterRestore.PrepareNewCluster"/>.
    /// </param>
    /// <param name="walOptions">The options of the log, or null for the defaults.</param>
    public void WriteMemberFiles(
        MemberId firstMember,
        ClusterConfiguration configuration,
        OrdoState state,
        WalOptions? walOptions = null
    )
    {
        _canCancel = false;
        var folder = MemberDirectory.NewQuarantineFolderName(_environment);
        foreach (var name in _disk.ListFiles().Where(name => name is not (StorageLock.FileName or MarkerFileName)))
        {
            _disk.QuarantineFile(name, folder);
        }

        _disk.FlushDirectory();
        var random = (uint)_environment.NextRandom();
        MemberDirectory.SaveIdentity(
            _disk,
            ClusterRestore.WriteDataDirectory(
                _disk,
                firstMember,
                configuration,
                state,
                walOptions ?? new WalOptions(),
                random
            )
        );
    }

    /// <summary>Removes the marker, so that the member may start. Everything else must be durable by now.</summary>
    public void Complete()
    {
        _disk.DeleteFile(MarkerFileName);
        _disk.FlushDirectory();
    }

    /// <summary>
    /// Cancels the restore by deleting the marker file and the lock file. Does nothing if the directory may already
    /// contain restored data.
    /// </summary>
    /// <returns>Whether the restore was canceled.</returns>
    public bool TryCancel()
    {
        if (_canCancel)
        {
            _disk.DeleteFile(MarkerFileName);
            _disk.DeleteFile(StorageLock.FileName);
            _disk.FlushDirectory();
        }

        return _canCancel;
    }

    public void Dispose() => _directoryLock.Dispose();

    private void CreateMarker(string path)
    {
        var names = _disk.ListFiles();
        if (!names.Contains(MarkerFileName))
        {
            var hasData = names.Any(name => name is not (StorageLock.FileName or MemberDirectory.IdentityFileName));
            if (hasData || MemberDirectory.LoadIdentity(_disk) is { Configuration: not null })
            {
                throw new MemberInvariantException(
                    $"{path} is in use: it already contains files. Restore into an empty directory."
                );
            }

            _disk.CreateFile(MarkerFileName).Dispose();
            _canCancel = true;
        }

        _disk.FlushDirectory();
    }
}
