using Microsoft.Win32.SafeHandles;
using Ordo.Storage;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>A hidden file that is being received. Disposal deletes it unless it was stored.</summary>
internal sealed class PartialFile : IDisposable
{
    private const string Suffix = ".ordo-part";
    private const long MinFreeDiskBytes = 64 * 1024 * 1024;
    private const long BytesPerFreeSpaceCheck = 64 * 1024;

    /// <summary>Keeps two files that finish together from choosing the same name.</summary>
    private static readonly Lock RenameLock = new();

    private readonly string _directory;
    private readonly string _path;
    private readonly long _size;
    private readonly SafeFileHandle _handle;
    private long _length;
    private long _lengthAtFreeSpaceCheck;

    /// <param name="serverPort">Distinguishes the files of servers that share a directory.</param>
    public PartialFile(string directory, int serverPort, long size)
    {
        _directory = directory;
        _size = size;
        CheckFreeSpace();
        _path = Path.Join(directory, $".{Guid.NewGuid():N}.{serverPort}{Suffix}");
        _handle = File.OpenHandle(_path, FileMode.CreateNew, FileAccess.Write);
    }

    public static string[] FindAll(string directory, int serverPort) =>
        Directory.GetFiles(directory, $".*.{serverPort}{Suffix}");

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_length - _lengthAtFreeSpaceCheck >= BytesPerFreeSpaceCheck)
        {
            CheckFreeSpace();
        }

        RandomAccess.Write(_handle, bytes, _length);
        _length += bytes.Length;
    }

    /// <summary>Makes the file durable, and returns its name. A name that is in use gets a numeric suffix.</summary>
    public string Store(string name)
    {
        // The content is flushed first, so that a power failure cannot leave an incomplete file under the final name.
        FileFlush.FlushFile(_handle, name);
        _handle.Dispose();

        var freeName = name;
        lock (RenameLock)
        {
            for (var copy = 1; Path.Exists(Path.Join(_directory, freeName)); copy++)
            {
                freeName = $"{name}.{copy}";
            }

            File.Move(_path, Path.Join(_directory, freeName), overwrite: false);
        }

        new PosixDisk(_directory).FlushDirectory();
        return freeName;
    }

    public void Dispose()
    {
        _handle.Dispose();
        File.Delete(_path);
    }

    /// <remarks>Space is not reserved, because a few start messages could then claim the whole disk.</remarks>
    private void CheckFreeSpace()
    {
        var missingBytes = _size - _length;
        if (new PosixDisk(_directory).FreeBytes - missingBytes < MinFreeDiskBytes)
        {
            throw new IOException($"The disk has too little free space for {missingBytes} more bytes.");
        }

        _lengthAtFreeSpaceCheck = _length;
    }
}
