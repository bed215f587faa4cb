using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>An open RocksDB with one column family per table. No call may overlap or follow its disposal.</summary>
internal sealed class RocksDbDatabase : IDisposable
{
    /// <summary>More than the overlap markers of a table that compacts normally.</summary>
    private const int MaxIgnoredDeletions = 1000;

    private const int MaxBatchBytes = 128 * 1024;

    private static readonly string[] FamilyNames = ["default", "permanent-keys", "expiring-keys", "messages"];

    private readonly RocksDbOptions _shared = RocksDbOptions.Load();
    private readonly RocksDbDisk _disk;
    private readonly RocksDbDirectory _directory;
    private readonly nint[] _filters = new nint[FamilyNames.Length];
    private readonly nint[] _options = new nint[FamilyNames.Length];
    private readonly nint[] _families = new nint[FamilyNames.Length];
    private nint _handle;
    private long _ingestCount;
    private Thread? _compaction;

    /// <summary>Opens a linked copy of saved files. It is read-only if the disk is full.</summary>
    public RocksDbDatabase(
        RocksDbDisk disk,
        SnapshotStore snapshots,
        IReadOnlyList<SnapshotFile> files,
        Func<HistoryRetention> getRetention
    )
    {
        _disk = disk;
        _directory = new RocksDbDirectory(disk);
        try
        {
            foreach (var table in Enum.GetValues<HistoryTable>())
            {
                _filters[(int)table] = RocksDbItems.CreateFilter(
                    (scope, stamp) => getRetention().IsRetained(table, scope, stamp)
                );
                _options[(int)table] = _shared.CreateForTable(table, _filters[(int)table]);
            }

            _directory.Import(snapshots, files);
            Open(files);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public bool IsReadOnly { get; private set; }

    public bool IsCompacting => _compaction is { IsAlive: true };

    /// <summary>Whether a compaction has failed.</summary>
    /// <remarks>After a full disk, RocksDB refuses each compaction whose input is larger than the free space.</remarks>
    public bool HasFailedCompaction => GetProperty(HistoryTable.Records, "rocksdb.background-errors") != "0";

    /// <summary>Whether a compaction has replaced a table that was saved last.</summary>
    public bool HasReplacedFiles => !ListTables().IsSupersetOf(_directory.SavedTables);

    /// <summary>
    /// A key below all others, which every ingested file deletes. RocksDB would put a file that overlaps no other on
    /// the last level, and would never merge such files. The key fills over 1% of a block of messages. With the
    /// <c>block_size_deviation</c> in <see cref="RocksDbOptions"/>, a large message then starts a new block.
    /// </summary>
    private static byte[] OverlapMarker { get; } = new byte[400];

    public HistoryItem? Find(HistoryTable table, HistoryKey key)
    {
        nint error = 0;
        Span<byte> bytes = stackalloc byte[RocksDbItems.KeyBytes];
        RocksDbItems.WriteKey(bytes, key);
        var value = RocksDbApi.Get(
            _handle,
            _shared.Read,
            _families[(int)table],
            bytes,
            bytes.Length,
            out var length,
            ref error
        );
        RocksDbApi.CheckRead(error);
        try
        {
            return value == 0 ? null : RocksDbItems.Read(key, RocksDbApi.AsSpan(value, length));
        }
        finally
        {
            RocksDbApi.Free(value);
        }
    }

    /// <inheritdoc cref="IHistoryReader.FindPresent"/>
    public unsafe ulong FindPresent(HistoryTable table, ReadOnlySpan<HistoryKey> keys)
    {
        // RocksDB needs the keys in order, and takes several times longer to sort them itself.
        Span<HistoryKey> sorted = stackalloc HistoryKey[keys.Length];
        Span<int> indexes = stackalloc int[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            (sorted[i], indexes[i]) = (keys[i], i);
        }

        sorted.Sort(indexes);
        var bytes = stackalloc byte[keys.Length * RocksDbItems.KeyBytes];
        Span<nint> pointers = stackalloc nint[keys.Length];
        Span<nint> lengths = stackalloc nint[keys.Length];
        Span<nint> values = stackalloc nint[keys.Length];
        Span<nint> errors = stackalloc nint[keys.Length];
        lengths.Fill(RocksDbItems.KeyBytes);
        errors.Clear();
        for (var i = 0; i < keys.Length; i++, bytes += RocksDbItems.KeyBytes)
        {
            RocksDbItems.WriteKey(new Span<byte>(bytes, RocksDbItems.KeyBytes), sorted[i]);
            pointers[i] = (nint)bytes;
        }

        var family = _families[(int)table];
        RocksDbApi.MultiGet(_handle, _shared.Read, family, keys.Length, pointers, lengths, values, errors, isSorted: 1);
        var present = 0UL;
        nint firstError = 0;
        for (var i = 0; i < keys.Length; i++)
        {
            if (values[i] != 0)
            {
                present |= 1UL << indexes[i];
                RocksDbApi.DestroyValue(values[i]);
            }

            if (firstError == 0)
            {
                firstError = errors[i];
            }
            else
            {
                RocksDbApi.Free(errors[i]);
            }
        }

        RocksDbApi.CheckRead(firstError);
        return present;
    }

    /// <summary>Reads the first items of a range that includes both ends. The range may run backward.</summary>
    /// <returns>The items, and the key of the following item if there is one.</returns>
    public (List<HistoryItem> Items, HistoryKey? Next) Read(
        HistoryTable table,
        HistoryKey start,
        HistoryKey to,
        int maxCount
    )
    {
        // The iterator keeps pointers to its bounds, so they are on the stack. The upper bound is exclusive.
        var isDescending = start > to;
        Span<byte> lower = stackalloc byte[RocksDbItems.KeyBytes];
        Span<byte> upper = stackalloc byte[RocksDbItems.KeyBytes + 1];
        RocksDbItems.WriteKey(lower, isDescending ? to : start);
        RocksDbItems.WriteKey(upper, isDescending ? start : to);
        var options = RocksDbApi.CreateReadOptions();
        RocksDbApi.SetLowerBound(options, lower, lower.Length);
        RocksDbApi.SetUpperBound(options, upper, upper.Length);
        var iterator = RocksDbApi.CreateIterator(_handle, options, _families[(int)table]);
        try
        {
            Action<nint> seek = isDescending ? RocksDbApi.SeekToLast : RocksDbApi.SeekToFirst;
            Action<nint> move = isDescending ? RocksDbApi.MoveToPrevious : RocksDbApi.MoveToNext;
            List<HistoryItem> items = [];
            long bytes = 0;
            for (seek(iterator); RocksDbApi.IsValid(iterator) != 0; move(iterator))
            {
                var key = RocksDbItems.ReadKey(RocksDbApi.AsSpan(RocksDbApi.GetKey(iterator, out var length), length));
                if (items.Count == maxCount || bytes >= MaxBatchBytes)
                {
                    return (items, key);
                }

                items.Add(RocksDbItems.Read(key, RocksDbApi.AsSpan(RocksDbApi.GetValue(iterator, out length), length)));
                bytes += length;
            }

            nint error = 0;
            RocksDbApi.GetIteratorError(iterator, ref error);
            RocksDbApi.CheckRead(error);
            return (items, null);
        }
        finally
        {
            RocksDbApi.DestroyIterator(iterator);
            RocksDbApi.DestroyReadOptions(options);
        }
    }

    /// <summary>Adds items, which must be sorted by key, as one file.</summary>
    public void Ingest(HistoryTable table, IEnumerable<HistoryItem> sortedItems)
    {
        using var items = sortedItems.GetEnumerator();
        if (!items.MoveNext())
        {
            return;
        }

        // Ingesting links the file. If its deletion were delayed, reusing the name would overwrite a table.
        var path = Path.Combine(_directory.FullPath, $"tail-{++_ingestCount}");
        nint error = 0;
        var writer = RocksDbApi.CreateWriter(_shared.File, _options[(int)table]);
        try
        {
            RocksDbApi.OpenWriter(writer, path, ref error);
            Check(RocksDbStep.CreateTable, error);
            RocksDbApi.WriteDeletion(writer, OverlapMarker, OverlapMarker.Length, ref error);
            Check(RocksDbStep.WriteMarker, error);
            var key = new byte[RocksDbItems.KeyBytes];
            var value = new ByteWriter();
            do
            {
                value.Clear();
                RocksDbItems.WriteKey(key, items.Current.Key);
                RocksDbItems.WriteValue(value, items.Current);
                RocksDbApi.WriteItem(writer, key, key.Length, value.WrittenSpan, value.Length, ref error);
                Check(RocksDbStep.WriteItem, error);
            } while (items.MoveNext());

            RocksDbApi.FinishWriter(writer, ref error);
            Check(RocksDbStep.FinishTable, error);
            RocksDbApi.IngestFiles(_handle, _families[(int)table], [path], 1, _shared.Ingest, ref error);
            Check(RocksDbStep.IngestTable, error);
        }
        finally
        {
            RocksDbApi.DestroyWriter(writer);
            RocksDbDirectory.DeleteIfPossible(() => File.Delete(path));
        }
    }

    /// <summary>Deletes the files that lie within a range, except those that await or undergo a compaction.</summary>
    public void DeleteFiles(HistoryTable table, HistoryKey first, HistoryKey last)
    {
        nint error = 0;
        Span<byte> lower = stackalloc byte[RocksDbItems.KeyBytes];
        Span<byte> upper = stackalloc byte[RocksDbItems.KeyBytes];
        RocksDbItems.WriteKey(lower, first);
        RocksDbItems.WriteKey(upper, last);
        RocksDbApi.DeleteFilesInRange(
            _handle,
            _families[(int)table],
            lower,
            lower.Length,
            upper,
            upper.Length,
            ref error
        );
        Check(RocksDbStep.DeleteFiles, error);
    }

    /// <summary>Puts a consistent set of the database's files in the snapshot directory.</summary>
    public List<SnapshotFile> Checkpoint(SnapshotStore snapshots, CancellationToken stop)
    {
        nint error = 0;
        RocksDbApi.DisableFileDeletions(_handle, ref error);
        Check(RocksDbStep.DisableFileDeletions, error);
        try
        {
            var files = _directory.Export(snapshots, ListFiles(), stop);

            // Listing the column families verifies RocksDB's manifest, which has just been copied.
            var families = RocksDbApi.ListFamilies(_options[0], _directory.FullPath, out var count, ref error);
            RocksDbApi.DestroyFamilyList(families, count);
            Check(RocksDbStep.VerifyManifest, error);
            return files;
        }
        finally
        {
            error = 0;
            RocksDbApi.EnableFileDeletions(_handle, ref error);
            Check(RocksDbStep.EnableFileDeletions, error);
        }
    }

    /// <summary>Measures the entries in a table's files, including deleted items. It does not read the disk.</summary>
    public (long Count, long Bytes) Measure(HistoryTable table)
    {
        var properties = GetProperty(table, "rocksdb.aggregated-table-properties").Split("; ");
        var count = GetCount("# entries=") - Math.Min(GetCount("# deletions="), MaxIgnoredDeletions);
        return (count, GetCount("raw value size=") + (count * RocksDbItems.KeyBytes));

        long GetCount(string prefix) =>
            properties
                .Where(property => property.StartsWith(prefix, StringComparison.Ordinal))
                .Sum(property => long.Parse(property.AsSpan(prefix.Length)));
    }

    /// <summary>Rewrites tables without their deleted items, on another thread. A failure loses no item.</summary>
    /// <param name="messageRanges">If not null, only message files with items in these ranges are rewritten.</param>
    public void StartCompaction(
        List<HistoryTable> tables,
        IEnumerable<(HistoryKey First, HistoryKey Last)>? messageRanges
    )
    {
        _compaction = new Thread(() => tables.ForEach(Compact)) { IsBackground = true, Name = "ordo-compaction" };
        _compaction.Start();

        void Compact(HistoryTable table)
        {
            if (table != HistoryTable.Messages || messageRanges is null)
            {
                RocksDbApi.CompactRange(_handle, _families[(int)table], start: default, 0, end: default, 0);
                return;
            }

            // A rewritten file loses the deleted messages of all topics, so many later ranges are already empty.
            var lower = new byte[RocksDbItems.KeyBytes];
            var upper = new byte[RocksDbItems.KeyBytes];
            foreach (var (first, last) in messageRanges.Where(range => MayHaveMessages(range.First, range.Last)))
            {
                RocksDbItems.WriteKey(lower, first);
                RocksDbItems.WriteKey(upper, last);
                RocksDbApi.CompactRange(_handle, _families[(int)table], lower, lower.Length, upper, upper.Length);
            }
        }
    }

    public void Dispose()
    {
        if (_compaction is not null)
        {
            RocksDbApi.CancelManualCompaction(_handle);
            _compaction.Join();
        }

        if (_handle != 0)
        {
            Array.ForEach(_families, RocksDbApi.DestroyFamily);
            RocksDbApi.Close(_handle);
        }

        Array.ForEach(_options, RocksDbApi.DestroyOptions);
        Array.ForEach(_filters, RocksDbApi.DestroyFilter);
        _directory.Dispose();
    }

    private bool MayHaveMessages(HistoryKey first, HistoryKey last)
    {
        try
        {
            return Read(HistoryTable.Messages, first, last, maxCount: 0).Next is not null;
        }
        catch (HistoryReadException)
        {
            return true; // The compaction then fails too, and the scrub reports the damage.
        }
    }

    private void Open(IReadOnlyList<SnapshotFile> files)
    {
        nint error = 0;
        var path = _directory.FullPath;
        try
        {
            _disk.OnStep(RocksDbStep.Open); // A failed call returns no handle, so this step precedes the call.
            _handle = RocksDbApi.Open(
                _options[0],
                path,
                FamilyNames.Length,
                FamilyNames,
                _options,
                _families,
                ref error
            );
            RocksDbApi.Check(error);
        }
        catch (DiskFullException) when (files.Count > 0)
        {
            error = 0;
            IsReadOnly = true;
            _handle = RocksDbApi.OpenReadOnly(
                _options[0],
                path,
                FamilyNames.Length,
                FamilyNames,
                _options,
                _families,
                failIfLogExists: 0,
                ref error
            );
            Check(RocksDbStep.OpenReadOnly, error);
        }

        // RocksDB ignores a torn end of its manifest. The items in the files that it lists there would seem absent.
        if (!ListTables().SetEquals(_directory.SavedTables))
        {
            throw new HistoryReadException("The history store does not have the files that its snapshot lists.");
        }

        if (!IsReadOnly)
        {
            Array.ForEach(_families, EnableCompaction);
        }
    }

    private void EnableCompaction(nint family)
    {
        try
        {
            nint error = 0;
            RocksDbApi.ChangeOptions(_handle, family, 1, ["disable_auto_compactions"], ["false"], ref error);
            Check(RocksDbStep.EnableCompaction, error);
        }
        catch (DiskFullException)
        {
            IsReadOnly = true;
        }
    }

    private void Check(RocksDbStep step, nint error)
    {
        RocksDbApi.Check(error);
        _disk.OnStep(step);
    }

    private string GetProperty(HistoryTable table, string name) =>
        RocksDbApi.TakeString(RocksDbApi.GetProperty(_handle, _families[(int)table], name));

    /// <summary>Returns the names of the current tables. Unlike <see cref="ListFiles"/>, it cannot fail.</summary>
    private HashSet<string> ListTables()
    {
        var list = RocksDbApi.CreateTableList(_handle);
        var names = Enumerable
            .Range(0, RocksDbApi.GetTableCount(list))
            .Select(index => Path.GetFileName(Marshal.PtrToStringUTF8(RocksDbApi.GetTablePath(list, index))!))
            .ToHashSet();
        RocksDbApi.DestroyTableList(list);
        return names;
    }

    private List<RocksDbFile> ListFiles()
    {
        nint error = 0;
        var list = RocksDbApi.CreateFileList(_handle, _shared.FileList, ref error);
        Check(RocksDbStep.ListFiles, error);
        List<RocksDbFile> files = [];
        for (nint index = 0; index < RocksDbApi.GetFileCount(list); index++)
        {
            var name = Marshal.PtrToStringUTF8(RocksDbApi.GetFileName(list, index))!;
            var checksum = RocksDbApi.AsSpan(RocksDbApi.GetFileChecksum(list, index), sizeof(uint));
            var crc = RocksDbDirectory.IsTable(name) ? BinaryPrimitives.ReadUInt32BigEndian(checksum) : 0;
            files.Add(new RocksDbFile(name, RocksDbApi.GetFileSize(list, index), crc));
        }

        RocksDbApi.DestroyFileList(list);
        return files;
    }
}
