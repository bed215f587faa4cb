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
internal sealed class KeyQueue
{
    private const int FirstChunk = 4; // Small, for the many sequences with few keys.
    private const int LargestChunk = 512; // Chunks double up to this: 4 KiB of references.

    private Chunk _head = new(FirstChunk);
    private Chunk _tail;
    private int _headAt;
    private int _tailAt;

    public KeyQueue() => _tail = _head;

    public int Count { get; private set; }

    /// <summary>The record added last. There must be one.</summary>
    public KeyRecord Last => _tail.Records[_tailAt - 1];

    /// <summary>The record that expires first. There must be one.</summary>
    public KeyRecord Peek()
    {
        if (Count == 0)
        {
            throw new UnreachableException("An empty queue has no head.");
        }

        if (_headAt == _head.Records.Length)
        {
            _head = _head.Next ?? throw new UnreachableException("A counted record has a chunk.");
            _headAt = 0;
        }

        return _head.Records[_headAt];
    }

    public void Enqueue(KeyRecord record)
    {
        if (_tailAt == _tail.Records.Length)
        {
            _tail.Next = new Chunk(Math.Min(_tail.Records.Length * 2, LargestChunk));
            _tail = _tail.Next;
            _tailAt = 0;
        }

        _tail.Records[_tailAt++] = record;
        Count++;
    }

    public KeyRecord Dequeue()
    {
        var record = Peek();
        _headAt++;
        Count--;
        if (Count == 0)
        {
            // The old chunk still references its records, which no longer count against any quota.
            _head = _tail = new Chunk(FirstChunk);
            _headAt = _tailAt = 0;
        }

        return record;
    }

    /// <summary>All records of now. The range may be read on another thread.</summary>
    public Range Capture() => new(_head, _headAt, Count);

    /// <summary>A part of a queue that does not change any more.</summary>
    internal readonly struct Range(Chunk? head, int headAt, int count)
    {
        /// <summary>Writes the records in their order; the seed says whose keys they are.</summary>
        public void WriteTo(ImageWriter writer, ulong seed)
        {
            foreach (var record in Records())
            {
                writer.Record(record.Bytes, seed);
            }
        }

        public IEnumerable<KeyRecord> Records()
        {
            var chunk = head;
            var at = headAt;
            for (var left = count; left > 0; left--)
            {
                if (at == chunk!.Records.Length)
                {
                    chunk = chunk.Next;
                    at = 0;
                }

                yield return chunk!.Records[at++];
            }
        }
    }

    internal sealed class Chunk(int size)
    {
        public KeyRecord[] Records { get; } = new KeyRecord[size];

        public Chunk? Next { get; set; }
    }
}
