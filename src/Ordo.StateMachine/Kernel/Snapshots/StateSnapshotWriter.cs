using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Sums the hashes of the records of a snapshot, and passes their bytes to a sink in chunks.</summary>
/// <param name="sink">Receives the chunks. Null if only the hash is needed.</param>
internal sealed class StateSnapshotWriter(Action<ReadOnlySpan<byte>>? sink)
{
    private readonly ByteWriter _chunkBuffer = new(StateSnapshot.TargetChunkSizeBytes + 1024);
    private readonly ByteWriter _recordBuffer = new();

    /// <summary>Buffers the header of the current section until the section's first record is written.</summary>
    private readonly ByteWriter _pendingSectionHeader = new();

    private ulong _recordCount;

    public ulong RecordHashSum { get; private set; }

    /// <summary>Writes one byte outside of any record.</summary>
    public void WriteRawByte(byte value) => _chunkBuffer.WriteByte(value);

    /// <summary>
    /// Starts a section. A section without records is omitted from the snapshot. Section headers are not hashed.
    /// </summary>
    public void BeginSection(string name, byte version)
    {
        _pendingSectionHeader.Clear();
        _pendingSectionHeader.WriteByte(StateSnapshot.SectionHeaderKind);
        _pendingSectionHeader.WriteString(name);
        _pendingSectionHeader.WriteByte(version);
    }

    public void WriteRecord<TRecord>(in TRecord record, ulong seed = 0)
        where TRecord : IStateRecord
    {
        _recordBuffer.Clear();
        record.WriteTo(_recordBuffer);
        WriteRecord(_recordBuffer.WrittenSpan, seed);
    }

    public void WriteRecords<TRecord>(IEnumerable<TRecord> records, ulong seed = 0)
        where TRecord : IStateRecord
    {
        foreach (var record in records)
        {
            WriteRecord(record, seed);
        }
    }

    /// <summary>Writes a record that is already encoded.</summary>
    /// <param name="seed">The <see cref="RecordTracker.HashSeed"/> of the record's table.</param>
    public void WriteRecord(ReadOnlySpan<byte> bytes, ulong seed)
    {
        if (_pendingSectionHeader.Length > 0)
        {
            WriteLengthPrefixedRecord(_pendingSectionHeader.WrittenSpan);
            _pendingSectionHeader.Clear();
        }

        RecordHashSum += Hash64.Compute(bytes, seed);
        WriteLengthPrefixedRecord(bytes);
    }

    /// <summary>Writes the end record, which is not hashed, and passes on the last chunk.</summary>
    public void Complete()
    {
        _recordBuffer.Clear();
        _recordBuffer.WriteByte(StateSnapshot.EndKind);
        _recordBuffer.WriteUInt64(_recordCount);
        _recordBuffer.WriteUInt64(RecordHashSum);
        WriteLengthPrefixedRecord(_recordBuffer.WrittenSpan);
        Flush();
    }

    private void WriteLengthPrefixedRecord(ReadOnlySpan<byte> bytes)
    {
        _recordCount++;
        if (sink is null)
        {
            return;
        }

        _chunkBuffer.WriteLengthPrefixedBytes(bytes);
        if (_chunkBuffer.Length >= StateSnapshot.TargetChunkSizeBytes)
        {
            Flush();
        }
    }

    private void Flush()
    {
        sink?.Invoke(_chunkBuffer.WrittenSpan);
        _chunkBuffer.Clear();
    }
}
