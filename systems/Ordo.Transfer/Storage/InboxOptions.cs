using Ordo.Storage;

namespace Ordo.Transfer.Storage;

/// <summary>The location and limits for received files.</summary>
/// <param name="Directory">The target directory, which is created if necessary.</param>
internal sealed record InboxOptions(string Directory)
{
    /// <summary>
    /// The default for <see cref="MinFreeSpace"/>. It keeps uploads from filling a disk that other programs also use.
    /// </summary>
    public const long DefaultMinFreeSpace = 64L << 20;

    /// <summary>
    /// The receiver deletes a partly received file if nothing has been written to the file for this long.
    /// </summary>
    public static readonly TimeSpan StalePartialFileAge = TimeSpan.FromHours(24);

    /// <summary>The size of the largest accepted file, in bytes.</summary>
    public long MaxFileSize { get; init; } = long.MaxValue;

    /// <summary>The disk space, in bytes, that the receiver must leave free.</summary>
    public long MinFreeSpace { get; init; } = DefaultMinFreeSpace;

    public bool AllowHiddenFiles { get; init; }

    /// <summary>Whether a received file replaces an existing file with the same name.</summary>
    public bool Overwrite { get; init; }

    /// <summary>Whether to flush a file to disk before reporting it as stored.</summary>
    public bool Fsync { get; init; }

    /// <summary>
    /// The action that flushes a directory to disk when <see cref="Fsync"/> is set. Tests replace the action to see
    /// which directories are flushed.
    /// </summary>
    public Action<string> FlushFolder { get; init; } = folder => new PosixDisk(folder).FlushDirectory();
}
