using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Takes the records of an image one by one, sums their hashes and, with a sink, hands their bytes out in chunks.
/// </summary>
internal sealed class StateSnapshotWriter(Action<ReadOnlySpan<byte>>? sink)
{
    private readonly ByteWriter _chunk = new(StateSnapshot.ChunkBytes + 1024);
    private readonly ByteWriter _record = new();

    public ulong HashSum { get; private set; }

    public ulong RecordCount { get; private set; }

    /// <summary>Writes one byte outside of any record.</summary>
    public void WriteRawByte(byte value) => _chunk.WriteByte(value);

    public void WriteRecord<TRecord>(in TRecord record)
        where TRecord : struct, IStateRecord
    {
        _record.Clear();
        record.WriteTo(_record);
        WriteRecord(_record.WrittenSpan, seed: 0);
    }

    public void WriteRecord(ReadOnlySpan<byte> bytes, ulong seed)
    {
        HashSum += ContentHash.Compute(bytes, seed);
        RecordCount++;
        WriteFrame(bytes);
    }

    /// <summary>Writes the closing record, which is not part of the content, and hands out the rest.</summary>
    public void Complete()
    {
        _record.Clear();
        _record.WriteByte((byte)RecordKind.End);
        _record.WriteUInt64(RecordCount);
        _record.WriteUInt64(HashSum);
        WriteFrame(_record.WrittenSpan);
        Flush();
    }

    private void WriteFrame(ReadOnlySpan<byte> bytes)
    {
        if (sink is null)
        {
            return;
        }

        _chunk.WriteLengthPrefixedBytes(bytes);
        if (_chunk.Length >= StateSnapshot.ChunkBytes)
        {
            Flush();
        }
    }

    private void Flush()
    {
        sink?.Invoke(_chunk.WrittenSpan);
        _chunk.Clear();
    }
}
