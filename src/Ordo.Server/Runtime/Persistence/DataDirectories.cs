using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Runtime;

/// <summary>Opens and prepares data directories on this machine, for the server and the CLI.</summary>
internal static class DataDirectories
{
    /// <summary>The production sources of GUIDs, random numbers and the current time.</summary>
#pragma warning disable RS0030 // Commands such as restore have no member, so they use the system clock.
    public static MemberEnvironment SystemEnvironment { get; } =
        new(Guid.NewGuid, () => (ulong)Random.Shared.NextInt64(), TimeProvider.System.GetUtcNow, OpenHistoryStore);
#pragma warning restore RS0030

    /// <summary>Opens the history with RocksDB, unless the disk is simulated.</summary>
    public static IHistoryStore OpenHistoryStore(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files) =>
        snapshots.Disk is PosixDisk disk
            ? new RocksDbHistoryStore(disk, snapshots, files)
            : SimpleHistoryStore.Open(snapshots, files);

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
}
