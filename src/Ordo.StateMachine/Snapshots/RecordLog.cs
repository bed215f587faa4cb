using System;
using System.Collections.Generic;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>The messages of one topic, or the numbers of one period, in a row, each as the very bytes that are hashed
/// and stand in the image.</summary>
/// <remarks>They lie one behind the other in blocks that are only written behind their last message. So what was
/// captured, or given to a reader, stays as it is, and a hundred bytes take not much more than that.</remarks>
internal sealed class RecordLog(int smallestBlock = RecordLog.SmallBlock)
{
    private const int SmallBlock = 1024; // For the many topics with few messages; they grow with what is kept.
    private const int LargestBlock = 128 * 1024; // A longer message has one for itself.

    private readonly List<Block> _blocks = [];

    /// <summary>The offset of the first message that is kept; one behind the last when there is none.</summary>
    public long First { get; private set; } = 1;

    public int Count { get; private set; }

    /// <summary>What the messages take, in bytes.</summary>
    public long Bytes { get; private set; }

    public long Next => First + Count;

    /// <summary>The record of a message that is kept.</summary>
    public ReadOnlyMemory<byte> this[long offset]
    {
        get
        {
            Debug.Assert(offset >= First && offset < Next, "The message is kept.");
            return _blocks[BlockOf(offset)].At(offset);
        }
    }

    /// <summary>
    /// Begins again at an offset, as an image or the end of all messages has it. There must be no message.
    /// </summary>
    public void StartAt(long offset)
    {
        Debug.Assert(Count == 0, "No message is lost.");
        First = offset;
    }

    public void Add(ReadOnlySpan<byte> record)
    {
        if (_blocks.Count == 0 || !_blocks[^1].HasRoomFor(record.Length))
        {
            if (_blocks.Count > 0 && _blocks[^1].UnusedBytes > _blocks[^1].Size / 8)
            {
                _blocks[^1] = _blocks[^1].CopyFrom(First);
            }

            var size = (int)Math.Clamp(Bytes, smallestBlock, LargestBlock); // So blocks take no more than twice what is kept.
            _blocks.Add(new Block(Next, Math.Max(size, record.Length)));
        }

        _blocks[^1].Add(record);
        Count++;
        Bytes += record.Length;
    }

    /// <summary>Lets the first message go. There must be one.</summary>
    public void RemoveFirst()
    {
        Bytes -= this[First].Length;
        First++;
        Count--;
        if (First == _blocks[0].Next)
        {
            _blocks.RemoveAt(0);
        }

        // Quotas count only the remaining records, so a log that has shrunk must not keep a large block alive.
        if (_blocks.Count > 0 && _blocks[0].Size > 2 * Math.Max(Bytes, smallestBlock))
        {
            _blocks[0] = _blocks[0].CopyFrom(First);
        }
    }

    /// <summary>All messages of now. They may be read on another thread.</summary>
    public Range Capture() => new([.. _blocks], First, Next);

    private int BlockOf(long offset)
    {
        int low = 0,
            high = _blocks.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _blocks[middle].First <= offset ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <summary>A part of the log that does not change any more.</summary>
    internal readonly struct Range(Block[] blocks, long first, long next)
    {
        public void WriteTo(ImageWriter writer, ulong seed)
        {
            foreach (var block in blocks)
            {
                for (var offset = Math.Max(first, block.First); offset < Math.Min(next, block.Next); offset++)
                {
                    writer.Record(block.At(offset).Span, seed);
                }
            }
        }
    }

    internal sealed class Block(long first, int size)
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(size);
        private int[] _ends = new int[4];
        private volatile int _count;

        public long First => first;

        public long Next => first + _count;

        public int Size => _bytes.Length;

        public int UnusedBytes => _bytes.Length - End(_count);

        public bool HasRoomFor(int length) => UnusedBytes >= length;

        /// <summary>Returns a block without unused space that holds the records from an offset on.</summary>
        /// <remarks>This block does not change, because snapshots and readers may still use it.</remarks>
        public Block CopyFrom(long offset)
        {
            var from = Math.Max(offset, first);
            var copy = new Block(from, End(_count) - End((int)(from - first)));
            for (var next = from; next < Next; next++)
            {
                copy.Add(At(next).Span);
            }

            return copy;
        }

        public ReadOnlyMemory<byte> At(long offset)
        {
            var place = (int)(offset - first);
            var start = End(place);
            return _bytes.AsMemory(start, _ends[place] - start);
        }

        public void Add(ReadOnlySpan<byte> record)
        {
            var start = End(_count);
            record.CopyTo(_bytes.AsSpan(start));
            if (_count == _ends.Length)
            {
                Array.Resize(ref _ends, _ends.Length * 2);
            }

            _ends[_count] = start + record.Length;
            _count++;
        }

        private int End(int count) => count == 0 ? 0 : _ends[count - 1];
    }
}
