using Microsoft.Win32.SafeHandles;
using Ordo.CommandLine;

namespace Ordo.Transfer.Sending;

/// <summary>A file cannot be read, or not any further: others perhaps can.</summary>
internal sealed class SourceFileException(string message) : CommandException(message);

/// <summary>A file that is sent: as long as it is when it is opened.</summary>
internal sealed class SourceFile : IDisposable
{
    private readonly SafeFileHandle _handle;

    private readonly DateTime _modifiedAt;

    private SourceFile(string path, SafeFileHandle handle)
    {
        (FullPath, _handle) = (path, handle);

        // The time comes first: a change between the two shows later.
        _modifiedAt = File.GetLastWriteTimeUtc(handle);
        Length = RandomAccess.GetLength(handle);
    }

    public string FullPath { get; }

    /// <summary>Its size in bytes when it was opened: what is sent.</summary>
    public long Length { get; }

    /// <summary>When it had been changed last when it was opened, in milliseconds since 1970.</summary>
    public long ModifiedAtUnixMs => new DateTimeOffset(_modifiedAt).ToUnixTimeMilliseconds();

    /// <summary>
    /// Whether its size and time are as when it was opened, so that what was read is the file as it was then.
    /// </summary>
    /// <exception cref="SourceFileException">The system does not say it any more.</exception>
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
                throw new SourceFileException($"'{FullPath}' cannot be read any further: {exception.Message}");
            }
        }
    }

    /// <summary>Whether somebody has written more to its end meanwhile.</summary>
    public bool HasGrown => RandomAccess.GetLength(_handle) > Length;

    /// <summary>Opens a file.</summary>
    /// <exception cref="SourceFileException">
    /// It is not there, may not be read, or the system does not tell its size.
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
                    $"the system does not tell the size of '{path}': copy it, and send the copy."
                );
            }

            handle = null;
            return file;
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new SourceFileException($"there is no file '{path}'.");
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new SourceFileException($"'{path}' cannot be read: {exception.Message}");
        }
        finally
        {
            handle?.Dispose();
        }
    }

    /// <summary>Reads the bytes at a place.</summary>
    /// <exception cref="SourceFileException">They are not there any more, or cannot be read.</exception>
    public void Read(long offset, Span<byte> destination)
    {
        if (!TryRead(offset, destination))
        {
            throw new SourceFileException(
                $"'{FullPath}' became shorter while it was sent: what the other side has of it is no whole file; send it again."
            );
        }
    }

    /// <summary>Reads the bytes at a place.</summary>
    /// <returns>False when they are not there any more.</returns>
    /// <exception cref="SourceFileException">They cannot be read.</exception>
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
            throw new SourceFileException($"'{FullPath}' cannot be read any further: {exception.Message}");
        }
    }

    public void Dispose() => _handle.Dispose();

    private bool HasDataAt(long offset) => TryRead(offset, stackalloc byte[1]);
}
