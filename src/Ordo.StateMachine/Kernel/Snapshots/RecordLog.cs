using System;
using System.Collections.Generic;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>The messages of one topic, or the numbers of one period, in a row, each as the very bytes that are hashed
/// and stand in the image.</summary>
/// <remarks>They lie one behind the other in blocks that are only written behind their last message. So what was
/// captured, or given to a reader, stays as it is, and a hundred bytes take not much more than that.</remarks>
internal sealed class RecordLog(int minBlockBytes = RecordLog.DefaultMinBlockBytes)
{
    private const int DefaultMinBlockBytes = 1024; // For the many topics with few messages; they grow with what is kept.
    private const int MaxBlockBytes = 128 * 1024; // A longer message has one for itself.

    private readonly List<RecordBlock> _blocks = [];

    /// <summary>The offset of the first message that is kept; one behind the last when there is none.</summary>
    public long FirstOffset { get; private set; } = 1;

    public int Count { get; private set; }

    /// <summary>What the messages take, in bytes.</summary>
    public long SizeBytes { get; private set; }

    public long NextOffset => FirstOffset + Count;

    /// <summary>The record of a message that is kept.</summary>
    public ReadOnlyMemory<byte> this[long offset]
    {
        get
        {
            Debug.Assert(offset >= FirstOffset && offset < NextOffset, "The message is kept.");
            return _blocks[FindBlockIndex(offset)].GetRecord(offset);
        }
    }

    /// <summary>
    /// Begins again at an offset, as an image or the end of all messages has it. There must be no message.
    /// </summary>
    public void SetFirstOffset(long offset)
    {
        Debug.Assert(Count == 0, "No message is lost.");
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

            var size = (int)Math.Clamp(SizeBytes, minBlockBytes, MaxBlockBytes); // So blocks take no more than twice what is kept.
            _blocks.Add(new RecordBlock(NextOffset, Math.Max(size, record.Length)));
        }

        _blocks[^1].Add(record);
        Count++;
        SizeBytes += record.Length;
    }

    /// <summary>Lets the first message go. There must be one.</summary>
    public void RemoveFirst()
    {
        SizeBytes -= this[FirstOffset].Length;
        FirstOffset++;
        Count--;
        if (FirstOffset == _blocks[0].NextRecordOffset)
        {
            _blocks.RemoveAt(0);
        }

        // Quotas count only the remaining records, so a log that has shrunk must not keep a large block alive.
        if (_blocks.Count > 0 && _blocks[0].CapacityBytes > 2 * Math.Max(SizeBytes, minBlockBytes))
        {
            _blocks[0] = _blocks[0].CloneFromOffset(FirstOffset);
        }
    }

    /// <summary>All messages of now. They may be read on another thread.</summary>
    public RecordLogSnapshot CaptureSnapshot() => new([.. _blocks], FirstOffset, NextOffset);

    private int FindBlockIndex(long offset)
    {
        int low = 0,
            high = _blocks.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _blocks[middle].FirstRecordOffset <= offset ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>A part of the log that does not change any more.</summary>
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

        /// <summary>Returns a block without unused space that holds the records from an offset on.</summary>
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
