namespace Ordo.Storage;

/// <summary>
/// The snapshots of one member's state. Whoever opens them holds the <see cref="StorageLock"/> of the directory.
/// </summary>
/// <remarks>Each is written under a temporary name, flushed, renamed, and only then the one before it goes. One thread
/// writes at a time, maybe several that are not finished; readers may run beside it.</remarks>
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
    }

    /// <summary>The newest snapshot; null when there is none yet.</summary>
    public SnapshotInfo? Latest => _latest;

    /// <summary>Opens the snapshots of a directory and removes what an interrupted write left.</summary>
    /// <param name="retainCount">
    /// How many stay, the newest included; 1 is enough for recovery, more only serve a look back.
    /// </param>
    /// <exception cref="CorruptSnapshotException">
    /// The newest is damaged. An older one would not do: the log behind it is cut.
    /// </exception>
    public static SnapshotStore Open(IDisk disk, StorageIdentity identity, int retainCount = 1)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentOutOfRangeException.ThrowIfLessThan(retainCount, 1);
        var store = new SnapshotStore(disk, identity, retainCount);
        var latest = disk.ListFiles().LastOrDefault(SnapshotInfo.IsSnapshotFileName);
        if (latest is not null)
        {
            store._latest = store.ReadAndVerifyHeader(latest);
        }

        foreach (var unfinished in disk.ListFiles().Where(IsTemporarySnapshotFile))
        {
            disk.DeleteFile(unfinished);
        }

        store.DeleteOldSnapshots();
        return store;
    }

    /// <summary>Starts a snapshot; the writer takes the state piece by piece.</summary>
    public SnapshotWriter CreateWriter(ulong index, ulong term)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(index, Latest?.LastIncludedIndex ?? 0);
        return new SnapshotWriter(this, _disk, _identity, index, term);
    }

    /// <summary>Writes a whole snapshot: the callback writes the state, in pieces of any size.</summary>
    public SnapshotInfo Save(ulong index, ulong term, Action<SnapshotWriter> writeState)
    {
        ArgumentNullException.ThrowIfNull(writeState);
        using var writer = CreateWriter(index, term);
        writeState(writer);
        return writer.Commit();
    }

    /// <summary>Opens the newest snapshot; null when there is none yet.</summary>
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
                // A newer one took its place between the two lines: open that one.
            }
        }

        return null;
    }

    /// <summary>Reads the newest snapshot again, a piece with each step. It may run beside everything else.</summary>
    /// <exception cref="CorruptSnapshotException">It is not as it was written, or cannot be read.</exception>
    public IEnumerable<int> Scrub(byte[] buffer)
    {
        using var reader = TryOpenLatest();
        if (reader is null)
        {
            yield break;
        }

        ReadAndVerifyHeader(reader.Info.FileName);
        for (var offset = 0L; offset < reader.Info.StateSizeBytes && Latest == reader.Info; offset += buffer.Length) // One that is replaced keeps its room while it is open.
        {
            yield return ReadOrThrowCorrupt(reader, offset, buffer);
        }

        reader.DropPageCache();
    }

    /// <summary>The writer's snapshot is durable under its name.</summary>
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

    private SnapshotInfo ReadAndVerifyHeader(string name)
    {
        var bytes = new byte[SnapshotHeader.Size];
        using var file = _disk.OpenFile(name, FileAccess.Read);
        bytes = bytes[..file.Read(0, bytes)];
        if (!SnapshotHeader.TryRead(bytes, name, out var header))
        {
            throw new CorruptSnapshotException(name, 0, "its header is not that of this snapshot");
        }

        if (header.Identity != _identity)
        {
            throw new IdentityMismatchException(name, header.Identity, _identity);
        }

        return header.Info;
    }
}
