using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Cli.Local;

/// <summary>The data directory of a local cluster: <c>ordo.json</c> and one directory for each member.</summary>
/// <param name="storageLock">Held while the folder is open, so that two <c>ordo up</c> do not run the same cluster.</param>
internal sealed class LocalClusterDirectory(string configPath, ClusterFile cluster, StorageLock storageLock)
    : IDisposable
{
    /// <summary>The <c>ordo.json</c>.</summary>
    public string ConfigPath => configPath;

    public ClusterFile ClusterFile => cluster;

    /// <summary>
    /// Whether its members may begin a cluster in etcd: not beside one that has a state, as after a restore.
    /// </summary>
    public bool ShouldBootstrapInEtcd { get; } =
        ReadEtcdServers(configPath) is not null
        && !cluster
            .Members.Select(member => ClusterFile.GetDataDirectory(configPath, member))
            .Any(directory => Directory.Exists(directory) && Directory.EnumerateFiles(directory, "*.snap").Any());

    public MemberCommandLine CreateMemberCommandLine() =>
        new(
            configPath,
            cluster.Members.Count,
            usesEtcd: ReadEtcdServers(configPath) is not null,
            ShouldBootstrapInEtcd
        );

    /// <summary>
    /// Opens the directory of a cluster; where there is none, a new one is formed, once (INVARIANTS 9).
    /// </summary>
    /// <param name="members">How many members; null for what is there, or 3.</param>
    /// <param name="basePort">The base of the ports; null for what is there, or 7400.</param>
    /// <param name="voters">How many members of a new cluster vote, the first ones; null for all.</param>
    /// <param name="etcd">The servers of the etcd that orders for a new cluster; null when its members do that.</param>
    /// <param name="etcdPrefix">The key prefix of a new cluster in that etcd; null for the default.</param>
    /// <exception cref="CommandException">It cannot be used, or holds a cluster of another kind.</exception>
    public static LocalClusterDirectory OpenOrCreate(
        string directory,
        int? members,
        int? basePort,
        int? voters = null,
        string? etcd = null,
        string? etcdPrefix = null
    )
    {
        try
        {
            var path = Path.Combine(Path.GetFullPath(directory), ClusterFile.FileName);
            if (!File.Exists(path))
            {
                // Before anything is written, so that another attempt with other ports finds nothing in its way.
                ClusterPorts.EnsureFree(BuildClusterFileFromOptions(members, basePort).Members);
            }

            var disk = PosixDisk.CreateDirectory(directory);
            return OpenOrCreateUnderLock(
                disk,
                path,
                members,
                basePort,
                voters,
                etcd,
                etcdPrefix,
                StorageLock.Acquire(disk)
            );
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"'{directory}' cannot hold the data of a cluster: {failure.Message.TrimEnd('.')}. Give --data a directory that can be written."
            );
        }
        catch (Exception failure)
            when (failure is ConfigurationException or StorageException or MemberInvariantException)
        {
            throw new CommandException(failure.Message);
        }
    }

    public void Dispose() => storageLock.Dispose();

    private static LocalClusterDirectory OpenOrCreateUnderLock(
        PosixDisk disk,
        string path,
        int? members,
        int? basePort,
        int? voters,
        string? etcd,
        string? etcdPrefix,
        StorageLock storageLock
    )
    {
        try
        {
            if (
                Directory
                    .EnumerateDirectories(Path.GetDirectoryName(path)!)
                    .FirstOrDefault(DataDirectories.HasPendingRestore) is
                { } unfinished
            )
            {
                throw new CommandException(PendingRestore.FormatUnfinishedRestoreError(unfinished));
            }

            var cluster = File.Exists(path) ? ClusterFile.Load(path) : null;
            if (cluster is not null && DiffersFromOptions(cluster, members, basePort) && WasNeverStarted(path, cluster))
            {
                ClusterPorts.EnsureFree(BuildClusterFileFromOptions(members, basePort).Members);
                DeleteConfigAndMemberData(path, cluster);
                cluster = null;
            }

            EnsureMatchesOptions(path, cluster, members, basePort, voters);
            if (cluster is not null && etcd is not null && etcd != ReadEtcdServers(path))
            {
                throw new CommandException(
                    $"'{path}' is a cluster already, which goes on with the backend it has: leave --backend and --etcd out (etcd:servers can be changed in that file), or give another --data.",
                    CommandException.UsageExitCode
                );
            }

            if (
                cluster is not null
                && etcdPrefix is not null
                && etcdPrefix != ServerConfiguration.ReadFileWithoutOverrides(path).EtcdPrefix
            )
            {
                throw new CommandException(
                    $"'{path}' describes a cluster with another prefix in etcd. "
                        + "Leave --etcd-prefix out, or give another --data.",
                    CommandException.UsageExitCode
                );
            }

            ClusterPorts.EnsureFree((cluster ?? BuildClusterFileFromOptions(members, basePort)).Members);
            return new LocalClusterDirectory(
                path,
                cluster
                    ?? Bootstrap(disk, path, BuildClusterFileFromOptions(members, basePort), voters, etcd, etcdPrefix),
                storageLock
            );
        }
        catch
        {
            storageLock.Dispose();
            throw;
        }
    }

    private static string? ReadEtcdServers(string path) =>
        ServerConfiguration.ReadFileWithoutOverrides(path).EtcdServersText;

    private static ClusterFile BuildClusterFileFromOptions(int? members, int? basePort) =>
        ClusterFile.Create(members ?? 3, basePort ?? ClusterFile.DefaultBasePort);

    private static bool DiffersFromOptions(ClusterFile cluster, int? members, int? basePort) =>
        (members ?? cluster.Members.Count) != cluster.Members.Count || HasDifferentPorts(cluster, basePort);

    private static bool HasDifferentPorts(ClusterFile cluster, int? basePort) =>
        basePort is { } port && !cluster.Members.SequenceEqual(ClusterFile.Create(cluster.Members.Count, port).Members);

    /// <summary>
    /// Whether no member ever ran over its directory: a first start that failed left them, and nothing was ever
    /// ordered.
    /// </summary>
    private static bool WasNeverStarted(string path, ClusterFile cluster) =>
        cluster.Members.All(member =>
        {
            var directory = ClusterFile.GetDataDirectory(path, member);
            if (!Directory.Exists(directory) || !Directory.EnumerateFileSystemEntries(directory).Any())
            {
                return false;
            }

            using var opened = DataDirectories.Open(directory, new MemberId(member.Id));
            return !opened.Identity.HasEverStarted;
        });

    private static void DeleteConfigAndMemberData(string path, ClusterFile cluster)
    {
        File.Delete(path);
        foreach (var member in cluster.Members)
        {
            Directory.Delete(ClusterFile.GetDataDirectory(path, member), recursive: true);
        }
    }

    private static void EnsureMatchesOptions(
        string path,
        ClusterFile? cluster,
        int? members,
        int? basePort,
        int? voters
    )
    {
        if (cluster is not null && voters is not null)
        {
            throw new CommandException(
                $"'{path}' is a cluster already: leave --voters out, and change who votes with 'ordo cluster promote', 'add' and 'remove'; or give another --data.",
                CommandException.UsageExitCode
            );
        }

        if (cluster is null && voters > BuildClusterFileFromOptions(members, basePort).Members.Count)
        {
            throw new CommandException(
                $"--voters {voters} is more than the {BuildClusterFileFromOptions(members, basePort).Members.Count} members of the new cluster.",
                CommandException.UsageExitCode
            );
        }

        if (cluster is not null && members is { } count && count != cluster.Members.Count)
        {
            throw new CommandException(
                $"'{path}' is a cluster of {cluster.Members.Count} members, not of {count}: leave --members out, or give another --data.",
                CommandException.UsageExitCode
            );
        }

        if (cluster is not null && HasDifferentPorts(cluster, basePort))
        {
            throw new CommandException(
                $"'{path}' has other ports (member 1 has {cluster.Members[0].ApiPort}): leave --base-port out, or give another --data.",
                CommandException.UsageExitCode
            );
        }
    }

    /// <summary>The file is written last: as long as it is missing, nothing was ever ordered here.</summary>
    private static ClusterFile Bootstrap(
        PosixDisk disk,
        string path,
        ClusterFile cluster,
        int? voters,
        string? etcd,
        string? etcdPrefix
    )
    {
        if (etcd is null)
        {
            DataDirectories.BootstrapCluster(
                cluster.Members.ToDictionary(member => member.Id, member => ClusterFile.GetDataDirectory(path, member)),
                voters
            );
        }

        cluster.Save(path, etcd, etcdPrefix);
        disk.FlushDirectory();
        return cluster;
    }
}
