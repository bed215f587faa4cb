using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// The data directory of a member. The directory holds the member's identity. The member keeps it locked while it is
/// open.
/// </summary>
public sealed class MemberDirectory : IDisposable
{
    public const string IdentityFileName = "member";

    /// <summary>
    /// A marker file that exists while <see cref="Quarantine"/> quarantines the directory's files.
    /// </summary>
    private const string ResetMarkerFileName = "resetting";

    private readonly StorageLock _directoryLock;
    private readonly MemberEnvironment _environment;

    private MemberDirectory(
        IDisk disk,
        StorageLock storageLock,
        DirectoryIdentity identity,
        MemberEnvironment environment
    )
    {
        _environment = environment;
        Disk = disk;
        _directoryLock = storageLock;
        Identity = identity;
    }

    public IDisk Disk { get; }
    public DirectoryIdentity Identity { get; private set; }

    /// <summary>Locks and opens the directory of a member. A new directory gets a random ID.</summary>
    /// <param name="disk">The directory.</param>
    /// <param name="path">The directory's path, as shown in error messages.</param>
    /// <param name="member">The member that the directory must belong to.</param>
    /// <param name="environment">The source of IDs, random numbers and the time.</param>
    /// <param name="settingPrefix">
    /// The prefix that messages put before the name of a setting, such as <c>--</c>.
    /// </param>
    /// <exception cref="MemberInvariantException">The directory is incomplete or belongs to another member.</exception>
    /// <exception cref="StorageException">Another process uses the directory.</exception>
    public static MemberDirectory Open(
        IDisk disk,
        string path,
        MemberId member,
        MemberEnvironment environment,
        string settingPrefix = "--"
    )
    {
        // Loading the file checks its format version. A directory with an unsupported version must be rejected before
        // anything is written to it.
        _ = AtomicFile.TryLoad(disk, IdentityFileName);

        var storageLock = StorageLock.Acquire(disk);
        try
        {
            FinishInterruptedReset(disk, environment);
            var identity = LoadVerifiedIdentity(disk, path);
            if (identity is null)
            {
                identity = new DirectoryIdentity(member, environment.NewGuid(), Configuration: null);
                SaveIdentity(disk, identity);
            }
            else if (identity.Member != member)
            {
                throw new MemberInvariantException(
                    $"{path} is the directory of member {identity.Member}, not of member {member}. Start the process "
                        + $"with {settingPrefix}member {identity.Member}, or set {settingPrefix}data to another "
                        + "directory."
                );
            }
            else if (!identity.HasEverStarted)
            {
                // The previous process may have crashed after it wrote the identity file, but before it flushed the
                // directory. Flush it now. Peers are about to learn this directory's ID, so a power failure must not
                // undo it.
                disk.FlushDirectory();
            }

            if (disk.ListFiles().Contains(PendingRestore.UnstartedFileName))
            {
                disk.DeleteFile(PendingRestore.UnstartedFileName);
                disk.FlushDirectory();
            }

            return new MemberDirectory(disk, storageLock, identity, environment);
        }
        catch
        {
            storageLock.Dispose();
            throw;
        }
    }

    /// <summary>Opens the log and the snapshots.</summary>
    /// <param name="options">The options of the log.</param>
    /// <param name="modules">The state machine's modules, or null for the default modules.</param>
    /// <exception cref="MemberInvariantException">
    /// The log is gone. Without it, the member could vote a second time in a term or forget acknowledged entries.
    /// </exception>
    public MemberStorage OpenStorage(WalOptions options, ModuleSet? modules = null)
    {
        if (Identity.HasEverStarted && !WriteAheadLog.Exists(Disk))
        {
            throw new MemberInvariantException(
                $"Member {Identity.Member} has used this directory before, but its log is missing. Put the log files "
                    + "back. The member cannot start without them, because it could vote twice in a term or forget "
                    + "entries that it has acknowledged."
            );
        }

        if (!Identity.HasEverStarted && WriteAheadLog.Exists(Disk))
        {
            // The member has never run with this log. For example, its first start may have crashed just after creating
            // the log. Move the files into a quarantine folder, so that the member starts with an empty log.
            QuarantineFiles(Disk, NewQuarantineFolderName(_environment));
        }

        return MemberStorage.Open(
            Disk,
            new StorageIdentity(Identity.Configuration!.ClusterId, Identity.Member),
            options,
            _environment.OpenHistoryStore,
            (uint)_environment.NextRandom(),
            IncarnationRecord.GetBaseIncarnation(Identity.MemberIdWithGeneration),
            modules,
            Identity.Configuration
        );
    }

