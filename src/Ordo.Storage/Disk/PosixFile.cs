using Microsoft.Win32.SafeHandles;

namespace Ordo.Storage;

/// <summary>One open file of a <see cref="PosixDisk"/>.</summary>
internal sealed class PosixFile(SafeFileHandle handle, string name) : IDiskFile
{
    public long Length => RandomAccess.GetLength(handle);

    public int Read(long offset, Span<byte> buffer)
    {
        var total = 0;
        while (total < buffer.Length)
        {
            var count = RandomAccess.Read(handle, buffer[total..], offset + total);
            if (count == 0)
            {
                break;
            }

            total += count;
        }

        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(handle, bytes, offset);
        }
        catch (IOException failure) when (DiskFullException.IsDiskFull(failure))
        {
            throw new DiskFullException(name, failure);
        }
    }

    public void Flush() => FileFlush.FlushFile(handle, name);

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
        }
        catch (IOException failure) when (DiskFullException.IsDiskFull(failure))
        {
            throw new DiskFullException(name, failure);
        }
    }

    public void DropPageCache(long offset, long length)
    {
        if (OperatingSystem.IsLinux())
        {
            // The call is only a hint, so a failure is harmless.
            _ = Libc.PosixFadvise(handle, offset, length, Libc.FadviseDontNeed);
        }
    }

    public void Dispose() => handle.Dispose();
}
