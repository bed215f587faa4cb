namespace Ordo.Storage;

/// <summary>Stores a member's snapshots. The caller must hold the directory's <see cref="StorageLock"/>.</summary>
/// <remarks>
/// A snapshot is written to a temporary file, flushed and renamed before its predecessor is deleted. Several writers
/// may be open, but only one thread may write at a time. Readers may run concurrently.
/// </remarks>
public sealed class SnapshotStore
{
    private readonly IDisk _disk;
    private readonly StorageIdentity _identity;
    private readonly int _retainCount;
    private volatile SnapshotInfo? _latest;

    private SnapshotStore(IDisk disk, StorageIdentity identity, int retainCount)
    {
        _disk = disk;
        _identity = identity;
        _retainCount = retainCount;
        if (disk.ListFiles().LastOrDefault(SnapshotInfo.IsSnapshotFileName) is { } latest)
        {
            _latest = ReadHeader(latest);
        }
    }

    /// <summary>The newest snapshot; null when there is none yet.</summary>
    public SnapshotInfo? Latest => _latest;

    /// <summary>Opens the snapshots of a directory, and deletes the temporary files of interrupted writes.</summary>
    /// <param name="retainCount">
    /// The number of snapshots to keep. Recovery uses only the latest one.
    /// </param>
    /// <exception cref="CorruptSnapshotException">
    /// The latest snapshot is damaged. An older one cannot be used, because the log after it has been compacted.
    /// </exception>
    public static SnapshotStore Open(IDisk disk, StorageIdentity identity, int retainCount = 1)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentOutOfRangeException.ThrowIfLessThan(retainCount, 1);
        var store = new SnapshotStore(disk, identity, retainCount);
        foreach (var unfinished in disk.ListFiles().Where(IsTemporarySnapshotFile))
        {
            disk.DeleteFile(unfinished);
        }

        store.DeleteOldSnapshots();
        return store;
    }

    /// <summary>Opens the newest snapshot without changing the directory. Returns null if there is none.</summary>
    /// <exception cref="CorruptSnapshotException">The snapshot is damaged.</exception>
    public static SnapshotReader? TryReadLatest(IDisk disk, StorageIdentity identity) =>
        new SnapshotStore(disk, identity, retainCount: 1).TryOpenLatest();

    /// <summary>Starts a snapshot that the caller writes incrementally.</summary>
    public SnapshotWriter CreateWriter(ulong index, ulong term)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(index, Latest?.LastIncludedIndex ?? 0);
        return new SnapshotWriter(this, _disk, _identity, index, term);
    }

    /// <summary>Creates a snapshot, calls <paramref name="writeState"/> to fill it, and commits it.</summary>
    public SnapshotInfo Save(ulong index, ulong term, Action<SnapshotWriter> writeState)
    {
        ArgumentNullException.ThrowIfNull(writeState);
        using var writer = CreateWriter(index, term);
        writeState(writer);
        return writer.Commit();
    }

    /// <summary>Opens the newest snapshot. Returns null if there is no snapshot yet.</summary>
    public SnapshotReader? TryOpenLatest()
    {
        while (Latest is { } info)
        {
            try
            {
                return OpenReader(info);
            }
            catch (FileNotFoundException) when (Latest != info)
            {
                // A newer snapshot replaced the file before it was opened. Retry with that snapshot.
            }
        }

        return null;
    }

    /// <summary>
    /// Verifies the latest snapshot, one chunk per iteration. It may run concurrently with other methods.
    /// </summary>
    /// <exception cref="CorruptSnapshotException">The snapshot is damaged or unreadable.</exception>
    public IEnumerable<int> Scrub(byte[] buffer)
    {
        using var reader = TryOpenLatest();
        if (reader is null)
        {
            yield break;
        }

        ReadHeader(reader.Info.FileName);
        // Stop if the snapshot is replaced, because a deleted file occupies disk space while it is open.
        for (var offset = 0L; offset < reader.Info.StateSizeBytes && Latest == reader.Info; offset += buffer.Length)
        {
            yield return ReadOrThrowCorrupt(reader, offset, buffer);
        }

        reader.DropPageCache();
    }

    /// <summary>Publishes a durable snapshot as the latest one, and deletes old snapshots.</summary>
    internal void OnSnapshotCommitted(SnapshotInfo info)
    {
        _latest = info;
        DeleteOldSnapshots();
    }

    private static bool IsTemporarySnapshotFile(string name) =>
        TemporaryFileName.IsTemporary(name) && SnapshotInfo.IsSnapshotFileName(name[..name.LastIndexOf('.')]);

    private static int ReadOrThrowCorrupt(SnapshotReader reader, long offset, byte[] buffer)
    {
        try
        {
            return reader.Read(offset, buffer);
        }
        catch (IOException failure)
        {
            throw new CorruptSnapshotException(reader.Info.FileName, offset, $"it cannot be read ({failure.Message})");
        }
    }

    private SnapshotReader OpenReader(SnapshotInfo info)
    {
        var file = _disk.OpenFile(info.FileName, FileAccess.Read);
        var expected = new SnapshotHeader(_identity, info).ExpectedFileLength;
        if (file.Length == expected)
        {
            return new SnapshotReader(file, _identity, info);
        }

        var exception = new CorruptSnapshotException(
            info.FileName,
            Math.Min(file.Length, expected),
            $"the file has {file.Length} bytes instead of {expected}"
        );
        file.Dispose();
        throw exception;
    }

    private void DeleteOldSnapshots()
    {
        foreach (var old in _disk.ListFiles().Where(SnapshotInfo.IsSnapshotFileName).SkipLast(_retainCount))
        {
            _disk.DeleteFile(old);
        }
    }

    private SnapshotInfo ReadHeader(string name)
    {
        var bytes = new byte[SnapshotHeader.Size];
        using var file = _disk.OpenFile(name, FileAccess.Read);
        bytes = bytes[..file.Read(0, bytes)];
        if (!SnapshotHeader.TryRead(bytes, name, out var header))
        {
            throw new CorruptSnapshotException(name, 0, "the snapshot header is invalid");
        }

        if (header.Identity != _identity)
        {
            throw new IdentityMismatchException(name, header.Identity, _identity);
        }

        return header.Info;
    }
}
