namespace Ordo.Storage;

/// <summary>
/// A problem in the data directory prevents the member from starting. The one-line message includes the remedy.
/// </summary>
public abstract class StorageException : Exception
{
    private protected StorageException(string file, string message)
        : base(message) => FileName = file;

    public string FileName { get; }
}

/// <summary>A file's content differs from what was written and flushed.</summary>
public abstract class CorruptFileException : StorageException
{
    private const string RecoveryAdvice =
        "Move the data directory aside, and replace this member with 'ordo cluster replace'. "
        + "If it is the only voter, restore a backup instead.";

    private protected CorruptFileException(string file, long offset, string reason)
        : base(file, $"'{file}' is damaged at offset {offset}: {reason}. {RecoveryAdvice}")
    {
        Offset = offset;
        MessageWithoutAdvice = $"'{file}' is damaged at offset {offset}: {reason}.";
    }

    /// <summary>The exception message without the instructions for repairing the member.</summary>
    public string MessageWithoutAdvice { get; }

    /// <summary>Where in the file the damage starts, in bytes.</summary>
    public long Offset { get; }
}

/// <summary>
/// A flushed part of the log is damaged. A write that a crash interrupted does not cause this exception, because
/// recovery discards such a write.
/// </summary>
public sealed class CorruptLogException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason);

/// <summary>A snapshot is damaged.</summary>
public sealed class CorruptSnapshotException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason)
{
    internal CorruptSnapshotException(SnapshotFile file, long offset, string reason)
        : this(file.Path, offset, reason) => IsHistory = file.Name != SnapshotFile.StateName;

    /// <summary>Whether the file holds history, which a member cannot write again from its memory.</summary>
    public bool IsHistory { get; }
}

/// <summary>A small file, such as the member's identity, is damaged.</summary>
public sealed class CorruptAtomicFileException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason);

/// <summary>A file was written by a later version of the program.</summary>
public sealed class FormatTooNewException(string file, uint foundVersion, uint maxSupportedVersion)
    : StorageException(
        file,
        $"'{file}' has format {foundVersion}, but this version supports formats only up to {maxSupportedVersion}. "
            + "Run a newer version of Ordo on this directory."
    );

/// <summary>A file belongs to another member, or to another cluster.</summary>
public sealed class IdentityMismatchException(string file, StorageIdentity actual, StorageIdentity expected)
    : StorageException(
        file,
        $"'{file}' belongs to {actual}, not to {expected}. Start this member with its own data directory."
    );

/// <summary>Another member or process has locked the data directory.</summary>
public sealed class DirectoryLockedException(string directory)
    : StorageException(
        directory,
        $"'{directory}' is in use by another member or process. Stop it first, or choose another directory."
    );

/// <summary>A file was written by an earlier version, whose format this program does not read.</summary>
public sealed class FormatTooOldException(string file, uint foundVersion, uint supportedVersion)
    : StorageException(
        file,
        $"'{file}' has format {foundVersion}, which an earlier version of Ordo wrote. This version reads only "
            + $"format {supportedVersion} and has changed nothing. Start the earlier version again, take a backup "
            + "with its 'ordo backup', and stop it. Then run this version's 'ordo restore' with that backup. Do not "
            + "start with an empty directory, because it would repeat the issued numbers."
    );
