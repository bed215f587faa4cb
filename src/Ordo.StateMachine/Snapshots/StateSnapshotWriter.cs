using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Takes the records of an image one by one, sums their hashes and, with a sink, hands their bytes out in chunks.
/// </summary>
internal sealed class StateSnapshotWriter(Action<ReadOnlySpan<byte>>? sink)
{
    private readonly ByteWriter _chunkBuffer = new(StateSnapshot.TargetChunkSizeBytes + 1024);
    private readonly ByteWriter _recordBuffer = new();

    public ulong RecordHashSum { get; private set; }

    public ulong RecordCount { get; private set; }

    /// <summary>Writes one byte outside of any record.</summary>
    public void WriteRawByte(byte value) => _chunkBuffer.WriteByte(value);

    public void WriteRecord<TRecord>(in TRecord record)
        where TRecord : struct, IStateRecord
    {
        _recordBuffer.Clear();
        record.WriteTo(_recordBuffer);
        WriteRecord(_recordBuffer.WrittenSpan, seed: 0);
    }

    public void WriteRecord(ReadOnlySpan<byte> bytes, ulong seed)
    {
        RecordHashSum += IncrementalStateHash.ComputeRecordHash(bytes, seed);
        RecordCount++;
        WriteLengthPrefixedRecord(bytes);
    }

    /// <summary>Writes the closing record, which is not part of the content, and hands out the rest.</summary>
    public void WriteEndRecordAndFlush()
    {
        _recordBuffer.Clear();
        _recordBuffer.WriteByte((byte)RecordKind.EndOfSnapshot);
        _recordBuffer.WriteUInt64(RecordCount);
        _recordBuffer.WriteUInt64(RecordHashSum);
        WriteLengthPrefixedRecord(_recordBuffer.WrittenSpan);
        Flush();
    }

    private void WriteLengthPrefixedRecord(ReadOnlySpan<byte> bytes)
    {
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
