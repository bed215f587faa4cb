using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>A deterministic, thread-safe in-memory disk with fault injection.</summary>
/// <remarks>
/// In a simulated power loss, each unflushed write is dropped, kept or torn. A torn write keeps a random subset of its
/// 512-byte sectors. Each unflushed directory change is kept or undone independently.
/// </remarks>
public sealed partial class MemoryDisk(long capacityBytes = long.MaxValue) : IDisk
{
    private readonly Lock _lock = new();
    private readonly List<DirectoryEntryChange> _unflushedDirectoryChanges = [];
    private readonly HashSet<string> _lockedFileNames = new(StringComparer.Ordinal);
    private SortedDictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private SortedDictionary<string, MemoryFile> _durableFiles = new(StringComparer.Ordinal);
    private int _processIncarnationNumber;

    /// <summary>
    /// The size of the disk in bytes. If the size is set below the used space, no file can grow until enough data is
    /// deleted.
    /// </summary>
    public long CapacityBytes { get; set; } = capacityBytes;

    public long TotalBytes => CapacityBytes;

    public long FreeBytes
    {
        get
        {
            lock (_lock)
            {
                return Math.Max(0, CapacityBytes - UsedBytes);
            }
        }
    }

    /// <summary>The number of writes, flushes and directory changes so far. Tests use it to schedule faults.</summary>
    public long MutatingOperationCount { get; private set; }

    private long UsedBytes => _files.Values.Sum(file => file.VisibleContent.Length);

    public IReadOnlyList<string> ListFiles()
    {
        lock (_lock)
        {
            return
            [
                .. _files.Keys.Where(name =>
                    !name.Contains('/', StringComparison.Ordinal) || IDisk.IsSnapshotFile(name)
                ),
            ];
        }
    }

    public IDiskFile CreateFile(string name)
    {
        lock (_lock)
        {
            BeginOperation();
            if (_files.ContainsKey(name))
            {
                throw new IOException($"'{name}' exists.");
            }

            var file = new MemoryFile();
            ApplyDirectoryChange(new DirectoryEntryChange(name, file));
            return new FileHandle(this, file, name, _processIncarnationNumber);
        }
    }

    public IDiskFile OpenFile(string name, FileAccess access = FileAccess.ReadWrite)
    {
        lock (_lock)
        {
            return new FileHandle(this, GetFile(name), name, _processIncarnationNumber);
        }
    }

    public void RenameFile(string from, string to)
    {
        lock (_lock)
        {
            BeginOperation();
            ApplyDirectoryChange(new DirectoryEntryChange(to, GetFile(from)));
        }
    }

    public void DeleteFile(string name)
    {
        lock (_lock)
        {
            BeginOperation();
            if (_files.TryGetValue(name, out var file))
            {
                ApplyDirectoryChange(new DirectoryEntryChange(null, file));
            }
        }
    }

    public void QuarantineFile(string name, string folder)
    {
        lock (_lock)
        {
            RenameFile(name, UnusedFileName.Find($"{folder}/{name}", _files.ContainsKey));
        }
    }

    public void FlushDirectory()
    {
        lock (_lock)
        {
            BeginOperation();
            if (CountDownToFlushFailure())
            {
                throw new IOException("Injected: the flush of the directory failed because of a simulated disk fault.");
            }

            _unflushedDirectoryChanges.ForEach(change => change.ApplyTo(_durableFiles));
            _unflushedDirectoryChanges.Clear();
        }
    }

    public IDisposable? TryLockFile(string name)
    {
        lock (_lock)
        {
            return _lockedFileNames.Add(name) ? new FileLock(this, name, _processIncarnationNumber) : null;
        }
    }

    /// <summary>
    /// Releases all locks and invalidates open files. Unflushed writes remain, as they would in the page cache.
    /// </summary>
    public void SimulateProcessKill()
    {
        lock (_lock)
        {
            _processIncarnationNumber++;
            _lockedFileNames.Clear();
            ClearFaults();
        }
    }

    /// <summary>
    /// Calls <see cref="SimulateProcessKill"/>, and discards a random subset of the unflushed changes.
    /// </summary>
    public void SimulatePowerLoss(SeededRandom random)
    {
        ArgumentNullException.ThrowIfNull(random);
        lock (_lock)
        {
            SimulateProcessKill();
            foreach (var change in _unflushedDirectoryChanges)
            {
                if (random.NextBool(0.5))
                {
                    change.ApplyTo(_durableFiles);
                }
            }

            _unflushedDirectoryChanges.Clear();
            _files = new SortedDictionary<string, MemoryFile>(_durableFiles, StringComparer.Ordinal);
            foreach (var file in _files.Values)
            {
                file.SimulatePowerLoss(random);
            }
        }
    }

    public byte[] ReadAllBytes(string name)
    {
        lock (_lock)
        {
            return GetFile(name).VisibleContent.ToArray();
        }
    }

    private MemoryFile GetFile(string name) =>
        _files.TryGetValue(name, out var file)
            ? file
            : throw new FileNotFoundException($"'{name}' does not exist.", name);

    private void ApplyDirectoryChange(DirectoryEntryChange change)
    {
        change.ApplyTo(_files);
        _unflushedDirectoryChanges.Add(change);
    }

    /// <summary>The creation, renaming or deletion of a file. The name is null for a deletion.</summary>
    private readonly record struct DirectoryEntryChange(string? NewName, MemoryFile File)
    {
        /// <summary>
        /// Applies the change to a directory listing. First removes the file's current name, whatever it is, because a
        /// simulated crash may have undone an earlier rename.
        /// </summary>
        public void ApplyTo(SortedDictionary<string, MemoryFile> names)
        {
            var file = File;
            foreach (var oldName in names.Where(pair => pair.Value == file).Select(pair => pair.Key).ToList())
            {
                names.Remove(oldName);
            }

            if (NewName is not null)
            {
                names[NewName] = File;
            }
        }
    }

    private sealed class FileLock(MemoryDisk disk, string name, int incarnation) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._lock)
            {
                if (incarnation == disk._processIncarnationNumber)
                {
                    disk._lockedFileNames.Remove(name);
                }
            }
        }
    }

    private sealed class FileHandle(MemoryDisk disk, MemoryFile file, string name, int incarnation) : IDiskFile
    {
        public long Length
        {
            get
            {
                lock (disk._lock)
                {
                    ThrowIfProcessEnded();
                    return file.VisibleContent.Length;
                }
            }
        }

        public int Read(long offset, Span<byte> buffer)
        {
            lock (disk._lock)
            {
                ThrowIfProcessEnded();
                return file.VisibleContent.Read(offset, buffer);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            lock (disk._lock)
            {
                ThrowIfProcessEnded();
                disk.WriteWithFaultInjection(file, name, offset, bytes);
            }
        }

        public void Flush()
        {
            lock (disk._lock)
            {
                ThrowIfProcessEnded();
                disk.FlushWithFaultInjection(file, name);
            }
        }

        public void SetLength(long length)
        {
            lock (disk._lock)
            {
                ThrowIfProcessEnded();
                disk.BeginOperation();
                file.SetLength(length);
            }
        }

        public void DropPageCache(long offset, long length) { }

        public void Dispose() { }

        private void ThrowIfProcessEnded()
        {
            if (incarnation != disk._processIncarnationNumber)
            {
                throw new IOException(
                    $"The file '{name}' was opened by a simulated process that has since ended. Open the "
                        + "file again."
                );
            }
        }
    }
}
