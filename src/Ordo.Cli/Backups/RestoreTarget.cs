using System.Diagnostics;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>The location and settings of the new cluster.</summary>
/// <param name="DataDirectory">The target directory. It must be empty or contain an interrupted restore.</param>
/// <param name="FirstMemberDataDirectory">The directory of the member that gets the restored state.</param>
/// <param name="UsesPeerTls">Whether the members authenticate each other with certificates.</param>
/// <param name="LogBackend">The log backend of the new cluster, or null for the default.</param>
/// <param name="ConfigPathToWrite">The <c>ordo.json</c> to create, or null if an existing one is used.</param>
/// <param name="Options">The settings with which the members will run.</param>
internal sealed record RestoreTarget(
    string DataDirectory,
    ClusterFile ClusterFile,
    int FirstMemberId,
    string FirstMemberDataDirectory,
    bool UsesPeerTls,
    ILogBackendFactory? LogBackend,
    string? ConfigPathToWrite,
    string NextStep,
    OrdoMemberOptions Options
)
{
    /// <summary>What an interrupted <c>ordo-retire</c> leaves. It must be repeated first.</summary>
    private const string PartlyRetiredName = "retired.partial";

    /// <summary>
    /// The data directories that an existing configuration names, with that of the first member first.
    /// </summary>
    private IReadOnlyList<string> ConfiguredDirectories { get; init; } = [];

    /// <summary>Whether the members require the configured admin token while the cluster has no users.</summary>
    public bool HasAdminToken => Options.FirstAdminToken.Length > 0;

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
            ShellCommand.Format($"ordo up --data {data}"),
            ServerConfiguration.ReadFromEnvironment(cluster)
        );
    }

    public static RestoreTarget ForServeCommand(string? data, string config, int? member)
    {
        var settings = ServerConfiguration.Read(config, []);
        var first = member ?? settings.SelectedMemberId ?? settings.ClusterFile.Members[0].Id;
        var options = ServerConfiguration.Read(config, [new("member", $"{first}")]).ToOptionsWithAllParts();
        var directory = data ?? options.DataDirectory;
        return new RestoreTarget(
            directory,
            settings.ClusterFile,
            first,
            Path.GetFullPath(directory),
            options.TlsFiles.CaPath.Length > 0,
            options.LogBackend.Factory,
            ConfigPathToWrite: null,
            $"Start member {first} with its data in {directory}, and any other members without data.",
            options
        )
        {
            ConfiguredDirectories =
            [
                Path.GetFullPath(options.DataDirectory),
                .. settings.ClusterFile.Members.Select(entry => ClusterFile.GetDataDirectory(config, entry)),
            ],
        };
    }

    /// <summary>Returns the full paths of the directories in which an old member may have left its data.</summary>
    public IEnumerable<string> FindOldDataDirectories()
    {
        var retired = ConfiguredDirectories.Prepend(FirstMemberDataDirectory).SelectMany(RetiredData.FindNear);

        // With --data, the old member's directory can still be in its configured place.
        var configured = ConfiguredDirectories.Take(1).Where(Directory.Exists);
        return retired
            .Concat(configured)
            .Select(Path.TrimEndingDirectorySeparator)
            .Except([Path.TrimEndingDirectorySeparator(FirstMemberDataDirectory)]);
    }

    /// <exception cref="CommandException">The new cluster would be open to other machines.</exception>
    public void EnsureSecured(bool hasUsers)
    {
        if (StartupSecurity.FindRefusalOfNewCluster(Options, hasUsers) is { } refusal)
        {
            var advice = hasUsers ? "" : " The restored state has no users. --drop-all-users creates an admin.";
            throw new CommandException($"Nothing was restored: {refusal}{advice}");
        }
    }

    public void EnsureEmptyOrInterruptedRestore()
    {
        if (!Directory.Exists(DataDirectory) || Directory.EnumerateFileSystemEntries(DataDirectory).All(MayRemain))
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
                    .All(name =>
                        name == "lost+found"
                        || RetiredData.IsRetired(name!)
                        || name == Path.GetFileName(FirstMemberDataDirectory)
                    );
        if (!canRepeat)
        {
            throw new CommandException(
                $"'{DataDirectory}' is in use: it already contains files. Stop its member, and move them into its "
                    + "subdirectory 'retired', so that the restore can check whether they are newer. On an installed "
                    + "machine, 'ordo-retire --yes' does that."
            );
        }
    }

    /// <summary>Writes the new cluster.</summary>
    /// <param name="prepare">
    /// Reads the backup or the surviving member's data, and builds the new state. This can take a long time. To
    /// keep a member from starting in the meantime, the target directory is first marked as an unfinished restore.
    /// If this callback fails, the directory is left as it was before.
    /// </param>
    public (RestoreSource Source, ClusterConfiguration Configuration) WriteRestoredCluster(
        Func<PendingRestore, (RestoreSource Source, ClusterConfiguration Configuration)> prepare
    )
    {
        string[] innermostFirst =
        [
            Path.Combine(FirstMemberDataDirectory, IDisk.SnapshotPrefix),
            FirstMemberDataDirectory,
            Path.GetFullPath(DataDirectory),
        ];
        var created = innermostFirst.Distinct().Where(path => !Directory.Exists(path)).ToList();
        var owner = FindOtherOwner();
        using var restore = DataDirectories.BeginRestore(
            PosixDisk.CreateDirectory(FirstMemberDataDirectory),
            FirstMemberDataDirectory
        );
        try
        {
            var prepared = prepare(restore);
            restore.WriteMemberFiles(new MemberId(FirstMemberId), prepared.Configuration, prepared.Source.State);
            if (ConfigPathToWrite is not null)
            {
                ClusterFile.Save(ConfigPathToWrite);
            }

            // While the marker exists, the restore can be repeated, which also corrects the owner of earlier files.
            if (owner is not null)
            {
                GiveFilesTo(owner);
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

    // A new ext4 volume contains lost+found, and ordo-retire leaves the old data. A member that has waited for a
    // cluster leaves its identity file. PendingRestore does not replace an identity that belongs to a cluster.
    private static bool MayRemain(string path) =>
        Path.GetFileName(path) is "lost+found" or StorageLock.FileName or MemberDirectory.IdentityFileName
        || (RetiredData.IsRetired(path) && Path.GetFileName(path) != PartlyRetiredName);

    /// <summary>Returns "user:group" if root restores into another user's directory, and rejects links.</summary>
    private string? FindOtherOwner()
    {
        var isRoot = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess;
        if (!isRoot || UnixFiles.GetStatus(DataDirectory) is not { UserId: not 0 } status)
        {
            return null;
        }

        var entries = new DirectoryInfo(DataDirectory).EnumerateFileSystemInfos("*", SearchOption.AllDirectories);
        return entries.FirstOrDefault(entry => entry.LinkTarget is not null) is { } link
            ? throw new IOException($"'{link.FullName}' is a symbolic link, which root must not follow. Remove it.")
            : $"{status.UserId}:{status.GroupId}";
    }

    /// <summary>Runs chown, which follows no link, even if one replaces a directory during the traversal.</summary>
    private void GiveFilesTo(string owner)
    {
        using var chown = Process.Start("chown", ["-hRP", owner, UnixFiles.GetRealPath(DataDirectory)]);
        chown.WaitForExit();
        if (chown.ExitCode != 0)
        {
            throw new IOException($"The owner of the files in '{DataDirectory}' cannot be changed to {owner}.");
        }
    }
}
