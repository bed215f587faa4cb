using System;
using System.Collections.Generic;

namespace Ordo.Raft;

/// <summary>
/// The end of the log that is kept in memory: everything behind <see cref="LastCompactedIndex"/>, the last entry that was cut off.
/// </summary>
/// <remarks>
/// It also knows how far the log is flushed, also while entries are replaced under a flush that is under way.
/// </remarks>
public sealed class RaftLog
{
    private readonly List<RaftEntry> _entries = [];
    private RaftEntry[] _cachedSlice = [];

    /// <summary>Creates a log from what recovery found: all of it is flushed.</summary>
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

    /// <summary>Up to here the log as it is now is flushed.</summary>
    public LogIndex FlushedIndex { get; private set; }

    /// <summary>
    /// The last entry that was taken to be written; it is flushed when <see cref="MarkTakenEntriesFlushed"/> says so.
    /// </summary>
    public LogIndex LastIndexTakenForWrite { get; private set; }

    public bool HasUnwrittenEntries => LastIndexTakenForWrite < LastIndex;

    public RaftEntry this[LogIndex index] => _entries[checked((int)(index - LastCompactedIndex - 1))];

    /// <summary>The term at an index, or null when it is cut off or beyond the end.</summary>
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
    }

    /// <summary>
    /// Removes all entries behind <paramref name="lastIndex"/>; also from what a flush under way will report.
    /// </summary>
    public void TruncateAfter(LogIndex lastIndex)
    {
        _entries.RemoveRange(checked((int)(lastIndex - LastCompactedIndex)), checked((int)(LastIndex - lastIndex)));
        _cachedSlice = [];
        FlushedIndex = LogIndex.Min(FlushedIndex, lastIndex);
        LastIndexTakenForWrite = LogIndex.Min(LastIndexTakenForWrite, lastIndex);
    }

    /// <summary>Forgets everything: the log goes on behind a snapshot that is durable.</summary>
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
    /// How far back from an index the log goes with so many entries of so many bytes; at most to <see cref="LastCompactedIndex"/>.
    /// </summary>
    public LogIndex FindCompactionIndex(LogIndex from, int maxEntries, long maxBytes)
    {
        var index = from;
        for (; index > LastCompactedIndex && from - index < maxEntries; index -= 1)
        {
            maxBytes -= this[index].EstimatedBytes;
            if (maxBytes < 0)
            {
                break;
            }
        }

        return index;
    }

    /// <summary>Drops the entries up to an index that a durable snapshot covers.</summary>
    public void CompactTo(LogIndex index)
    {
        if (index <= LastCompactedIndex)
        {
            return;
        }

        var term = TermAt(index)
            ?? throw new RaftInvariantException($"Cannot cut the log at {index}: it ends at {LastIndex}.");
        _entries.RemoveRange(0, checked((int)(index - LastCompactedIndex)));
        _cachedSlice = [];
        LastCompactedIndex = index;
        LastCompactedTerm = term;
        FlushedIndex = LogIndex.Max(FlushedIndex, index);
        LastIndexTakenForWrite = LogIndex.Max(LastIndexTakenForWrite, index);
    }

    /// <summary>
    /// The entries from an index on that fit, at least one. Two followers at the same place share the copy.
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

    /// <summary>Takes the entries to be written next; <see cref="MarkTakenEntriesFlushed"/> reports them flushed.</summary>
    public ReadOnlyMemory<RaftEntry> TakeUnwrittenEntries(int maxBytes)
    {
        var entries = Slice(LastIndexTakenForWrite + 1, maxBytes);
        LastIndexTakenForWrite += entries.Length;
        return entries;
    }

    /// <summary>What was taken last is flushed.</summary>
    public void MarkTakenEntriesFlushed() => FlushedIndex = LogIndex.Max(FlushedIndex, LastIndexTakenForWrite);

    /// <summary>
    /// The largest index up to one whose term is at most <paramref name="term"/>: nothing behind it can match.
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
