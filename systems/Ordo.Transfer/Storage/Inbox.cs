using System.Globalization;
using Ordo.Storage;
using Ordo.Transfer.Core.Names;

namespace Ordo.Transfer.Storage;

/// <summary>The directory of received files.</summary>
/// <remarks>
/// A file is written under a hidden name that ends in <see cref="FileNameValidator.PartialFileSuffix"/>, and is renamed
/// when complete. Existing files are kept unless overwriting is enabled. Symbolic links inside the directory are not
/// followed. This class is thread-safe.
/// </remarks>
internal sealed class Inbox
{
    /// <summary>If a name is taken, the receiver appends <c>.1</c>, <c>.2</c> and so on, up to this number.</summary>
    public const int MaxDuplicateNameSuffix = 9999;

    private readonly InboxOptions _options;

    private Inbox(InboxOptions options)
    {
        _options = options with { Directory = Path.GetFullPath(options.Directory) };
        DiskSpaceTracker = new DiskSpaceTracker(_options);
    }

    public string Directory => _options.Directory;

    /// <summary>Creates the directory if necessary, and deletes stale partial files.</summary>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static Inbox OpenAndRemoveStaleFiles(InboxOptions options)
    {
        var inbox = new Inbox(options);
        if (options.Fsync)
        {
            PosixDisk.CreateDirectory(inbox.Directory, ownerOnly: false);
        }
        else
        {
            System.IO.Directory.CreateDirectory(inbox.Directory);
        }

        inbox.RemoveStalePartialFiles(DateTime.UtcNow - InboxOptions.StalePartialFileAge);
        return inbox;
    }

    public bool AllowHiddenFiles => _options.AllowHiddenFiles;

    public DiskSpaceTracker DiskSpaceTracker { get; }

    /// <summary>Reserves space for a file until <see cref="ReleaseDiskReservation"/> is called.</summary>
    /// <param name="error">The reason for a failure, as a lowercase clause for the local user.</param>
    public bool TryReserveDiskSpace(long size, out string error) =>
        DiskSpaceTracker.TryReserve(size, existingBytes: 0, out error, out _);

    public void ReleaseDiskReservation(long size) => DiskSpaceTracker.AdjustReservation(size, 0);

    /// <summary>Returns the path of a partial file.</summary>
    /// <param name="name">The last component of the final path.</param>
    /// <param name="identity">An alphanumeric ID that distinguishes uploads with the same name.</param>
    public string GetPartialFilePath(string name, string identity)
    {
        var suffix = $".{identity}{FileNameValidator.PartialFileSuffix}";
        return Path.Combine(Directory, $".{TruncateUtf8(name, byte.MaxValue - 1 - suffix.Length)}{suffix}");
    }

    /// <summary>Creates a partial file.</summary>
    /// <exception cref="IOException">The file already exists or cannot be created.</exception>
    public PartialFile CreatePartialFile(string name, string identity) =>
        PartialFile.Create(GetPartialFilePath(name, identity));

