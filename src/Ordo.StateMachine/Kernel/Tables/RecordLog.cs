using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>A list of encoded records with consecutive offsets, such as the messages of a topic.</summary>
/// <remarks>
/// The records are packed into append-only blocks, in the encoding that is hashed and written to snapshots. This keeps
/// the overhead per record small, and lets snapshots and readers share the bytes without copying them.
/// </remarks>
/// <param name="getCharge">Returns the charge of an encoded record.</param>
internal sealed class RecordLog(RecordTracker tracker, Func<ReadOnlySpan<byte>, Charge> getCharge, long firstOffset = 1)
{
    // Blocks start small and grow with the log. A record that is larger than the maximum block size gets a block of its
    // own.
    private const int MaxBlockBytes = 128 * 1024;

    /// <summary>
    /// A smaller block grows by copying, because many tiny blocks would have too much overhead. For the same reason, it
    /// keeps no summaries.
    /// </summary>
    private const int SmallBlockBytes = 4096;

    private readonly List<RecordBlock> _blocks = [];

    /// <summary>The offset of the oldest record. It equals <see cref="NextOffset"/> if the log is empty.</summary>
    public long FirstOffset { get; private set; } = firstOffset;

    public int Count { get; private set; }

    /// <summary>The total size of the records, excluding unused space in the blocks.</summary>
    public long SizeBytes { get; private set; }

    public long NextOffset => FirstOffset + Count;