    /// <summary>
    /// Moves all files into a quarantine folder. The directory gets a new ID and no longer belongs to a cluster.
    /// </summary>
    /// <returns>The name of that folder.</returns>
    public string Quarantine()
    {
        var folder = NewQuarantineFolderName(_environment);
        Disk.CreateFile(ResetMarkerFileName).Dispose();
        Disk.FlushDirectory();

        // Move the identity file first. Otherwise a crash could leave the identity file with only part of the log, and
        // the next start might treat that log as complete.
        Disk.QuarantineFile(IdentityFileName, folder);
        Disk.FlushDirectory();
        QuarantineFiles(Disk, folder);
        Disk.DeleteFile(ResetMarkerFileName);
        UpdateIdentity(
            new DirectoryIdentity(Identity.Member, _environment.NewGuid(), Configuration: null)
            {
                DiscoveredClusterId = Identity.Configuration?.ClusterId ?? Guid.Empty,
            }
        );
        return folder;
    }

    public void UpdateIdentity(DirectoryIdentity identity)
    {
        SaveIdentity(Disk, identity);
        Identity = identity;
    }

    public void Dispose() => _directoryLock.Dispose();

    internal static string NewQuarantineFolderName(MemberEnvironment environment) =>
        $"quarantine-{environment.GetUtcNow():yyyyMMdd'T'HHmmss}";

    private static void QuarantineFiles(IDisk disk, string folder)
    {
        foreach (
            var name in disk.ListFiles()
                .Where(name => name is not (StorageLock.FileName or IdentityFileName or ResetMarkerFileName))
        )
        {
            disk.QuarantineFile(name, folder);
        }

        disk.FlushDirectory();
    }

    /// <summary>
    /// Completes an interrupted <see cref="Quarantine"/>. If the reset had not moved any file yet, cancels the
    /// reset instead.
    /// </summary>
    private static void FinishInterruptedReset(IDisk disk, MemberEnvironment environment)
    {
        var names = disk.ListFiles();
        if (!names.Contains(ResetMarkerFileName))
        {
            return;
        }

        if (!names.Contains(IdentityFileName))
        {
            QuarantineFiles(disk, NewQuarantineFolderName(environment));
        }

        disk.DeleteFile(ResetMarkerFileName);
        disk.FlushDirectory();
    }

    /// <summary>Returns the identity, or null for a new directory.</summary>
    /// <exception cref="MemberInvariantException">
    /// The directory is incomplete. If it were treated as new, a new cluster could start and issue the same numbers
    /// again.
    /// </exception>
    public static DirectoryIdentity? LoadVerifiedIdentity(IDisk disk, string path)
    {
        var names = disk.ListFiles();
        if (names.Contains(PendingRestore.MarkerFileName))
        {
            throw new MemberInvariantException(PendingRestore.FormatUnfinishedRestoreError(path));
        }

        // Earlier versions wrote the same identity file, so only the log shows that the directory is too old.
        WriteAheadLog.ThrowIfFormatTooOld(disk);
        var identity = LoadIdentity(disk);
        if (identity is null && (WriteAheadLog.Exists(disk) || names.Any(IDisk.IsSnapshotFile)))
        {
            throw new MemberInvariantException(
                $"{path} contains a log or a snapshot, but the file '{IdentityFileName}' is missing. "
                    + "Put the file back. If it is lost, move the directory away, and then "
                    + "replace this member or restore a backup."
            );
        }

        return identity;
    }

    public static DirectoryIdentity? LoadIdentity(IDisk disk)
    {
        if (AtomicFile.TryLoad(disk, IdentityFileName) is not { } bytes)
        {
            return null;
        }

        return ClusterConfigurationCodec.TryReadDirectoryIdentity(bytes)
            ?? throw new MemberInvariantException(
                $"The file '{IdentityFileName}' has a valid checksum, but this version of Ordo cannot read it. "
                    + "Run the version that wrote it."
            );
    }

    public static void SaveIdentity(IDisk disk, DirectoryIdentity identity)
    {
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(writer, identity);
        AtomicFile.Save(disk, IdentityFileName, writer.WrittenSpan);
    }
}