    /// <summary>Opens or creates the partial file of a resumable upload.</summary>
    /// <returns>
    /// Null if the file is locked, inaccessible or a symbolic link. The caller must then use another name.
    /// </returns>
    public PartialFile? TryOpenOrCreatePartialFile(string name, string identity)
    {
        var path = GetPartialFilePath(name, identity);
        try
        {
            var info = new FileInfo(path);
            return info.LinkTarget is not null ? null
                : info.Exists ? PartialFile.Open(path)
                : PartialFile.Create(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Creates a directory for each path component except the last.</summary>
    /// <exception cref="IOException">
    /// A directory cannot be created, is a symbolic link, or is on another file system.
    /// </exception>
    public void CreateParentDirectories(params ReadOnlySpan<string> components)
    {
        var folder = Directory;
        foreach (var component in components[..^1])
        {
            folder = Path.Combine(folder, component);
            var info = System.IO.Directory.CreateDirectory(folder);
            if (info.LinkTarget is not null)
            {
                throw new IOException($"'{folder}' is a symbolic link, which the receiver does not follow.");
            }
        }

        if (components.Length > 1 && FileStatus.FromPath(folder)?.DeviceId != FileStatus.FromPath(Directory)?.DeviceId)
        {
            throw AtomicRename.CreateCrossDeviceException(folder);
        }
    }

    /// <summary>Moves a complete file to its final path and closes it. Missing directories are created.</summary>
    /// <returns>The relative path, with a suffix such as <c>.1</c> if the requested name already existed.</returns>
    /// <exception cref="IOException">
    /// The file cannot be renamed or flushed to disk. If the rename fails, the partial file remains.
    /// </exception>
    public string CommitPartialFile(PartialFile partial, params ReadOnlySpan<string> components)
    {
        if (_options.Fsync)
        {
            partial.FlushToDisk();
        }

        // Rename before closing. Closing releases the lock, which would let another receiver resume the partial file.
        CreateParentDirectories(components);
        var finalPath = MoveToFinalPath(partial, Path.Combine(Directory, Path.Combine(components)));
        partial.Dispose();
        if (_options.Fsync)
        {
            FlushFolders(components[..^1]);
        }

        return Path.GetRelativePath(Directory, finalPath);
    }

    private string MoveToFinalPath(PartialFile partial, string requestedPath)
    {
        if (ShouldOverwrite(requestedPath) && partial.CanReplaceExistingFile)
        {
            AtomicRename.Replace(partial.FullPath, requestedPath);
            return requestedPath;
        }

        for (var number = 0; number <= MaxDuplicateNameSuffix; number++)
        {
            var to = AppendNumberSuffix(requestedPath, number);
            if (AtomicRename.TryMoveWithoutOverwrite(partial.FullPath, to))
            {
                return to;
            }
        }

        throw new IOException(
            $"The receiver already has a file named '{Path.GetFileName(requestedPath)}'. The alternative names with "
                + $"the suffixes .1 to .{MaxDuplicateNameSuffix} are also in use. Send the file under another name."
        );
    }

    /// <summary>Checks whether a path may be overwritten. Directories are never overwritten.</summary>
    private bool ShouldOverwrite(string requestedPath) =>
        _options.Overwrite && !System.IO.Directory.Exists(requestedPath);

    private static string AppendNumberSuffix(string requestedPath, int number) =>
        number == 0 ? requestedPath : string.Create(CultureInfo.InvariantCulture, $"{requestedPath}.{number}");

    /// <summary>
    /// Flushes every directory on the path to disk. If a parent directory were not flushed, a power failure could lose
    /// the file.
    /// </summary>
    private void FlushFolders(ReadOnlySpan<string> folders)
    {
        var folder = Directory;
        _options.FlushFolder(folder);
        foreach (var component in folders)
        {
            folder = Path.Combine(folder, component);
            _options.FlushFolder(folder);
        }
    }

    /// <summary>Deletes the unused partial files that were last written before the cutoff.</summary>
    /// <exception cref="IOException">The directory no longer exists.</exception>
    public void RemoveStalePartialFiles(DateTime cutoff)
    {
        foreach (var path in System.IO.Directory.EnumerateFiles(Directory, $".*{FileNameValidator.PartialFileSuffix}"))
        {
            if (File.GetLastWriteTimeUtc(path) < cutoff)
            {
                DeletePartialFileIfUnused(path);
            }
        }
    }

    private static void DeletePartialFileIfUnused(string path)
    {
        try
        {
            if (new FileInfo(path).LinkTarget is not null)
            {
                File.Delete(path);
                return;
            }

            using var stale = PartialFile.Open(path);
            stale.Delete();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The file is in use or belongs to another user, so the cleanup leaves it in place.
        }
    }

    /// <summary>Truncates a name to a number of UTF-8 bytes without splitting a code point.</summary>
    private static string TruncateUtf8(string name, int maxBytes)
    {
        var (bytes, length) = (0, 0);
        foreach (var rune in name.EnumerateRunes())
        {
            bytes += rune.Utf8SequenceLength;
            if (bytes > maxBytes)
            {
                break;
            }

            length += rune.Utf16SequenceLength;
        }

        return name[..length];
    }
}
