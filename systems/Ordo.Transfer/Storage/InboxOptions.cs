using Ordo.Storage;

namespace Ordo.Transfer.Storage;

/// <summary>The location and limits for received files.</summary>
/// <param name="Directory">The target directory, which is created if necessary.</param>
internal sealed record InboxOptions(string Directory)
{
    /// <summary>
    /// The number of bytes that stay free on the disk by default, so that uploads cannot fill the disk and affect other
    /// programs.
    /// </summary>
    public const long DefaultMinFreeSpace = 64L << 20;

    /// <summary>A partial file is deleted after this long without a write.</summary>
    public static readonly TimeSpan StalePartialFileAge = TimeSpan.FromHours(24);

    /// <summary>The size of the largest accepted file, in bytes.</summary>
    public long MaxFileSize { get; init; } = long.MaxValue;

    /// <summary>How many bytes of the disk stay free.</summary>
    public long MinFreeSpace { get; init; } = DefaultMinFreeSpace;

    public bool AllowHiddenFiles { get; init; }

    /// <summary>Whether a received file replaces an existing file with the same name.</summary>
    public bool Overwrite { get; init; }

    /// <summary>Whether to flush a file to disk before reporting it as stored.</summary>
    public bool Fsync { get; init; }

    /// <summary>Flushes a directory if <see cref="Fsync"/> is set. Tests replace it to observe the calls.</summary>
    public Action<string> FlushFolder { get; init; } = folder => new PosixDisk(folder).FlushDirectory();
}
