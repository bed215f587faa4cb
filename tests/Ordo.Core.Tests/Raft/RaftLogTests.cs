using System.Text;

namespace Ordo.Raft.Tests;

/// <summary>
/// Tests the in-memory log. It must track the last flushed entry correctly, even if Raft truncates or compacts the log
/// during a flush.
/// </summary>
public sealed class RaftLogTests
{
    [Fact]
    public void Recovered_entries_count_as_flushed()
    {
        var log = new RaftLog(new LogIndex(3), new Term(1), [CreateEntry(4, 1), CreateEntry(5, 2)]);

        Assert.Equal(new LogIndex(5), log.LastIndex);
        Assert.Equal(new LogIndex(5), log.FlushedIndex);
        Assert.Equal(new Term(2), log.LastTerm);
        Assert.False(log.HasUnwrittenEntries);
    }

    [Fact]
    public void Flush_covers_only_entries_written_before_it_started()
    {
        var log = CreateLogWithEntryTerms(1, 1);
        log.Append(CreateEntry(3, 1));
        Assert.Equal([3L], TakeUnwrittenIndexes(log));
        log.Append(CreateEntry(4, 1));

        log.MarkTakenEntriesFlushed();

        Assert.Equal(new LogIndex(3), log.FlushedIndex);
        Assert.True(log.HasUnwrittenEntries);
        Assert.Equal(new LogIndex(3), log.LastIndexTakenForWrite);
        Assert.Equal([4L], TakeUnwrittenIndexes(log));
    }

    [Fact]
    public void Entry_replaced_during_a_flush_is_not_marked_flushed()
    {
        var log = CreateLogWithEntryTerms(1);
        log.Append(CreateEntry(2, 1));
        log.Append(CreateEntry(3, 1));
        TakeUnwrittenIndexes(log);

        log.TruncateAfter(new LogIndex(2));
        log.Append(CreateEntry(3, 2));
        log.MarkTakenEntriesFlushed();

        Assert.Equal(new LogIndex(2), log.FlushedIndex);
        Assert.Equal([3L], TakeUnwrittenIndexes(log));
        log.MarkTakenEntriesFlushed();
        Assert.Equal(new LogIndex(3), log.FlushedIndex);
    }

    [Fact]
    public void Truncation_lowers_the_flushed_index()
    {
        var log = CreateLogWithEntryTerms(1, 1, 1);

        log.TruncateAfter(new LogIndex(1));
        log.Append(CreateEntry(2, 2));

        Assert.Equal(new LogIndex(1), log.FlushedIndex);
        Assert.Equal(new LogIndex(1), log.LastIndexTakenForWrite);
        Assert.Equal([2L], TakeUnwrittenIndexes(log));
    }

    [Fact]
    public void Pending_flush_has_no_effect_after_a_reset_to_a_snapshot()
    {
        var log = CreateLogWithEntryTerms(1);
        log.Append(CreateEntry(2, 1));
        log.Append(CreateEntry(3, 1));
        TakeUnwrittenIndexes(log);

        log.ResetToSnapshot(new LogIndex(2), new Term(2));
        log.MarkTakenEntriesFlushed();

        Assert.Equal(new LogIndex(2), log.FlushedIndex);
        Assert.Equal(new LogIndex(2), log.LastIndex);
        Assert.False(log.HasUnwrittenEntries);
    }

    [Fact]
    public void Compacted_entries_count_as_flushed_and_later_ones_stay_unwritten()
    {
        var log = CreateLogWithEntryTerms(1);
        log.Append(CreateEntry(2, 1));
        log.Append(CreateEntry(3, 1));

        log.CompactTo(new LogIndex(2));

        Assert.Equal(new LogIndex(2), log.FlushedIndex);
        Assert.Equal(new LogIndex(2), log.LastIndexTakenForWrite);
        Assert.Equal([3L], TakeUnwrittenIndexes(log));
        Assert.Equal(new Term(1), log.TermAt(new LogIndex(2)));
        Assert.Null(log.TermAt(new LogIndex(1)));
    }

    [Fact]
    public void Slice_respects_the_byte_limit_but_returns_at_least_one_entry()
    {
        var log = CreateLogWithEntryTerms(1, 1, 1);
        var entryBytes = CreateEntry(1, 1).EstimatedBytes;

        Assert.Equal(2, log.Slice(new LogIndex(1), (2 * entryBytes) + 1).Length);
        Assert.Equal(1, log.Slice(new LogIndex(2), 1).Length);
        Assert.Equal(0, log.Slice(new LogIndex(4), 1000).Length);
    }

    [Fact]
    public void Slice_is_unaffected_by_a_later_truncation()
    {
        var log = CreateLogWithEntryTerms(1, 1);
        var before = log.Slice(new LogIndex(2), 1000);

        log.TruncateAfter(new LogIndex(1));
        log.Append(CreateEntry(2, 2));

        Assert.Equal(new Term(1), before.Span[0].Term);
        Assert.Equal(new Term(2), log.Slice(new LogIndex(2), 1000).Span[0].Term);
    }

    [Fact]
    public void Conflict_hint_skips_entries_of_later_terms()
    {
        var log = CreateLogWithEntryTerms(1, 1, 2, 2, 4);

        Assert.Equal(new LogIndex(4), log.FindLastIndexWithTermAtMost(new LogIndex(5), new Term(3)));
        Assert.Equal(new LogIndex(2), log.FindLastIndexWithTermAtMost(new LogIndex(4), new Term(1)));
        Assert.Equal(new LogIndex(5), log.FindLastIndexWithTermAtMost(new LogIndex(9), new Term(4)));
        Assert.Equal(new LogIndex(0), log.FindLastIndexWithTermAtMost(new LogIndex(5), new Term(0)));
    }

    [Theory]
    [InlineData(3, 1, false)]
    [InlineData(1, 3, true)]
    [InlineData(2, 2, true)]
    [InlineData(1, 2, false)]
    [InlineData(9, 1, false)]
    public void Up_to_date_check_compares_the_last_term_and_then_the_length(
        long lastIndex,
        long lastTerm,
        bool upToDate
    )
    {
        var log = CreateLogWithEntryTerms(1, 2);

        Assert.Equal(upToDate, log.IsCandidateUpToDate(new LogIndex(lastIndex), new Term(lastTerm)));
    }

    [Fact]
    public void Appending_with_a_gap_or_compacting_past_the_end_throws()
    {
        var log = CreateLogWithEntryTerms(1);

        Assert.Throws<RaftInvariantException>(() => log.Append(CreateEntry(3, 1)));
        Assert.Throws<RaftInvariantException>(() => log.CompactTo(new LogIndex(2)));
    }

    private static RaftLog CreateLogWithEntryTerms(params long[] terms) =>
        new(default, default, terms.Select((term, index) => CreateEntry(index + 1, term)).ToArray());

    private static RaftEntry CreateEntry(long index, long term) =>
        new(new LogIndex(index), new Term(term), EntryKind.Command, Encoding.UTF8.GetBytes($"{term}@{index}"));

    private static long[] TakeUnwrittenIndexes(RaftLog log) =>
        [.. log.TakeUnwrittenEntries(10_000).ToArray().Select(e => e.Index.Value)];
}
