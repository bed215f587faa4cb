namespace Ordo.Storage;

/// <summary>The seam to the disk: the directory of one member, a flat set of named files.</summary>
/// <remarks>
/// <para>Every failure is an <see cref="IOException"/>. A failed write or flush is never tried again: what the disk
/// holds is unknown.</para>
/// <para>A crash of the machine leaves what was written before the last successful <see cref="IDiskFile.Flush"/>, and
/// names as of the last successful <see cref="FlushDirectory"/>. Of what came later, any part may be there or not.
/// Sectors of 512 bytes are written whole or not at all, and a rename is never half done.</para>
/// </remarks>
public interface IDisk
{
    /// <summary>
    /// Free space in bytes, as far as the operating system tells; another process may take it at any time.
    /// </summary>
    long FreeBytes { get; }

    /// <summary>The names of all files, in ordinal order.</summary>
    IReadOnlyList<string> ListFiles();

    /// <summary>Creates an empty file that does not exist yet and opens it for reading and writing.</summary>
    IDiskFile CreateFile(string name);

    /// <summary>Opens an existing file. A missing one is a <see cref="FileNotFoundException"/>.</summary>
    IDiskFile OpenFile(string name, FileAccess access = FileAccess.ReadWrite);

    /// <summary>
    /// Renames a file in one step, replacing the target if any. Durable with the next <see cref="FlushDirectory"/>.
    /// </summary>
    void RenameFile(string from, string to);

    /// <summary>Removes a name. Open handles stay usable. Durable with the next <see cref="FlushDirectory"/>.</summary>
    void DeleteFile(string name);

    /// <summary>
    /// Moves a file into a folder, made when missing, whose files nobody lists. Durable with the next flush.
    /// </summary>
    void QuarantineFile(string name, string folder);

    /// <summary>Makes all creations, renames and deletions durable.</summary>
    void FlushDirectory();

    /// <summary>
    /// Locks a file, made when missing, until the returned object or the process ends. Null: somebody else has it.
    /// </summary>
    IDisposable? TryLockFile(string name);
}

/// <summary>One open file. Reads and writes name their offset, so that there is no position to share.</summary>
public interface IDiskFile : IDisposable
{
    long Length { get; }

    /// <summary>
    /// Reads up to the end of the buffer or of the file, whichever comes first, and returns the number of bytes read.
    /// </summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>
    /// Writes all bytes at the offset, growing the file when needed. Durable with the next <see cref="Flush"/>.
    /// </summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Makes everything written to this file, and its length, durable.</summary>
    void Flush();

    /// <summary>Cuts the file or grows it with zeros. Durable with the next <see cref="Flush"/>.</summary>
    void SetLength(long length);

    /// <summary>
    /// Has the system keep a part no longer in memory, if it is flushed: it is read from the disk the next time.
    /// </summary>
    void DropPageCache(long offset, long length);
}

/// <summary>The disk, or this user's share of it, has no room left for what was asked.</summary>
public sealed class DiskFullException(string file, Exception? inner = null)
    : IOException($"No space left on the disk for '{file}'.", inner);
