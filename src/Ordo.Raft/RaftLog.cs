using System;
using System.Collections.Generic;

namespace Ordo.Raft;

/// <summary>The in-memory part of the log, which holds all entries after <see cref="LastCompactedIndex"/>.</summary>
/// <remarks>It also tracks the flushed index, which stays correct if entries are replaced during a flush.</remarks>
public sealed class RaftLog
{
    private readonly List<RaftEntry> _entries = [];
    private RaftEntry[] _cachedSlice = [];

    /// <summary>Creates a log from recovered entries, which count as flushed.</summary>
    public RaftLog(LogIndex baseIndex, Term baseTerm, ReadOnlySpan<RaftEntry> entries)
    {
        LastCompactedIndex = baseIndex;
        LastCompactedTerm = baseTerm;
        foreach (var entry in entries)
        {
            Append(entry);
        }

        FlushedIndex = LastIndex;
        LastIndexTakenForWrite = LastIndex;
    }

    /// <summary>The index before the first entry in memory.</summary>
    public LogIndex LastCompactedIndex { get; private set; }

    public Term LastCompactedTerm { get; private set; }

    public LogIndex LastIndex => LastCompactedIndex + _entries.Count;

    public Term LastTerm => _entries.Count == 0 ? LastCompactedTerm : _entries[^1].Term;

    /// <summary>The index up to which the current entries are durable.</summary>
    public LogIndex FlushedIndex { get; private set; }

    /// <summary>The last index returned by <see cref="TakeUnwrittenEntries"/>. It may not be flushed yet.</summary>
    public LogIndex LastIndexTakenForWrite { get; private set; }

    /// <summary>The size of all entries that were ever appended, including those that have been removed.</summary>
    public long TotalAppendedBytes { get; private set; }

    public bool HasUnwrittenEntries => LastIndexTakenForWrite < LastIndex;

    public RaftEntry this[LogIndex index] => _entries[checked((int)(index - LastCompactedIndex - 1))];

    /// <summary>Returns the term of an entry, or null if the index is compacted or past the end.</summary>
    public Term? TermAt(LogIndex index)
    {
        if (index < LastCompactedIndex || index > LastIndex)
        {
            return null;
        }

        return index == LastCompactedIndex ? LastCompactedTerm : this[index].Term;
    }

    /// <summary>
    /// Whether the log holds an entry of this term at this index (the consistency check of AppendEntries).
    /// </summary>
    public bool ContainsEntry(LogIndex index, Term term) => TermAt(index) == term;

