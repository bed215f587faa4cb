using System.Globalization;
using Ordo.Storage;
using Ordo.Transfer.Core.Names;

namespace Ordo.Transfer.Storage;

/// <summary>The directory of received files.</summary>
/// <remarks>
/// A file grows under a hidden name that ends in <see cref="FileNameValidator.PartialFileSuffix"/>, and gets its own once it is
/// whole; a name that is taken stays with the file that has it, unless overwriting is asked for. No link is followed
/// out of the directory. Any thread may call it.
/// </remarks>
internal sealed class Inbox
{
    /// <summary>How many files of one name there may be: with more, something is wrong at the sender.</summary>
    public const int MaxDuplicateNameSuffix = 9999;

    private readonly InboxOptions _options;

    private Inbox(InboxOptions options)
    {
        _options = options with { Directory = Path.GetFullPath(options.Directory) };
        DiskSpaceTracker = new DiskSpaceTracker(_options);
    }

    public string Directory => _options.Directory;

    /// <summary>Creates the directory when it is missing, and removes what crashes left there a while ago.</summary>
    /// <exception cref="IOException">There can be no such directory.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not.</exception>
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

    /// <summary>Sets room aside for a file, until <see cref="ReleaseDiskReservation"/>.</summary>
    /// <param name="error">Why there is none, as the end of a sentence for whoever runs the receiver.</param>
    public bool TryReserveDiskSpace(long size, out string error) =>
        DiskSpaceTracker.TryReserve(size, existingBytes: 0, out error, out _);

    public void ReleaseDiskReservation(long size) => DiskSpaceTracker.AdjustReservation(size, 0);

    /// <summary>Where a partial file lies.</summary>
    /// <param name="name">The name that it is to get, or its last component.</param>
    /// <param name="identity">
    /// What tells it from others of that name: letters and digits, the same for the same upload.
    /// </param>
    public string GetPartialFilePath(string name, string identity)
    {
        var suffix = $".{identity}{FileNameValidator.PartialFileSuffix}";
        return Path.Combine(Directory, $".{TruncateUtf8(name, byte.MaxValue - 1 - suffix.Length)}{suffix}");
    }

    /// <summary>Creates a partial file.</summary>
    /// <exception cref="IOException">It cannot be created, or there is one already.</exception>
    public PartialFile CreatePartialFile(string name, string identity) =>
        PartialFile.Create(GetPartialFilePath(name, identity));

    /// <summary>Opens the partial file of an upload that may go on, or creates it.</summary>
    /// <returns>
    /// Null when somebody else has it, or has put something else there: the upload needs another name.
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

    /// <summary>Makes the folders that a file is to stand in, before its bytes come.</summary>
    /// <param name="components">The name, and the folders before it.</param>
    /// <exception cref="IOException">
    /// One cannot be created, or a file, a link or another file system stands in its place.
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
                throw new IOException($"'{folder}' is a link, which is not followed.");
            }
        }

        if (components.Length > 1 && FileStatus.FromPath(folder)?.DeviceId != FileStatus.FromPath(Directory)?.DeviceId)
        {
            throw AtomicRename.CreateCrossDeviceException(folder);
        }
    }

    /// <summary>Gives a whole file its name, and closes it.</summary>
    /// <param name="components">The name, and the folders before it, which are created.</param>
    /// <returns>
    /// The path it got below the directory, with <c>.1</c>, <c>.2</c>, … behind the name when that was taken.
    /// </returns>
    /// <exception cref="IOException">It cannot be renamed; the partial file is still there.</exception>
    public string CommitPartialFile(PartialFile partial, params ReadOnlySpan<string> components)
    {
        if (_options.Fsync)
        {
            partial.FlushToDisk();
        }

        // It is closed only then: who opens a file that nobody has takes it for his own.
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
            $"There are {MaxDuplicateNameSuffix} files named '{Path.GetFileName(requestedPath)}' already."
        );
    }

    /// <summary>Whether a file takes the place of what bears its name: never that of a directory.</summary>
    private bool ShouldOverwrite(string requestedPath) =>
        _options.Overwrite && !System.IO.Directory.Exists(requestedPath);

    private static string AppendNumberSuffix(string requestedPath, int number) =>
        number == 0 ? requestedPath : string.Create(CultureInfo.InvariantCulture, $"{requestedPath}.{number}");

    /// <summary>
    /// Brings the new names to the disk, from the directory down: a folder lost in a power cut takes its files along.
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

    /// <summary>Removes the unfinished files to which nobody has written for a while.</summary>
    /// <exception cref="IOException">The directory is not there any more.</exception>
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
            // Somebody goes on with it just now; or it is another user's, who removes it with a receiver of his own.
        }
    }

    /// <summary>The beginning of a name that has at most so many bytes, cut between two letters.</summary>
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
