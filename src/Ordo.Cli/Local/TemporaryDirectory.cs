using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Local;

/// <summary>A new directory, which is removed with this object.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    // It survives a restart of the machine (Filesystem Hierarchy Standard 3.0, §5.15), and so is on a disk.
    private const string DiskBackedTempPath = "/var/tmp";

    private TemporaryDirectory(string path) => Path = path;

    public string Path { get; }

    /// <param name="parent">Where; null for the place of temporary data on this machine's disk.</param>
    /// <param name="requireDisk">Whether a place in memory is refused, as it must be where flushes are measured.</param>
    /// <exception cref="CommandException">It cannot be created, or it would be in memory.</exception>
    public static TemporaryDirectory Create(string? parent, bool requireDisk)
    {
        var root = parent ?? (Directory.Exists(DiskBackedTempPath) ? DiskBackedTempPath : System.IO.Path.GetTempPath());
        try
        {
            var fullPath = System.IO.Path.GetFullPath(root);
            if (requireDisk)
            {
                EnsureDiskBacked(
                    $"'{root}'",
                    new DriveInfo(FindExistingAncestor(fullPath)).DriveFormat,
                    "give --data a directory on a real disk"
                );
            }

            var path = System.IO.Path.Combine(fullPath, $"ordo-{Guid.NewGuid().ToString("N")[..8]}");
            OwnerOnlyFiles.CreateDirectory(path);
            return new TemporaryDirectory(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"'{root}' cannot hold data: {failure.Message.TrimEnd('.')}. Give --data a directory that can be written."
            );
        }
    }

    /// <summary>Refuses a place in memory; a file system that is not known is taken for a disk.</summary>
    public static void EnsureDiskBacked(string description, string? fileSystem, string hint)
    {
        if (fileSystem is "tmpfs" or "ramfs")
        {
            throw new CommandException(
                $"{description} is in memory ({fileSystem}), where a flush costs nothing: {hint}."
            );
        }
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);

    /// <summary>
    /// The directory itself, or the nearest one above it that is there: a place that is refused is not created.
    /// </summary>
    private static string FindExistingAncestor(string path)
    {
        while (!Directory.Exists(path) && System.IO.Path.GetDirectoryName(path) is { } parent)
        {
            path = parent;
        }

        return path;
    }
}
