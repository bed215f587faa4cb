using Microsoft.Win32.SafeHandles;
using Ordo.Storage;

namespace Ordo.Transfer.Storage;

/// <summary>
/// A partly received file with a temporary name. This object holds an exclusive lock on the open file.
/// </summary>
/// <remarks>Disposing keeps the file on disk. Call <see cref="Delete"/> to remove it.</remarks>
internal sealed class PartialFile : IDisposable
{
    private readonly SafeFileHandle _handle;

    private PartialFile(string path, SafeFileHandle handle) => (FullPath, _handle) = (path, handle);

    public string FullPath { get; }

    /// <summary>
    /// Whether the completed file may replace an existing file with the same name. The receiver must also have
    /// overwriting enabled.
    /// </summary>
    public bool CanReplaceExistingFile { get; set; } = true;

    public long Length => RandomAccess.GetLength(_handle);

    public SafeFileHandle Handle => _handle;

    /// <summary>Creates and locks a new file.</summary>
    /// <exception cref="IOException">The file already exists or cannot be created.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static PartialFile Create(string path) =>
        new(path, File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None));

    /// <summary>Opens and locks an existing file.</summary>
    /// <exception cref="IOException">The file is missing or in use.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static PartialFile Open(string path)
    {
        var handle = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        if (FileStatus.IsSameFile(path, handle))
        {
            return new PartialFile(path, handle);
        }

        // File.OpenHandle first opens the file and then locks it. Another receiver renamed or deleted the file between
        // those steps. The handle may now refer to a completed file, which must not be modified.
        handle.Dispose();
        throw new IOException(
            $"Cannot open the partly received file '{path}'. Another receiver that uses the same directory has "
                + "just completed or deleted it. Send the file again if it is missing."
        );
    }

    /// <summary>Writes bytes at an offset.</summary>
    /// <exception cref="IOException">The write failed or exceeds the file system's size limit.</exception>
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(_handle, bytes, offset);
        }
        catch (ArgumentException exception)
        {
            throw CreateTooLargeException(offset, exception);
        }
    }

    /// <summary>Truncates or extends the file.</summary>
    /// <exception cref="IOException">The operation failed or exceeds the file system's size limit.</exception>
    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(_handle, length);
        }
        catch (ArgumentException exception)
        {
            throw CreateTooLargeException(length, exception);
        }
    }

    public void FlushToDisk() => FileFlush.FlushFile(_handle, "the received file");

    public void Delete()
    {
        using (_handle)
        {
            File.Delete(FullPath);
        }
    }

    public void Dispose() => _handle.Dispose();

    /// <summary>Converts EFBIG, which .NET reports as an argument exception, to an I/O error.</summary>
    private static IOException CreateTooLargeException(long size, ArgumentException innerException) =>
        new(
            $"the file is too large for the receiver's file system (writing failed near byte offset {size})",
            innerException
        );
}
