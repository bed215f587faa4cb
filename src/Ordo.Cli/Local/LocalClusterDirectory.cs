using Ordo.Cli.Backups;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Local;

/// <summary>The data directory of a local cluster: <c>ordo.json</c> and one directory for each member.</summary>
/// <param name="storageLock">Prevents two <c>ordo up</c> processes from running the same cluster.</param>
internal sealed class LocalClusterDirectory(string configPath, ClusterFile cluster, StorageLock storageLock)
    : IDisposable
{
    /// <summary>The path of <c>ordo.json</c>.</summary>
    public string ConfigPath => configPath;

    public ClusterFile ClusterFile => cluster;

    /// <summary>
    /// Whether this is a new cluster on etcd, which <see cref="LocalClusterInitializer"/> must initialize once its
    /// members run. The directories of a Raft cluster are initialized when they are created.
    /// </summary>
    public bool NeedsInitialization { get; } =
        ReadEtcdServers(configPath).Count > 0
        && cluster.Members.All(member => IsUninitialized(ClusterFile.GetDataDirectory(configPath, member)));

    /// <exception cref="CommandException">The configuration is invalid.</exception>
    public OrdoMemberOptions LoadMemberOptions(ClusterFileMember member)
    {
        try
        {
            var options = ServerConfiguration.Read(configPath, [new("member", $"{member.Id}")]).ToOptionsWithAllParts();
            options.IsInitializedByHost = NeedsInitialization;
            if (options.DiskBytes == 0)
            {
                // The members share one volume.
                var volumeBytes = new PosixDisk(Path.GetDirectoryName(configPath)!).TotalBytes;
                options.DiskBytes = DiskBudget.FromVolumeSize(volumeBytes / cluster.Members.Count);
            }

            return options;
        }
        catch (ConfigurationException failure)
        {
            throw new CommandException(failure.Message);
        }
    }

    /// <summary>
    /// Opens the directory of a cluster, and creates a cluster if the directory contains none.
    /// </summary>
    /// <param name="members">
    /// The number of members. If null, an existing cluster keeps its size and a new one gets 3 members.
    /// </param>
    /// <param name="basePort">
    /// The base port. If null, an existing cluster keeps its ports and a new one uses 7400.
    /// </param>
    /// <param name="etcd">The etcd endpoints of a new cluster, or null for the Raft backend.</param>
    /// <param name="etcdPrefix">The etcd key prefix of a new cluster, or null for the default.</param>
    /// <exception cref="CommandException">The directory is unusable, or its cluster has other settings.</exception>
    public static LocalClusterDirectory OpenOrCreate(
        string directory,
        int? members,
        int? basePort,
        string? etcd = null,
        string? etcdPrefix = null
    )
    {
        try
        {
            var path = Path.Combine(Path.GetFullPath(directory), ClusterFile.FileName);
            if (!File.Exists(path))
            {
                // Check before writing anything, so that a retry with other ports finds no leftover files.
                ClusterPorts.EnsureFree(BuildClusterFileFromOptions(members, basePort).Members);
            }

            var disk = PosixDisk.CreateDirectory(directory);
            return OpenOrCreateUnderLock(path, members, basePort, etcd, etcdPrefix, StorageLock.Acquire(disk));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"'{directory}' cannot hold the data of a cluster: {failure.Message.TrimEnd('.')}. Set --data "
                    + "to a writable directory."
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
        string path,
        int? members,
        int? basePort,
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
            EnsureMatchesOptions(path, cluster, members, basePort);
            if (
                cluster is not null
                && etcd is not null
                && !ReadEtcdServers(path).SequenceEqual(SettingText.ParseList(etcd))
            )
            {
                throw CommandException.Usage(
                    $"'{path}' describes an existing cluster, whose backend cannot be changed. Omit --backend "
                        + "and --etcd to use the settings in that file."
                );
            }

            if (
                cluster is not null
                && etcdPrefix is not null
                && etcdPrefix != ServerConfiguration.ReadFileWithoutOverrides(path).EtcdPrefix
            )
            {
                throw CommandException.Usage(
                    $"--etcd-prefix cannot change the key prefix that is already saved in '{path}'. Omit the "
                        + "option to use the saved prefix. Only if this cluster has never started successfully, set "
                        + $"etcd:prefix to '{etcdPrefix}' in that file."
                );
            }

            ClusterPorts.EnsureFree((cluster ?? BuildClusterFileFromOptions(members, basePort)).Members);
            return new LocalClusterDirectory(
                path,
                cluster ?? CreateCluster(path, BuildClusterFileFromOptions(members, basePort), etcd, etcdPrefix),
                storageLock
            );
        }
        catch
        {
            storageLock.Dispose();
            throw;
        }
    }

    private static bool IsUninitialized(string directory)
    {
        try
        {
            return !Directory.Exists(directory)
                || MemberDirectory.LoadVerifiedIdentity(new PosixDisk(directory), directory)?.Configuration is null;
        }
        catch (Exception failure) when (failure is StorageException or MemberInvariantException)
        {
            return false; // The member reports its damaged directory, and the other members can still run.
        }
    }

    private static IReadOnlyList<string> ReadEtcdServers(string path) =>
        ServerConfiguration.ReadFileWithoutOverrides(path).EtcdServers;

    private static ClusterFile BuildClusterFileFromOptions(int? members, int? basePort) =>
        ClusterFile.Create(members ?? 3, basePort ?? ClusterFile.DefaultBasePort);

    private static bool HasDifferentPorts(ClusterFile cluster, int? basePort)
    {
        return basePort is { } port
            && !GetEntries(cluster).SequenceEqual(GetEntries(ClusterFile.Create(cluster.Members.Count, port)));

        // The ZooKeeper port is not compared, because the operator may move or close it at any time.
        static IEnumerable<ClusterFileMember> GetEntries(ClusterFile file) =>
            file.Members.Select(member => member with { ZooKeeperPort = 0 });
    }

    private static void EnsureMatchesOptions(string path, ClusterFile? cluster, int? members, int? basePort)
    {
        if (cluster is not null && members is { } count && count != cluster.Members.Count)
        {
            throw CommandException.Usage(
                $"'{path}' describes a cluster of {cluster.Members.Count} members, not {count}. Omit --members, or "
                    + "pass another directory to --data to create a new cluster."
            );
        }

        if (cluster is not null && HasDifferentPorts(cluster, basePort))
        {
            throw CommandException.Usage(
                $"'{path}' describes an existing cluster with different ports (member 1 uses port "
                    + $"{cluster.Members[0].ApiPort}). Omit --base-port, or pass another directory to --data to "
                    + "create a new cluster."
            );
        }
    }

    /// <summary>
    /// Creates the files of a new cluster. <c>ordo.json</c> is written last, and members cannot start without it. An
    /// interrupted attempt therefore leaves only directories that were never used, which are safe to overwrite.
    /// </summary>
    private static ClusterFile CreateCluster(string path, ClusterFile cluster, string? etcd, string? etcdPrefix)
    {
        // Check all directories before writing any. New directories in place of lost ones could form a quorum.
        foreach (var directory in Directory.EnumerateDirectories(Path.GetDirectoryName(path)!, "member-*"))
        {
            if (MemberDirectory.LoadVerifiedIdentity(new PosixDisk(directory), directory) is { HasEverStarted: true })
            {
                throw new CommandException(
                    $"Cannot create a new cluster, because {directory} holds the data of a member that has "
                        + "been started before. Put its ordo.json back in the parent of that directory."
                );
            }
        }

        if (RetiredData.FindIn(Path.GetDirectoryName(path)!).FirstOrDefault(RetiredData.HasMemberData) is { } retired)
        {
            throw new CommandException(
                $"Cannot create a new cluster, because it would repeat the numbers of the retired data in {retired}. "
                    + "Run 'ordo restore' or 'ordo cluster recover' first. For a separate cluster, choose another "
                    + "--data."
            );
        }

        var options = ServerConfiguration.ReadFromEnvironment(cluster);
        options.EtcdOptions = options.EtcdOptions with
        {
            Servers = etcd?.Split(',', StringSplitOptions.TrimEntries) ?? [],
        };
        if (StartupSecurity.FindRefusalOfNewCluster(options, hasUsers: false) is { } refusal)
        {
            throw new CommandException($"Cannot create a new cluster. {refusal}");
        }

        if (etcd is null)
        {
            DataDirectories.InitializeCluster(
                cluster.Members.ToDictionary(member => member.Id, member => ClusterFile.GetDataDirectory(path, member)),
                AdminTokenSetting.GetHash(options.FirstAdminToken)
            );
        }

        cluster.Save(path, etcd, etcdPrefix);
        return cluster;
    }
}
