namespace Ordo.Storage;

/// <summary>
/// What was found in a member's directory keeps it from starting. The message is one line and says what to do.
/// </summary>
public abstract class StorageException : Exception
{
    private protected StorageException(string file, string message)
        : base(message) => File = file;

    public string File { get; }
}

/// <summary>A file holds something else than what was once written and flushed.</summary>
public abstract class DamagedException : StorageException
{
    private const string Advice =
        "Set the directory aside: if the others go on, 'ordo cluster replace' brings this member back, and if not, see docs/OPERATIONS.md.";

    private protected DamagedException(string file, long offset, string what)
        : base(file, $"'{file}' is damaged at offset {offset}: {what}. {Advice}")
    {
        Offset = offset;
        Finding = $"'{file}' is damaged at offset {offset}: {what}.";
    }

    /// <summary>The first sentence of the message: what is damaged, without what to do.</summary>
    public string Finding { get; }

    /// <summary>Where in the file the damage starts, in bytes.</summary>
    public long Offset { get; }
}

/// <summary>The log is damaged before its end. A torn tail is none: that is cut in silence.</summary>
public sealed class LogDamagedException(string file, long offset, string what) : DamagedException(file, offset, what);

/// <summary>A snapshot is damaged.</summary>
public sealed class SnapshotDamagedException(string file, long offset, string what)
    : DamagedException(file, offset, what);

/// <summary>A small file, such as the member's identity, is damaged.</summary>
public sealed class SmallFileDamagedException(string file, long offset, string what)
    : DamagedException(file, offset, what);

/// <summary>A file was written by a later version of the program.</summary>
public sealed class FormatNewerException(string file, uint found, uint newest)
    : StorageException(
        file,
        $"'{file}' has format {found}, this program knows up to {newest}: start a newer ordo on this directory."
    )
{
    public uint Found { get; } = found;

    public uint Newest { get; } = newest;
}

/// <summary>A file belongs to another member, or to another cluster.</summary>
public sealed class WrongIdentityException(string file, LogIdentity found, LogIdentity expected)
    : StorageException(
        file,
        $"'{file}' belongs to {found}, not to {expected}: start with the directory of this member."
    )
{
    public LogIdentity Found { get; } = found;

    public LogIdentity Expected { get; } = expected;
}

/// <summary>Somebody else works in the directory.</summary>
public sealed class DirectoryLockedException(string directory)
    : StorageException(
        directory,
        $"'{directory}' is in use by another member or process: stop that one first, or choose another directory."
    );

/// <summary>A file was written by an earlier version, whose format this program does not read.</summary>
public sealed class FormatOlderException(string file, uint found, uint supported)
    : StorageException(
        file,
        $"'{file}' has format {found}, which an earlier version of Ordo wrote. This version reads only format "
            + $"{supported} and has changed nothing. Run the earlier version on this directory, or use an empty one "
            + "and create each sequence with a start above its last number."
    );
