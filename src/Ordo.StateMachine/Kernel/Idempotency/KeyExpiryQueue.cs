using System;
using System.Collections.Generic;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>
/// The keys of one sequence in the order in which they came, which is the order in which they expire.
/// </summary>
/// <remarks>
/// Chunks are only written behind their last record: a captured range stays as it is, and capturing costs nothing.
/// </remarks>
internal sealed class KeyExpiryQueue
{
    private const int MinRecordsPerChunk = 4; // Small, for the many sequences with few keys.
    private const int MaxRecordsPerChunk = 512; // Chunks double up to this: 4 KiB of references.

    private KeyQueueChunk _headChunk = new(MinRecordsPerChunk);
    private KeyQueueChunk _tailChunk;
    private int _headIndex;
    private int _tailIndex;

    public KeyExpiryQueue() => _tailChunk = _headChunk;

    public int Count { get; private set; }

    /// <summary>The record added last. There must be one.</summary>
    public IdempotencyRecord Last => _tailChunk.Records[_tailIndex - 1];

    /// <summary>The record that expires first. There must be one.</summary>
    public IdempotencyRecord Peek()
    {
        if (Count == 0)
        {
            throw new UnreachableException("An empty queue has no head.");
        }

        if (_headIndex == _headChunk.Records.Length)
        {
            _headChunk = _headChunk.Next ?? throw new UnreachableException("A counted record has a chunk.");
            _headIndex = 0;
        }

        return _headChunk.Records[_headIndex];
    }

    public void Enqueue(IdempotencyRecord record)
    {
        if (_tailIndex == _tailChunk.Records.Length)
        {
            _tailChunk.Next = new KeyQueueChunk(Math.Min(_tailChunk.Records.Length * 2, MaxRecordsPerChunk));
            _tailChunk = _tailChunk.Next;
            _tailIndex = 0;
        }

        _tailChunk.Records[_tailIndex++] = record;
        Count++;
    }

    public IdempotencyRecord Dequeue()
    {
        var record = Peek();
        _headIndex++;
        Count--;
        if (Count == 0)
        {
            // The old chunk still references its records, which no longer count against any quota.
            _headChunk = _tailChunk = new KeyQueueChunk(MinRecordsPerChunk);
            _headIndex = _tailIndex = 0;
        }

        return record;
    }

    /// <summary>All records of now. The range may be read on another thread.</summary>
    public KeyQueueSnapshot CaptureSnapshot() => new(_headChunk, _headIndex, Count);

    /// <summary>A part of a queue that does not change any more.</summary>
    internal readonly struct KeyQueueSnapshot(KeyQueueChunk? head, int headIndex, int count)
    {
        /// <summary>Writes the records in their order; the seed says whose keys they are.</summary>
        public void WriteTo(StateSnapshotWriter writer, ulong seed)
        {
            foreach (var record in EnumerateRecords())
            {
                writer.WriteRecord(record.Bytes, seed);
            }
        }

        public IEnumerable<IdempotencyRecord> EnumerateRecords()
        {
            var chunk = head;
            var index = headIndex;
            for (var remaining = count; remaining > 0; remaining--)
            {
                if (index == chunk!.Records.Length)
                {
                    chunk = chunk.Next;
                    index = 0;
                }

                yield return chunk!.Records[index++];
            }
        }
    }

    internal sealed class KeyQueueChunk(int size)
    {
        public IdempotencyRecord[] Records { get; } = new IdempotencyRecord[size];

        public KeyQueueChunk? Next { get; set; }
    }
}
