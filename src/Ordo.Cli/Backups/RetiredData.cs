using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>Compares a backup with the data that <c>ordo-retire</c> has left in the directory of a restore.</summary>
internal static class RetiredData
{
    public const string DirectoryName = "retired";

    /// <summary>Returns a warning if the retired data is newer than the backup, and otherwise null.</summary>
    public static string? Compare(string dataDirectory, BackupManifest backup)
    {
        var path = Path.Combine(dataDirectory, DirectoryName);
        if (!File.Exists(Path.Combine(path, MemberDirectory.IdentityFileName)))
        {
            return null;
        }

        try
        {
            return WarnIfNewer(path, backup);
        }
        catch (FormatTooOldException)
        {
            return $"An earlier version of Ordo wrote the data in {path}, so it was not compared with this backup. If "
                + "the cluster was used after the backup, do not start the restored member. Take a new backup of that "
                + "data with the earlier version, and restore that one.";
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or StorageException or MemberInvariantException)
        {
            // Damaged data is the usual reason for a restore, so it must not prevent one.
            return $"The data in {path} cannot be read, so it was not compared with this backup. {failure.Message}";
        }
    }

    private static string? WarnIfNewer(string path, BackupManifest backup)
    {
        var remedy =
            "do not start the restored member. Run 'ordo-retire --yes' again, and then "
            + ShellCommand.Mention($"ordo cluster recover {path} --accept-data-loss")
            + " with the options of this command.";
        var (clusterId, lastChange) = MemberRecovery.FindLastChange(new PosixDisk(path), path);
        if (clusterId == backup.ClusterId)
        {
            return lastChange.Value > backup.Snapshot.LastIncludedIndex
                ? $"Warning: {path} has a newer state than this backup. To keep its numbers, keys and voids, {remedy}"
                : null;
        }

        // The logs of two clusters cannot be compared. The other one may have come from an earlier restore, and have
        // issued numbers since. It may also have been started by mistake, which only the operator can know.
        var files = new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories);
        return files.Any(file => file.LastWriteTimeUtc > backup.Time.UtcDateTime)
            ? $"Warning: {path} holds another cluster, {clusterId}, which ran after this backup was taken. The two "
                + "cannot be compared. If no application has used that cluster, ignore this warning. Otherwise, export "
                + $"the used numbers again. To keep that cluster's state instead of this backup, {remedy}"
            : null;
    }
}
