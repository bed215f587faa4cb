using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>Finds the data directories of old members on the machine of a restore.</summary>
/// <remarks>
/// <c>ordo-retire</c> moves the data to <c>retired</c> inside the data directory. On Kubernetes, it lies beside it.
/// </remarks>
internal static class RetiredData
{
    private const string NamePrefix = "retired";
    private const string LocalMemberPrefix = "member-";

    public static bool IsRetired(string path) =>
        Path.GetFileName(path).StartsWith(NamePrefix, StringComparison.Ordinal);

    /// <summary>Returns the directories whose names start with "retired", in or beside a data directory.</summary>
    public static IEnumerable<string> FindNear(string dataDirectory)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        return FindIn(path).Concat(FindIn(Path.GetDirectoryName(path) ?? path));
    }

    public static IEnumerable<string> FindIn(string directory) =>
        ListDirectories(directory).Where(IsRetired).SelectMany(WithNestedData);

    /// <summary>Whether a member has run in a directory, even if its files are damaged.</summary>
    /// <exception cref="IOException">The directory cannot be listed.</exception>
    public static bool HasMemberData(string path)
    {
        var disk = new PosixDisk(path);
        var names = disk.ListFiles();
        return !names.Contains(PendingRestore.MarkerFileName)
            && !names.Contains(PendingRestore.UnstartedFileName)
            && (WriteAheadLog.Exists(disk) || names.Any(IDisk.IsSnapshotFile));
    }

    /// <summary>A retired directory can hold earlier retired data, or all members of a local cluster.</summary>
    private static IEnumerable<string> WithNestedData(string path) =>
        ListDirectories(path)
            .Where(child =>
                IsRetired(child) || Path.GetFileName(child).StartsWith(LocalMemberPrefix, StringComparison.Ordinal)
            )
            .Where(child => new DirectoryInfo(child).LinkTarget is null)
            .SelectMany(WithNestedData)
            .Prepend(path);

    private static IEnumerable<string> ListDirectories(string path)
    {
        try
        {
            return Directory.GetDirectories(path).Order(StringComparer.Ordinal);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
