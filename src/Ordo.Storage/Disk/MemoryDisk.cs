using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>A deterministic disk in memory, with faults on request. Its calls may come from several threads.</summary>
/// <remarks><see cref="SimulateProcessKill"/> ends the process that uses it; <see cref="SimulatePowerLoss"/> ends the machine: each unflushed
/// write is dropped, kept, or torn into 512-byte sectors of which any may be kept, and each unflushed change of a name
/// is kept or undone on its own.</remarks>
public sealed partial class MemoryDisk(long capacityBytes = long.MaxValue) : IDisk
{
    private readonly Lock _gate = new();
    private readonly List<NameChange> _unflushedNameChanges = [];
    private readonly HashSet<string> _lockedFiles = new(StringComparer.Ordinal);
    private SortedDictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private SortedDictionary<string, MemoryFile> _durableFiles = new(StringComparer.Ordinal);
    private int _incarnation;

    /// <summary>
    /// The size of the disk in bytes. It may be set below what is in use: then nothing grows until enough is deleted.
    /// </summary>
    public long CapacityBytes { get; set; } = capacityBytes;

    public long FreeBytes
    {
        get
        {
            lock (_gate)
            {
                return Math.Max(0, CapacityBytes - UsedBytes);
            }
        }
    }

    /// <summary>How many writes, flushes and changes of names were asked for. A fault is aimed by it.</summary>
    public long OperationCount { get; private set; }

    private long UsedBytes => _files.Values.Sum(file => file.VisibleContent.Length);

    public IReadOnlyList<string> ListFiles()
    {
        lock (_gate)
        {
            return [.. _files.Keys.Where(name => !name.Contains('/', StringComparison.Ordinal))];
        }
    }

    public IDiskFile Create(string name)
    {
        lock (_gate)
        {
            CountOperationOrFail();
            if (_files.ContainsKey(name))
            {
                throw new IOException($"'{name}' exists.");
            }

            var file = new MemoryFile();
            ApplyNameChange(new NameChange(name, file));
            return new FileHandle(this, file, name, _incarnation);
        }
    }

    public IDiskFile Open(string name, FileAccess access = FileAccess.ReadWrite)
    {
        lock (_gate)
        {
            return new FileHandle(this, GetFile(name), name, _incarnation);
        }
    }

    public void Rename(string from, string to)
    {
        lock (_gate)
        {
            CountOperationOrFail();
            ApplyNameChange(new NameChange(to, GetFile(from)));
        }
    }

    public void Delete(string name)
    {
        lock (_gate)
        {
            CountOperationOrFail();
            if (_files.TryGetValue(name, out var file))
            {
                ApplyNameChange(new NameChange(null, file));
            }
        }
    }

    public void Quarantine(string name, string folder) => Rename(name, $"{folder}/{name}");

    public void FlushDirectory()
    {
        lock (_gate)
        {
            CountOperationOrFail();
            if (ShouldFailFlush())
            {
                throw new IOException("Injected: the flush of the directory fails.");
            }

            _unflushedNameChanges.ForEach(change => change.ApplyTo(_durableFiles));
            _unflushedNameChanges.Clear();
        }
    }

    public IDisposable? TryLock(string name)
    {
        lock (_gate)
        {
            return _lockedFiles.Add(name) ? new FileLock(this, name, _incarnation) : null;
        }
    }

    /// <summary>
    /// Ends the process that uses the disk: locks and open files end, the operating system keeps what was written.
    /// </summary>
    public void SimulateProcessKill()
    {
        lock (_gate)
        {
            _incarnation++;
            _lockedFiles.Clear();
            ClearFaults();
        }
    }

    /// <summary>
    /// Ends the machine: as <see cref="SimulateProcessKill"/>, and what was not flushed survives as the generator decides.
    /// </summary>
    public void SimulatePowerLoss(SeededRandom random)
    {
        ArgumentNullException.ThrowIfNull(random);
        lock (_gate)
        {
            SimulateProcessKill();
            foreach (var change in _unflushedNameChanges)
            {
                if (random.NextBool(0.5))
                {
                    change.ApplyTo(_durableFiles);
                }
            }

            _unflushedNameChanges.Clear();
            _files = new SortedDictionary<string, MemoryFile>(_durableFiles, StringComparer.Ordinal);
            foreach (var file in _files.Values)
            {
                file.SimulatePowerLoss(random);
            }
        }
    }

    public byte[] ReadAllBytes(string name)
    {
        lock (_gate)
        {
            return GetFile(name).VisibleContent.ToArray();
        }
    }

    private MemoryFile GetFile(string name) =>
        _files.TryGetValue(name, out var file)
            ? file
            : throw new FileNotFoundException($"'{name}' does not exist.", name);

    private void ApplyNameChange(NameChange change)
    {
        change.ApplyTo(_files);
        _unflushedNameChanges.Add(change);
    }

    /// <summary>A file gets a name, its first or another, or loses it.</summary>
    private readonly record struct NameChange(string? NewName, MemoryFile File)
    {
        /// <summary>A file has one name at most, also when an earlier change to it was undone by a crash.</summary>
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
            lock (disk._gate)
            {
                if (incarnation == disk._incarnation)
                {
                    disk._lockedFiles.Remove(name);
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
                lock (disk._gate)
                {
                    ThrowIfProcessEnded();
                    return file.VisibleContent.Length;
                }
            }
        }

        public int Read(long offset, Span<byte> buffer)
        {
            lock (disk._gate)
            {
                ThrowIfProcessEnded();
                return file.VisibleContent.Read(offset, buffer);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            lock (disk._gate)
            {
                ThrowIfProcessEnded();
                disk.Write(file, name, offset, bytes);
            }
        }

        public void Flush()
        {
            lock (disk._gate)
            {
                ThrowIfProcessEnded();
                disk.Flush(file, name);
            }
        }

        public void SetLength(long length)
        {
            lock (disk._gate)
            {
                ThrowIfProcessEnded();
                disk.CountOperationOrFail();
                file.SetLength(length);
            }
        }

        public void DropPageCache(long offset, long length) { }

        public void Dispose() { }

        private void ThrowIfProcessEnded()
        {
            if (incarnation != disk._incarnation)
            {
                throw new IOException($"The process that had '{name}' open has ended.");
            }
        }
    }
}
