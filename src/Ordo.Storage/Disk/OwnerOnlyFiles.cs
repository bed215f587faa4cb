namespace Ordo.Storage;

/// <summary>
/// Creates files and directories that only their owner can access. This protects a cluster's data from other users of
/// the machine.
/// </summary>
/// <remarks>On Windows they inherit the access control list of their parent directory.</remarks>
public static class OwnerOnlyFiles
{
    private const UnixFileMode OwnerReadWriteMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerReadWriteExecuteMode = OwnerReadWriteMode | UnixFileMode.UserExecute;

    /// <summary>
    /// The name patterns of what a member creates in its data directory. See
    /// <c>docs/internals/formats.md</c>.
    /// </summary>
    private static readonly string[] DataFilePatterns =
    [
        "member",
        StorageLock.FileName,
        "wal-*",
        "spare-*",
        "snapshot",
        PosixDisk.HistoryDirectoryName,
    ];

    /// <summary>Creates a file with mode 600 and opens it for reading and writing.</summary>
    /// <param name="path">The path of the file.</param>
    /// <exception cref="IOException">The file exists or cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static FileStream CreateFile(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            // Without FileShare.Delete, Windows does not allow renaming or deleting the file while it is open.
            Share = FileShare.Read | FileShare.Delete,
        };
        if (!OperatingSystem.IsWindows())
        {
            // Setting the mode only afterward would let another user open the file first.
            options.UnixCreateMode = OwnerReadWriteMode;
        }

        return new FileStream(path, options);
    }

    /// <summary>
    /// Creates a directory with mode 700. Missing parents get the default mode, and an existing directory is unchanged.
    /// </summary>
    public static DirectoryInfo CreateDirectory(string path) =>
        OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(path)
            : Directory.CreateDirectory(path, OwnerReadWriteExecuteMode);

    /// <summary>
    /// Restricts a member's data files to their owner. Copying the files or mounting a volume may have given other
    /// users access. The permissions of the directory itself and of unrelated files are not changed.
    /// </summary>
    public static void RestrictDataFilesToOwner(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var options = new EnumerationOptions { IgnoreInaccessible = true };
        foreach (
            var file in DataFilePatterns.SelectMany(pattern =>
                Directory.GetFileSystemEntries(directory, pattern, options)
            )
        )
        {
            try
            {
                var mode = File.GetUnixFileMode(file);
                if ((mode & ~OwnerReadWriteExecuteMode) != UnixFileMode.None)
                {
                    File.SetUnixFileMode(file, mode & OwnerReadWriteExecuteMode);
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Ignore the failure, because the member can run without this change. Typically, another user owns the
                // file, or the file system does not support permissions.
            }
        }
    }
}
