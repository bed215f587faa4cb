using Microsoft.Win32.SafeHandles;
using Ordo.CommandLine;

namespace Ordo.Transfer.Sending;

/// <summary>An error that affects only one source file. The other files can still be sent.</summary>
internal sealed class SourceFileException(string message) : CommandException(message);

/// <summary>An open file to send. This class records the size and modification time when it opens the file.</summary>
internal sealed class SourceFile : IDisposable
{
    private readonly SafeFileHandle _handle;

    private readonly DateTime _modifiedAt;

    private SourceFile(string path, SafeFileHandle handle)
    {
        (FullPath, _handle) = (path, handle);

        // Read the time before the length, so that IsUnchanged detects a write between the two calls.
        _modifiedAt = File.GetLastWriteTimeUtc(handle);
        Length = RandomAccess.GetLength(handle);
    }

    public string FullPath { get; }

    public long Length { get; }

    public long ModifiedAtUnixMs => new DateTimeOffset(_modifiedAt).ToUnixTimeMilliseconds();

    /// <summary>Whether the size and modification time are the same as when the file was opened.</summary>
    /// <exception cref="SourceFileException">The file can no longer be read.</exception>
    public bool IsUnchanged
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(_handle) == Length
                    && File.GetLastWriteTimeUtc(_handle) == _modifiedAt
                    && !HasDataAt(Length);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw new SourceFileException($"Cannot read '{FullPath}': {exception.Message}");
            }
        }
    }

    /// <summary>Whether the file is longer than when it was opened.</summary>
    public bool HasGrown => RandomAccess.GetLength(_handle) > Length;

    /// <summary>Opens a file.</summary>
    /// <exception cref="SourceFileException">
    /// The file is missing, is unreadable, or has an unknown size, as files in /proc do.
    /// </exception>
    public static SourceFile Open(string path)
    {
        SafeFileHandle? handle = null;
        try
        {
            handle = File.OpenHandle(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                FileOptions.SequentialScan
            );
            var file = new SourceFile(path, handle);
            if (file.Length == 0 && file.HasDataAt(0) && !file.HasGrown)
            {
                throw new SourceFileException(
                    $"Cannot determine the size of '{path}'. It has content but reports a size of 0, as files "
                        + "in /proc do. Copy the file, and send the copy."
                );
            }

            handle = null;
            return file;
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new SourceFileException($"File not found: '{path}'.");
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new SourceFileException($"Cannot read '{path}': {exception.Message}");
        }
        finally
        {
            handle?.Dispose();
        }
    }

    /// <summary>Fills the destination with the bytes at an offset.</summary>
    /// <exception cref="SourceFileException">The file was truncated or cannot be read.</exception>
    public void Read(long offset, Span<byte> destination)
    {
        if (!TryRead(offset, destination))
        {
            throw new SourceFileException($"'{FullPath}' was truncated during the transfer. Send it again.");
        }
    }

    /// <summary>Fills the destination with the bytes at an offset. Returns false if the file is too short.</summary>
    /// <exception cref="SourceFileException">The file cannot be read.</exception>
    public bool TryRead(long offset, Span<byte> destination)
    {
        try
        {
            while (!destination.IsEmpty)
            {
                var read = RandomAccess.Read(_handle, destination, offset);
                if (read == 0)
                {
                    return false;
                }

                offset += read;
                destination = destination[read..];
            }

            return true;
        }
        catch (IOException exception)
        {
            throw new SourceFileException($"Cannot read '{FullPath}': {exception.Message}");
        }
    }

    public void Dispose() => _handle.Dispose();

    private bool HasDataAt(long offset) => TryRead(offset, stackalloc byte[1]);
}
