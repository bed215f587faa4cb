using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>Opens and prepares data directories on this machine, for the server and the CLI.</summary>
internal static class DataDirectories
{
    /// <summary>The production sources of GUIDs, random numbers and the current time.</summary>
#pragma warning disable RS0030 // Commands such as restore have no member, so they use the system clock.
    public static MemberEnvironment SystemEnvironment { get; } =
        new(Guid.NewGuid, () => (ulong)Random.Shared.NextInt64(), TimeProvider.System.GetUtcNow)
        {
            OpenHistoryStore = OpenHistoryStore,
        };
#pragma warning restore RS0030

    /// <summary>Opens the history with RocksDB, unless the disk is simulated.</summary>
    public static IHistoryStore OpenHistoryStore(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files) =>
        snapshots.Disk is PosixDisk disk
            ? new RocksDbHistoryStore(disk, snapshots, files)
            : SimpleHistoryStore.Open(snapshots, files);

    /// <summary>Locks and opens the directory of a member. Creates the directory if it does not exist.</summary>
    public static MemberDirectory Open(string path, MemberId member) =>
        Open(PosixDisk.CreateDirectory(path), path, member);

    /// <summary>Locks and opens the directory of a member on any disk. The path is used only in messages.</summary>
    public static MemberDirectory Open(IDisk disk, string path, MemberId member) =>
        MemberDirectory.Open(disk, path, member, SystemEnvironment);

    /// <summary>Writes a new single-member cluster to an empty disk, for the in-memory member of a test.</summary>
    public static void InitializeSingleMemberIfEmpty(MemoryDisk disk, int member)
    {
        if (MemberDirectory.LoadIdentity(disk) is null)
        {
            var identities = DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [new(member)], Guid.NewGuid);
            MemberDirectory.SaveIdentity(disk, identities[0]);
        }
    }

    /// <inheritdoc cref="PendingRestore.Begin"/>
    public static PendingRestore BeginRestore(IDisk disk, string path) =>
        PendingRestore.Begin(disk, path, SystemEnvironment);

    /// <summary>Returns whether the directory holds a partially restored backup.</summary>
    public static bool HasPendingRestore(string path) => File.Exists(Path.Combine(path, PendingRestore.MarkerFileName));

    /// <summary>Writes the directories of a whole new cluster, as <c>ordo up</c> does.</summary>
    /// <param name="paths">The directory of each member. No member may have been started in any of them.</param>
    /// <param name="adminTokenHash">See <see cref="ClusterConfiguration.AdminTokenHash"/>.</param>
    public static void InitializeCluster(IReadOnlyDictionary<int, string> paths, string adminTokenHash = "")
    {
        var members = paths.Keys.Order().Select(id => new MemberId(id)).ToList();
        var identities = DirectoryIdentity.CreateForNewCluster(
            Guid.NewGuid(),
            members,
            Guid.NewGuid,
            adminTokenHash: adminTokenHash
        );
        foreach (var identity in identities)
        {
            MemberDirectory.SaveIdentity(PosixDisk.CreateDirectory(paths[identity.Member.Value]), identity);
        }
    }

    /// <summary>
    /// Rebuilds the state from a stopped member's snapshot and log, so that a lost cluster can be restored.
    /// </summary>
    /// <remarks>
    /// Entries that are not known to be committed are included, because a quorum may have acknowledged them. The
    /// directory is not changed, so it may be read-only. Its history is copied to the target.
    /// </remarks>
    /// <exception cref="MemberInvariantException">The directory holds no member, or its log is missing.</exception>
    public static (ClusterConfiguration Cluster, OrdoState State) RecoverStateIncludingUncommitted(
        string path,
        SnapshotImport target,
        Action<long>? onProgress = null
    )
    {
        var disk = new PosixDisk(path);

        // A running member has a lock file. A copy of its directory may lack one, and then needs no lock.
        using var directoryLock = disk.ListFiles().Contains(StorageLock.FileName) ? StorageLock.Acquire(disk) : null;
        if (MemberDirectory.LoadVerifiedIdentity(disk, path) is not { HasEverStarted: true } identity)
        {
            throw new MemberInvariantException(
                $"{path} is not the directory of a previously started member. "
                    + "Specify the data directory of one member, such as ordo-data/member-1."
            );
        }

        if (!WriteAheadLog.Exists(disk))
        {
            throw new MemberInvariantException(
                $"Member {identity.Member} has used {path}, but its log is missing. Put the log files back, or recover "
                    + "from another member."
            );
        }

        var clusterId = identity.Configuration!.ClusterId;
        var (state, entries, snapshots) = MemberStorage.Read(
            disk,
            new StorageIdentity(clusterId, identity.Member),
            identity.Configuration.AdminTokenHash
        );
        var historyFiles = snapshots.Latest?.HistoryFiles ?? [];
        target.CopyFiles(historyFiles, snapshots.Read, onProgress);
        target.AttachHistory(state, historyFiles);
        foreach (var entry in entries.Span)
        {
            if (entry.Kind == EntryKind.Command)
            {
                state.Apply(entry.Command.Span);
            }
            else if (entry.Kind == EntryKind.ConfigurationChange)
            {
                ClusterConfigurationCodec.ApplyLogEntry(state, entry.Command.Span);
            }
        }

        return (identity.Configuration, state);
    }
}
