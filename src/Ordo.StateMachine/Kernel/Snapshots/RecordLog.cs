using System;
using System.Collections.Generic;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>
/// A list of encoded records with consecutive offsets, such as the messages of a topic or the invoice numbers of one
/// year.
/// </summary>
/// <remarks>
/// The records are packed into append-only blocks, in the encoding that is hashed and written to snapshots. This keeps
/// the overhead per record small, and lets snapshots and readers share the bytes without copying them.
/// </remarks>
internal sealed class RecordLog(int minBlockBytes = RecordLog.DefaultMinBlockBytes)
{
    // Blocks start small and grow with the log. A record that is larger than the maximum block size gets a block of its
    // own.
    private const int DefaultMinBlockBytes = 1024;
    private const int MaxBlockBytes = 128 * 1024;

    private readonly List<RecordBlock> _blocks = [];

    /// <summary>The offset of the oldest record. It equals <see cref="NextOffset"/> if the log is empty.</summary>
    public long FirstOffset { get; private set; } = 1;

    public int Count { get; private set; }

    /// <summary>The total size of the records, excluding unused space in the blocks.</summary>
    public long SizeBytes { get; private set; }

    public long NextOffset => FirstOffset + Count;

    /// <summary>Returns the record at an offset, which must be in the log.</summary>
    public ReadOnlyMemory<byte> this[long offset]
    {
        get
        {
            Debug.Assert(offset >= FirstOffset && offset < NextOffset, "The offset is outside the log.");
            return _blocks[FindBlockIndex(offset)].GetRecord(offset);
        }
    }

    /// <summary>Sets the offset that the first record will get. The log must be empty.</summary>
    public void SetFirstOffset(long offset)
    {
        Debug.Assert(Count == 0, "The first offset can be set only while the log is empty.");
        FirstOffset = offset;
    }

    public void Add(ReadOnlySpan<byte> record)
    {
        if (_blocks.Count == 0 || !_blocks[^1].HasCapacity(record.Length))
        {
            if (_blocks.Count > 0 && _blocks[^1].UnusedBytes > _blocks[^1].CapacityBytes / 8)
            {
                _blocks[^1] = _blocks[^1].CloneFromOffset(FirstOffset);
            }

            // Make the new block about as large as all existing records together. The allocated memory then stays
            // within about twice the size of the records.
            var size = (int)Math.Clamp(SizeBytes, minBlockBytes, MaxBlockBytes);
            _blocks.Add(new RecordBlock(NextOffset, Math.Max(size, record.Length)));
        }

        _blocks[^1].Add(record);
        Count++;
        SizeBytes += record.Length;
    }

    /// <summary>Removes the oldest record. The log must not be empty.</summary>
    public void RemoveFirst()
    {
        SizeBytes -= this[FirstOffset].Length;
        FirstOffset++;
        Count--;
        if (FirstOffset == _blocks[0].NextRecordOffset)
        {
            _blocks.RemoveAt(0);
        }

        // Replace a mostly empty block with a smaller copy. Quotas count only the remaining records, so they would not
        // account for the unused memory.
        if (_blocks.Count > 0 && _blocks[0].CapacityBytes > 2 * Math.Max(SizeBytes, minBlockBytes))
        {
            _blocks[0] = _blocks[0].CloneFromOffset(FirstOffset);
        }
    }

    /// <summary>Captures the current records. The result may be read on another thread.</summary>
    public RecordLogSnapshot CaptureSnapshot() => new([.. _blocks], FirstOffset, NextOffset);

    private int FindBlockIndex(long offset)
    {
        if (offset == FirstOffset)
        {
            return 0; // Expiry and trimming always read the oldest record.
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

    internal sealed class RecordBlock(long first, int size)
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(size);
        private int[] _recordEndByteOffsets = new int[4];
        private volatile int _recordCount;

        public long FirstRecordOffset => first;

        public long NextRecordOffset => first + _recordCount;

        public int CapacityBytes => _bytes.Length;

        public int UnusedBytes => _bytes.Length - GetByteLengthOfFirstRecords(_recordCount);

        public bool HasCapacity(int length) => UnusedBytes >= length;

        /// <summary>Copies the records at and after an offset into a new block of exactly the required size.</summary>
        /// <remarks>This block does not change, because snapshots and readers may still use it.</remarks>
        public RecordBlock CloneFromOffset(long offset)
        {
            var from = Math.Max(offset, first);
            var copy = new RecordBlock(
                from,
                GetByteLengthOfFirstRecords(_recordCount) - GetByteLengthOfFirstRecords((int)(from - first))
            );
            for (var next = from; next < NextRecordOffset; next++)
            {
                copy.Add(GetRecord(next).Span);
            }

            return copy;
        }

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