    /// <summary>Whether a candidate's log is at least as up to date as this one (paper §5.4.1).</summary>
    public bool IsCandidateUpToDate(LogIndex lastIndex, Term lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    public void Append(RaftEntry entry)
    {
        if (entry.Index != LastIndex + 1)
        {
            throw new RaftInvariantException($"Entry {entry.Index} does not follow {LastIndex}.");
        }

        _entries.Add(entry);
        TotalAppendedBytes += entry.EstimatedBytes;
    }

    /// <summary>
    /// Removes all entries after <paramref name="lastIndex"/>. This is safe during a flush. Entries that replace the
    /// removed ones count as durable only after their own flush.
    /// </summary>
    public void TruncateAfter(LogIndex lastIndex)
    {
        _entries.RemoveRange(checked((int)(lastIndex - LastCompactedIndex)), checked((int)(LastIndex - lastIndex)));
        _cachedSlice = [];
        FlushedIndex = LogIndex.Min(FlushedIndex, lastIndex);
        LastIndexTakenForWrite = LogIndex.Min(LastIndexTakenForWrite, lastIndex);
    }

    /// <summary>Discards all entries, and continues the log after a durable snapshot.</summary>
    public void ResetToSnapshot(LogIndex index, Term term)
    {
        _entries.Clear();
        _cachedSlice = [];
        LastCompactedIndex = index;
        LastCompactedTerm = term;
        FlushedIndex = index;
        LastIndexTakenForWrite = index;
    }

    /// <summary>
    /// Returns the index up to which the caller can compact the log. The result keeps the newest entries up to
    /// <paramref name="from"/> that fit in <paramref name="retainedBytes"/>.
    /// </summary>
    public LogIndex FindCompactionIndex(LogIndex from, long retainedBytes)
    {
        var index = from;
        for (; index > LastCompactedIndex; index -= 1)
        {
            retainedBytes -= this[index].EstimatedBytes;
            if (retainedBytes < 0)
            {
                break;
            }
        }

        return index;
    }

    /// <summary>Returns the total size of the entries in a range that includes both ends.</summary>
    public long MeasureEntries(LogIndex first, LogIndex last)
    {
        long bytes = 0;
        for (var index = first; index <= last; index += 1)
        {
            bytes += this[index].EstimatedBytes;
        }

        return bytes;
    }

    /// <summary>Drops the entries up to an index. They must be durable, in the log or in a snapshot.</summary>
    public void CompactTo(LogIndex index)
    {
        if (index <= LastCompactedIndex)
        {
            return;
        }

        var term = TermAt(index)
            ?? throw new RaftInvariantException($"Cannot compact to index {index}. The log ends at index {LastIndex}.");
        _entries.RemoveRange(0, checked((int)(index - LastCompactedIndex)));
        _cachedSlice = [];
        LastCompactedIndex = index;
        LastCompactedTerm = term;
        FlushedIndex = LogIndex.Max(FlushedIndex, index);
        LastIndexTakenForWrite = LogIndex.Max(LastIndexTakenForWrite, index);
    }

    /// <summary>
    /// Returns a copy of the entries that start at <paramref name="from"/> and fit in <paramref name="maxBytes"/>. The
    /// first entry is included even if it is larger. The copy is cached, so followers at the same index share it.
    /// </summary>
    public ReadOnlyMemory<RaftEntry> Slice(LogIndex from, int maxBytes)
    {
        if (from > LastIndex)
        {
            return ReadOnlyMemory<RaftEntry>.Empty;
        }

        var start = checked((int)(from - LastCompactedIndex - 1));
        var count = 0;
        for (long bytes = 0; start + count < _entries.Count; count++)
        {
            bytes += _entries[start + count].EstimatedBytes;
            if (bytes > maxBytes && count > 0)
            {
                break;
            }
        }

        if (_cachedSlice.Length != count || _cachedSlice[0].Index != from)
        {
            _cachedSlice = new RaftEntry[count];
            _entries.CopyTo(start, _cachedSlice, 0, count);
        }

        return _cachedSlice;
    }

    /// <summary>
    /// Returns the next entries to write. After flushing them, call <see cref="MarkTakenEntriesFlushed"/>.
    /// </summary>
    public ReadOnlyMemory<RaftEntry> TakeUnwrittenEntries(int maxBytes)
    {
        var entries = Slice(LastIndexTakenForWrite + 1, maxBytes);
        LastIndexTakenForWrite += entries.Length;
        return entries;
    }

    /// <summary>Records that the entries from <see cref="TakeUnwrittenEntries"/> are durable.</summary>
    public void MarkTakenEntriesFlushed() => FlushedIndex = LogIndex.Max(FlushedIndex, LastIndexTakenForWrite);

    /// <summary>
    /// Searches backward from an index for an entry whose term is at most <paramref name="term"/>. The arguments
    /// describe an entry in another member's log. Terms never decrease along a log, so the skipped entries cannot be in
    /// that member's log.
    /// </summary>
    public LogIndex FindLastIndexWithTermAtMost(LogIndex index, Term term)
    {
        var candidate = LogIndex.Min(index, LastIndex);
        while (candidate > LastCompactedIndex && this[candidate].Term > term)
        {
            candidate -= 1;
        }

        return candidate;
    }
}
