namespace Ordo.Storage;

/// <summary>
/// What was found in a member's directory keeps it from starting. The message is one line and says what to do.
/// </summary>
public abstract class StorageException : Exception
{
    private protected StorageException(string file, string message)
        : base(message) => FileName = file;

    public string FileName { get; }
}

/// <summary>A file holds something else than what was once written and flushed.</summary>
public abstract class CorruptFileException : StorageException
{
    private const string RecoveryAdvice =
        "Set the directory aside: if the others go on, 'ordo cluster replace' brings this member back, and if not, see docs/guides/operations.md.";

    private protected CorruptFileException(string file, long offset, string reason)
        : base(file, $"'{file}' is damaged at offset {offset}: {reason}. {RecoveryAdvice}")
    {
        Offset = offset;
        MessageWithoutAdvice = $"'{file}' is damaged at offset {offset}: {reason}.";
    }

    /// <summary>The first sentence of the message: what is damaged, without what to do.</summary>
    public string MessageWithoutAdvice { get; }

    /// <summary>Where in the file the damage starts, in bytes.</summary>
    public long Offset { get; }
}

/// <summary>The log is damaged before its end. A torn tail is none: that is cut in silence.</summary>
public sealed class CorruptLogException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason);

/// <summary>A snapshot is damaged.</summary>
public sealed class CorruptSnapshotException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason);

/// <summary>A small file, such as the member's identity, is damaged.</summary>
public sealed class CorruptAtomicFileException(string file, long offset, string reason)
    : CorruptFileException(file, offset, reason);

/// <summary>A file was written by a later version of the program.</summary>
public sealed class FormatTooNewException(string file, uint foundVersion, uint maxSupportedVersion)
    : StorageException(
        file,
        $"'{file}' has format {foundVersion}, this program knows up to {maxSupportedVersion}: start a newer ordo on this directory."
    )
{
    public uint FoundVersion { get; } = foundVersion;

    public uint MaxSupportedVersion { get; } = maxSupportedVersion;
}

/// <summary>A file belongs to another member, or to another cluster.</summary>
public sealed class IdentityMismatchException(string file, StorageIdentity actual, StorageIdentity expected)
    : StorageException(
        file,
        $"'{file}' belongs to {actual}, not to {expected}: start with the directory of this member."
    )
{
    public StorageIdentity ActualIdentity { get; } = actual;

    public StorageIdentity ExpectedIdentity { get; } = expected;
}

/// <summary>Somebody else works in the directory.</summary>
public sealed class DirectoryLockedException(string directory)
    : StorageException(
        directory,
        $"'{directory}' is in use by another member or process: stop that one first, or choose another directory."
    );

/// <summary>A file was written by an earlier version, whose format this program does not read.</summary>
public sealed class FormatTooOldException(string file, uint foundVersion, uint supportedVersion)
    : StorageException(
        file,
        $"'{file}' has format {foundVersion}, which an earlier version of Ordo wrote. This version reads only format "
            + $"{supportedVersion} and has changed nothing. Run the earlier version on this directory, or use an empty one "
            + "and create each sequence with a start above its last number."
    );