    /// <summary>Returns the record at an offset, which must be in the log.</summary>
    public ReadOnlyMemory<byte> this[long offset]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(offset, FirstOffset);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(offset, NextOffset);
            return _blocks[FindBlockIndex(offset)].GetRecord(offset);
        }
    }

    public void Add(ReadOnlySpan<byte> record) => Add(record, getCharge(record));

    /// <summary>Appends a record whose charge is known, which saves decoding it.</summary>
    public void Add(ReadOnlySpan<byte> record, in Charge charge)
    {
        var hash = tracker.Hash(record);
        tracker.AddHash(hash);
        tracker.AddCharge(charge);
        if (_blocks.Count == 0 || !_blocks[^1].HasCapacity(record.Length))
        {
            Grow(record.Length);
        }

        var block = _blocks[^1];
        block.Add(record);
        Count++;
        SizeBytes += record.Length;
        if (block.CapacityBytes >= SmallBlockBytes)
        {
            var summaries = block.SummariesByOwner ??= [];
            ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(summaries, charge.OwnerUserId, out _);
            var usage = total.Charge.Usage.Plus(charge.Usage);
            total = new(total.HashSum + hash, new Charge(charge.Resource, charge.OwnerUserId, usage));
        }
    }

    /// <summary>Returns the total size of the oldest records without reading them.</summary>
    public long GetSizeOfFirst(int count) =>
        count == 0 ? 0 : GetBytePosition(FirstOffset + count) - GetBytePosition(FirstOffset);

    /// <summary>
    /// Counts the oldest records that meet a condition. This is an exponential search, so the number of tests is
    /// logarithmic in the result.
    /// </summary>
    /// <param name="condition">
    /// Receives the index of a record, which is 0 for the oldest. Once false, it must be false for all later records.
    /// </param>
    public int CountFirstWhile(Func<int, bool> condition)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var index = low + (Math.Min(low, high - low) / 2);
            (low, high) = condition(index) ? (index + 1, high) : (low, index);
        }

        return low;
    }

    /// <summary>
    /// Returns summaries that together cover the oldest records. Only the records of small blocks and of the blocks at
    /// both ends are read. The grouping differs between members, so only the sums may affect the state.
    /// </summary>
    public IEnumerable<RecordSummary> SummarizeFirst(int count)
    {
        var end = FirstOffset + count;
        for (var i = 0; i < _blocks.Count && _blocks[i].FirstRecordOffset < end; i++)
        {
            var block = _blocks[i];
            var from = Math.Max(FirstOffset, block.FirstRecordOffset);
            var to = Math.Min(end, block.NextRecordOffset);
            if (from == block.FirstRecordOffset && to == block.NextRecordOffset && block.SummariesByOwner is not null)
            {
                tracker.Work.CountScan(block.SummariesByOwner.Count);
                foreach (var summary in block.SummariesByOwner.Values)
                {
                    yield return summary;
                }

                continue;
            }

            for (var offset = from; offset < to; offset++)
            {
                yield return Summarize(block.GetRecord(offset).Span);
            }
        }
    }

    /// <summary>Removes the oldest records. The log must have at least that many.</summary>
    public void RemoveFirst(int count = 1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count);
        if (count == 1)
        {
            tracker.Remove(Summarize(this[FirstOffset].Span)); // Expiry is frequent, so it avoids the enumerator.
        }
        else
        {
            foreach (var summary in SummarizeFirst(count))
            {
                tracker.Remove(summary);
            }
        }

        SizeBytes -= GetSizeOfFirst(count);
        _blocks.RemoveRange(0, count == Count ? _blocks.Count : FindBlockIndex(FirstOffset + count));
        FirstOffset += count;
        Count -= count;

        // Replace a mostly empty block with a smaller copy. Quotas count only the remaining records, so they would not
        // account for the unused memory.
        if (_blocks.Count > 0 && _blocks[0].CapacityBytes > 2 * SizeBytes)
        {
            _blocks[0] = _blocks[0].Copy(FirstOffset, spareBytes: 0);
        }
    }

    /// <summary>Captures the current records. The result may be read on another thread.</summary>
    public RecordLogSnapshot CaptureSnapshot() => new([.. _blocks], FirstOffset, NextOffset);

    private RecordSummary Summarize(ReadOnlySpan<byte> record) => new(tracker.Hash(record), getCharge(record));

    /// <summary>Makes space for one more record. The unused space stays within about an eighth of the log.</summary>
    private void Grow(int recordLength)
    {
        var spareBytes = Math.Max(recordLength, (int)Math.Min(SizeBytes / 8, MaxBlockBytes));
        if (_blocks is [.., var last])
        {
            if (last.CapacityBytes + spareBytes < SmallBlockBytes)
            {
                _blocks[^1] = last.Copy(FirstOffset, spareBytes);
                return;
            }

            if (last.UnusedBytes > last.CapacityBytes / 8)
            {
                _blocks[^1] = last.Copy(FirstOffset, spareBytes: 0);
            }

            _blocks[^1].TrimOffsets();
        }

        var startByte = _blocks.Count == 0 ? 0 : GetBytePosition(NextOffset);
        _blocks.Add(new RecordBlock(NextOffset, startByte, spareBytes));
    }

    private long GetBytePosition(long offset) => _blocks[FindBlockIndex(offset)].GetBytePosition(offset);

    private int FindBlockIndex(long offset)
    {
        if (offset < _blocks[0].NextRecordOffset)
        {
            return 0; // Expiry and trimming mostly read the oldest records.
        }

        int low = 0,
            high = _blocks.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _blocks[middle].FirstRecordOffset <= offset ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>An immutable range of the log.</summary>
    internal readonly struct RecordLogSnapshot(RecordBlock[] blocks, long first, long next)
    {
        public void WriteTo(StateSnapshotWriter writer, ulong seed)
        {
            foreach (var block in blocks)
            {
                for (
                    var offset = Math.Max(first, block.FirstRecordOffset);
                    offset < Math.Min(next, block.NextRecordOffset);
                    offset++
                )
                {
                    writer.WriteRecord(block.GetRecord(offset).Span, seed);
                }
            }
        }
    }

    internal sealed class RecordBlock(long first, long startByte, int size)
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(size);
        private int[] _recordEndByteOffsets = new int[4];
        private volatile int _recordCount;

        public long FirstRecordOffset => first;

        public long NextRecordOffset => first + _recordCount;

        public int CapacityBytes => _bytes.Length;

        public int UnusedBytes => _bytes.Length - GetByteLengthOfFirstRecords(_recordCount);

        /// <summary>The summaries of all records in the block, or null if the block keeps none.</summary>
        public Dictionary<ulong, RecordSummary>? SummariesByOwner { get; set; }

        /// <summary>Returns where a record would begin if the records of all blocks were concatenated.</summary>
        public long GetBytePosition(long offset) => startByte + GetByteLengthOfFirstRecords((int)(offset - first));

        public bool HasCapacity(int length) => UnusedBytes >= length;

        /// <summary>Copies the records at and after an offset into a new block with some unused bytes.</summary>
        /// <remarks>This block does not change, because snapshots and readers may still use it.</remarks>
        public RecordBlock Copy(long offset, int spareBytes)
        {
            var from = Math.Max(offset, first);
            var copy = new RecordBlock(
                from,
                GetBytePosition(from),
                GetByteLengthOfFirstRecords(_recordCount)
                    - GetByteLengthOfFirstRecords((int)(from - first))
                    + spareBytes
            )
            {
                SummariesByOwner = from == first && spareBytes == 0 ? SummariesByOwner : null,
            };
            for (var next = from; next < NextRecordOffset; next++)
            {
                copy.Add(GetRecord(next).Span);
            }

            return copy;
        }

        /// <summary>Frees the unused part of the table of offsets, when the block is full.</summary>
        public void TrimOffsets() => Array.Resize(ref _recordEndByteOffsets, _recordCount);

        public ReadOnlyMemory<byte> GetRecord(long offset)
        {
            var index = (int)(offset - first);
            var start = GetByteLengthOfFirstRecords(index);
            return _bytes.AsMemory(start, _recordEndByteOffsets[index] - start);
        }

        public void Add(ReadOnlySpan<byte> record)
        {
            var start = GetByteLengthOfFirstRecords(_recordCount);
            record.CopyTo(_bytes.AsSpan(start));
            if (_recordCount == _recordEndByteOffsets.Length)
            {
                Array.Resize(ref _recordEndByteOffsets, _recordEndByteOffsets.Length * 2);
            }

            _recordEndByteOffsets[_recordCount] = start + record.Length;
            _recordCount++;
        }

        private int GetByteLengthOfFirstRecords(int count) => count == 0 ? 0 : _recordEndByteOffsets[count - 1];
    }
}
