using Microsoft.Win32.SafeHandles;

namespace Ordo.Transfer.Storage;

/// <summary>
/// A file that is being received, under a name of its own, and of this process alone until it is closed.
/// </summary>
/// <remarks>It stays when it is disposed of, unless <see cref="Delete"/> is called.</remarks>
internal sealed class PartialFile : IDisposable
{
    private readonly SafeFileHandle _handle;

    private PartialFile(string path, SafeFileHandle handle) => (FullPath, _handle) = (path, handle);

    public string FullPath { get; }

    /// <summary>Whether it may take the place of another, where that is asked for.</summary>
    public bool CanReplaceExistingFile { get; set; } = true;

    /// <summary>Its length in bytes.</summary>
    public long Length => RandomAccess.GetLength(_handle);

    public SafeFileHandle Handle => _handle;

    /// <summary>Creates it.</summary>
    /// <exception cref="IOException">There is something already, or nothing can be created.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not.</exception>
    public static PartialFile Create(string path) =>
        new(path, File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None));

    /// <summary>Opens one that is there.</summary>
    /// <exception cref="IOException">It is not there, or another has it.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not.</exception>
    public static PartialFile Open(string path)
    {
        var handle = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        if (FileStatus.IsSameFile(path, handle))
        {
            return new PartialFile(path, handle);
        }

        // Who had it a moment ago has finished it: under its new name it is nobody's any more.
        handle.Dispose();
        throw new IOException($"'{path}' was finished or removed by another.");
    }

    /// <summary>Writes bytes at a place.</summary>
    /// <exception cref="IOException">
    /// The disk is full, or broken, or its file system takes no file of such a size.
    /// </exception>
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

    /// <summary>Cuts it.</summary>
    /// <exception cref="IOException">The disk is broken, or its file system takes no file of such a size.</exception>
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

    /// <summary>Brings what was written to the disk itself.</summary>
    public void FlushToDisk() => RandomAccess.FlushToDisk(_handle);

    public void Delete()
    {
        using (_handle)
        {
            File.Delete(FullPath);
        }
    }

    public void Dispose() => _handle.Dispose();

    /// <summary>
    /// The framework takes EFBIG for its caller's mistake (ArgumentOutOfRangeException); here it is the disk's limit.
    /// </summary>
    private static IOException CreateTooLargeException(long size, ArgumentException innerException) =>
        new($"no file may have more than {size} bytes there", innerException);
}
