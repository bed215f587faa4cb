using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>An in-memory disk with callbacks that let a test observe or block its operations.</summary>
internal sealed class ObservableDisk(MemoryDisk disk) : IDisk
{
    /// <summary>Called before each flush of a file.</summary>
    public Action? OnFlush { get; set; }

    /// <summary>Called before each check for free space.</summary>
    public Action? OnFreeSpaceCheck { get; set; }

    public long FreeBytes
    {
        get
        {
            OnFreeSpaceCheck?.Invoke();
            return disk.FreeBytes;
        }
    }

    public long TotalBytes => disk.TotalBytes;

    public IReadOnlyList<string> ListFiles() => disk.ListFiles();

    public IDiskFile CreateFile(string name) => new ObservableFile(this, disk.CreateFile(name));

    public IDiskFile OpenFile(string name, FileAccess access = FileAccess.ReadWrite) =>
        new ObservableFile(this, disk.OpenFile(name, access));

    public void RenameFile(string from, string to) => disk.RenameFile(from, to);

    public void DeleteFile(string name) => disk.DeleteFile(name);

    public void QuarantineFile(string name, string folder) => disk.QuarantineFile(name, folder);

    public void FlushDirectory() => disk.FlushDirectory();

    public IDisposable? TryLockFile(string name) => disk.TryLockFile(name);

    private sealed class ObservableFile(ObservableDisk disk, IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void Flush()
        {
            disk.OnFlush?.Invoke();
            file.Flush();
        }

        public void SetLength(long length) => file.SetLength(length);

        public void DropPageCache(long offset, long length) => file.DropPageCache(offset, length);

        public void Dispose() => file.Dispose();
    }
}
