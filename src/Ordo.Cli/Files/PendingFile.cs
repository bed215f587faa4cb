using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Files;

/// <summary>A regular file that a command is writing. It gets its name only when it is complete and on disk.</summary>
/// <remarks>Disposing of it without a commit deletes the new content, and leaves an existing file unchanged.</remarks>
internal sealed class PendingFile : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode WorldReadable = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode OtherAccess = UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private readonly string _path;
    private readonly string _partialPath;

    /// <param name="path">The final path. A symbolic link stays, and the file that it points to is written.</param>
    /// <param name="isSecret">Whether the content must not be accessible to all users of the machine.</param>
    /// <exception cref="IOException">The path does not refer to a regular file, or cannot be written.</exception>
    public PendingFile(string path, bool isSecret)
    {
        var target = OutputTarget.ResolveRegularFile(path);
        _path = target.FullPath;
        _partialPath = $"{_path}.{Random.Shared.Next()}.partial";
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.Read | FileShare.Delete, // Windows needs this to rename an open file.
            BufferSize = 0, // With a buffer, disposal would fail on a full disk.
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = isSecret ? OwnerOnly : WorldReadable;
        }

        Stream = new FileStream(_partialPath, options);
        if (target.Status is { } old)
        {
            // For example, a member must still be able to read its key after root has renewed it. If this process may
            // not set the owner, the file keeps the owner and the mode of a new file.
            var isTooOpen = isSecret && (old.Permissions & OtherAccess) != UnixFileMode.None;
            var permissions = isTooOpen ? OwnerOnly : old.Permissions;
            _ = UnixFiles.TrySetAccess(Stream.SafeFileHandle, old.UserId, old.GroupId, permissions);
        }
    }

    /// <summary>The new content. The stream has no buffer, and can also be read.</summary>
    public FileStream Stream { get; }

    /// <summary>Gives the file its name, atomically and durably.</summary>
    /// <exception cref="IOException">The file did not get its name.</exception>
    /// <exception cref="CommandException">The file has its name, but the name may not be on disk.</exception>
    public void Commit()
    {
        Stream.FlushToDisk();
        File.Move(_partialPath, _path, overwrite: true);
        try
        {
            new PosixDisk(Path.GetDirectoryName(_path)!).FlushDirectory();
        }
        catch (IOException failure)
        {
            throw new CommandException(
                $"'{_path}' was written, but may not survive a power failure, so the command stopped: {failure.Message}"
            );
        }
    }

    public void Dispose()
    {
        Stream.Dispose();
        File.Delete(_partialPath);
    }
}
