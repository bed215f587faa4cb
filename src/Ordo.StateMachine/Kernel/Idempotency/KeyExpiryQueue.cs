using System;
using System.Collections.Generic;
using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of one resource in insertion order, which is also their expiry order.</summary>
/// <remarks>Chunks are append-only, so a snapshot can share them instead of copying the records.</remarks>
internal sealed class KeyExpiryQueue
{
    // Chunks start small, because most resources have few keys. Each new chunk is twice as large as the previous one,
    // up to 512 references (4 KiB).
    private const int MinRecordsPerChunk = 4;
    private const int MaxRecordsPerChunk = 512;

    private KeyQueueChunk _headChunk = new(MinRecordsPerChunk);
    private KeyQueueChunk _tailChunk;
    private int _headIndex;
    private int _tailIndex;

    public KeyExpiryQueue() => _tailChunk = _headChunk;

    public int Count { get; private set; }

    /// <summary>The newest record. The queue must not be empty.</summary>
    public IdempotencyRecord Last => _tailChunk.Records[_tailIndex - 1];

    /// <summary>Returns the record that expires first. The queue must not be empty.</summary>
    public IdempotencyRecord Peek()
    {
        if (Count == 0)
        {
            throw new UnreachableException(
                "Cannot get the next idempotency key to expire, because the queue is " + "empty."
            );
        }

        if (_headIndex == _headChunk.Records.Length)
        {
            _headChunk = _headChunk.Next
                ?? throw new UnreachableException("The expiry queue holds fewer " + "idempotency keys than its count.");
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
            // The queue is empty, so start a new chunk. The old chunk still references the removed records, and would
            // keep memory alive that no quota accounts for.
            _headChunk = _tailChunk = new KeyQueueChunk(MinRecordsPerChunk);
            _headIndex = _tailIndex = 0;
        }

        return record;
    }

    /// <summary>Captures the current records. The result may be read on another thread.</summary>
    public KeyQueueSnapshot CaptureSnapshot() => new(_headChunk, _headIndex, Count);

    /// <summary>An immutable range of the queue.</summary>
    internal readonly struct KeyQueueSnapshot(KeyQueueChunk? head, int headIndex, int count)
    {
        /// <summary>
        /// Writes the records to a snapshot, oldest first. Pass the <see cref="IdempotencyKeyTable.HashSeed"/> of the
        /// table that holds them.
        /// </summary>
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
