using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>The location and settings of the new cluster.</summary>
/// <param name="DataDirectory">The target directory. It must be empty or contain an interrupted restore.</param>
/// <param name="FirstMemberDataDirectory">The directory of the member that gets the restored state.</param>
/// <param name="UsesPeerTls">Whether the members authenticate each other with certificates.</param>
/// <param name="LogBackend">The log backend of the new cluster, or null for the default.</param>
/// <param name="ConfigPathToWrite">The <c>ordo.json</c> to create, or null if an existing one is used.</param>
internal sealed record RestoreTarget(
    string DataDirectory,
    ClusterFile ClusterFile,
    int FirstMemberId,
    string FirstMemberDataDirectory,
    bool UsesPeerTls,
    ILogBackendFactory? LogBackend,
    string? ConfigPathToWrite,
    string StartInstructions
)
{
    public static RestoreTarget ForUpCommand(string data, int members, int basePort)
    {
        var cluster = ClusterFile.Create(members, basePort);
        var path = Path.Combine(Path.GetFullPath(data), ClusterFile.FileName);
        return new RestoreTarget(
            data,
            cluster,
            cluster.Members[0].Id,
            ClusterFile.GetDataDirectory(path, cluster.Members[0]),
            UsesPeerTls: false,
            LogBackend: null,
            path,
            $"ordo up --data {data}"
        );
    }

    public static RestoreTarget ForServeCommand(string data, string config, int? member)
    {
        var cluster = ClusterFile.Load(config);
        var first = member ?? cluster.Members[0].Id;
        var options = ServerConfiguration.Read(config, [new("member", $"{first}")]).ToOptions();
        return new RestoreTarget(
            data,
            cluster,
            first,
            Path.GetFullPath(data),
            options.TlsFiles.CaPath.Length > 0,
            MemberHostFactory.CreateLogBackend(options).Factory,
            ConfigPathToWrite: null,
            $"ordo serve --config {config} --member {first} --data {data}; then the others, each with an "
                + "empty directory"
        );
    }

    public void EnsureEmptyOrInterruptedRestore()
    {
        // A newly formatted ext4 volume contains lost+found. A member that has waited for a cluster leaves its
        // identity file. PendingRestore does not replace an identity that belongs to a cluster.
        if (
            !Directory.Exists(DataDirectory)
            || DirectoryContainsOnly(
                DataDirectory,
                "lost+found",
                StorageLock.FileName,
                MemberDirectory.IdentityFileName
            )
        )
        {
            return;
        }

        // The directory is not empty, which is allowed only if an interrupted restore left the files. The files in
        // the member's data directory are checked later, after the restore has locked that directory.
        var canRepeat = ConfigPathToWrite is null
            ? DataDirectories.HasPendingRestore(FirstMemberDataDirectory)
            : Directory.Exists(FirstMemberDataDirectory)
                && (DataDirectories.HasPendingRestore(FirstMemberDataDirectory) || !File.Exists(ConfigPathToWrite))
                && Directory
                    .EnumerateDirectories(DataDirectory)
                    .Select(Path.GetFileName)
                    .All(name => name == "lost+found" || name == Path.GetFileName(FirstMemberDataDirectory));
        if (!canRepeat)
        {
            throw new CommandException(
                $"'{DataDirectory}' is in use: it already contains files. Pass an empty directory to --data."
            );
        }
    }

    /// <summary>Writes the new cluster.</summary>
    /// <param name="prepare">
    /// Reads the backup or the surviving member's data, and builds the new state. This can take a long time. To
    /// keep a member from starting in the meantime, the target directory is first marked as an unfinished restore.
    /// If this callback fails, the directory is left as it was before.
    /// </param>
    public (Guid SourceClusterId, OrdoState State, ClusterConfiguration Configuration) WriteRestoredCluster(
        Func<SnapshotImport, (Guid SourceClusterId, OrdoState State, ClusterConfiguration Configuration)> prepare
    )
    {
        string[] innermostFirst =
        [
            Path.Combine(FirstMemberDataDirectory, IDisk.SnapshotPrefix),
            FirstMemberDataDirectory,
            Path.GetFullPath(DataDirectory),
        ];
        var created = innermostFirst.Distinct().Where(path => !Directory.Exists(path)).ToList();
        using var restore = DataDirectories.BeginRestore(
            PosixDisk.CreateDirectory(FirstMemberDataDirectory),
            FirstMemberDataDirectory
        );
        try
        {
            var prepared = prepare(restore.Import);
            restore.WriteMemberFiles(new MemberId(FirstMemberId), prepared.Configuration, prepared.State);
            if (ConfigPathToWrite is not null)
            {
                ClusterFile.Save(ConfigPathToWrite);
            }

            restore.Complete();
            return prepared;
        }
        catch
        {
            if (restore.TryCancel())
            {
                restore.Dispose();
                created.FindAll(Directory.Exists).ForEach(Directory.Delete);
            }

            throw;
        }
    }

    private static bool DirectoryContainsOnly(string directory, params string[] names) =>
        new DirectoryInfo(directory).EnumerateFileSystemInfos().All(entry => names.Contains(entry.Name));
}
