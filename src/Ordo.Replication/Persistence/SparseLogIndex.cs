using Ordo.Raft;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Adjacent records of one segment, which hold the entries after one index and up to another.</summary>
internal readonly record struct LogExtent(LogIndex PrevIndex, LogIndex LastIndex, WalPosition First, int EndOffset);

/// <summary>Finds entries in the write-ahead log. This class is thread-safe.</summary>
/// <remarks>
/// The log files are only appended to. When a new leader overwrites entries, the member appends a record that replaces
/// all entries after its <c>PrevLogIndex</c>. The files can therefore hold several versions of an entry, and this index
/// refers only to the newest one.
/// </remarks>
internal sealed class SparseLogIndex
{
    /// <summary>
    /// The size up to which adjacent records are merged into one extent. A read loads a whole extent, so this limits
    /// the size of a read. A single larger record is an extent of its own.
    /// </summary>
    private const int MaxExtentBytes = 512 * 1024;

    private readonly Lock _lock = new();
    private readonly List<LogExtent> _extents = [];

    public void Add(PersistBatch batch, WalPosition position)
    {
        var previous = batch.PrevLogIndex;
        var added = new LogExtent(previous, previous + batch.Entries.Length, position, position.EndOffset);
        lock (_lock)
        {
            if (_extents is [.., var last] && CanMerge(last, added))
            {
                _extents[^1] = last with { LastIndex = added.LastIndex, EndOffset = added.EndOffset };
                return;
            }

            while (_extents.Count > 0 && _extents[^1].PrevIndex >= previous)
            {
                _extents.RemoveAt(_extents.Count - 1);
            }

            if (_extents.Count > 0 && _extents[^1].LastIndex > previous)
            {
                _extents[^1] = _extents[^1] with { LastIndex = previous };
            }

            _extents.Add(added);
        }
    }

    /// <summary>Returns the extent with an entry, or null if the log does not have the entry.</summary>
    public LogExtent? Find(LogIndex index)
    {
        lock (_lock)
        {
            var found = _extents.FindIndex(extent => extent.PrevIndex < index && index <= extent.LastIndex);
            return found < 0 ? null : _extents[found];
        }
    }

    public void RemoveSegmentsBefore(ulong segmentNumber)
    {
        lock (_lock)
        {
            _extents.RemoveAll(extent => extent.First.SegmentNumber < segmentNumber);
        }
    }

    private static bool CanMerge(in LogExtent first, in LogExtent second) =>
        first.LastIndex == second.PrevIndex
        && first.First.SegmentNumber == second.First.SegmentNumber
        && second.EndOffset - first.First.Offset <= MaxExtentBytes;
}
