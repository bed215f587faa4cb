using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Builds a state from an image that arrives in chunks cut anywhere.</summary>
/// <remarks>
/// Each record is checked against limits, order and owner, and the whole against its hash: damage never gives a state.
/// </remarks>
public sealed class StateSnapshotLoader
{
    /// <summary>The longest record: what one command can bring, and some fields around it.</summary>
    private const int MaxRecordBytes = CommandCodec.MaxCommandBytes + 1024;

    private readonly OrdoState _state;
    private readonly ByteWriter _partialRecord = new(1024);
    private ulong _recordCount;
    private RecordKind _lastRecordKind;
    private byte _formatVersion;

    public StateSnapshotLoader()
        : this(StateLimits.Default) { }

    internal StateSnapshotLoader(StateLimits limits) => _state = new OrdoState(limits);

    /// <summary>
    /// Takes the next bytes of the image. After a <see cref="StateCorruptException"/> the loader is of no more use.
    /// </summary>
    public void LoadChunk(ReadOnlySpan<byte> chunk)
    {
        if (_formatVersion == 0 && chunk.Length > 0)
        {
            ValidateAndSetFormatVersion(chunk[0]);
            chunk = chunk[1..];
        }

        // The record that was cut off gets what it lacks, and no more: the others are read where they are.
        while (_partialRecord.Length > 0 && chunk.Length > 0)
        {
            var missingBytes =
                TryGetRecordBounds(_partialRecord.WrittenSpan, out var start, out var length) || length == 0
                    ? 1
                    : start + length - _partialRecord.Length;
            var count = Math.Min(missingBytes, chunk.Length);
            _partialRecord.WriteBytes(chunk[..count]);
            chunk = chunk[count..];
            if (LoadCompleteRecords(_partialRecord.WrittenSpan) > 0)
            {
                _partialRecord.Clear();
            }
        }

        _partialRecord.WriteBytes(chunk[LoadCompleteRecords(chunk)..]);
    }

    /// <summary>The state, once all bytes are fed.</summary>
    public OrdoState VerifyCompleteAndGetState() =>
        _lastRecordKind == RecordKind.EndOfSnapshot && _partialRecord.Length == 0
            ? _state
            : throw CreateCorruptException("it ends too early or goes on behind its end");

    private void ValidateAndSetFormatVersion(byte version)
    {
        if (version != StateSnapshot.FormatVersion)
        {
            throw new StateCorruptException(
                $"The state image has format version {version}; this program reads only version {StateSnapshot.FormatVersion}. Use the version of Ordo that wrote it."
            );
        }

        _formatVersion = version;
    }

    /// <summary>Reads the complete records at the head of the bytes and says how many bytes they take.</summary>
    private int LoadCompleteRecords(ReadOnlySpan<byte> bytes)
    {
        var consumed = 0;
        while (TryGetRecordBounds(bytes[consumed..], out var start, out var length))
        {
            LoadRecord(bytes.Slice(consumed + start, length));
            consumed += start + length;
        }

        return consumed;
    }

    /// <summary>False when the record is not complete yet.</summary>
    private bool TryGetRecordBounds(ReadOnlySpan<byte> bytes, out int start, out int length)
    {
        const int lengthBytes = 4; // A length of up to 2²⁸ − 1, above MaxRecordBytes.
        var lengthPrefix = bytes[..Math.Min(bytes.Length, lengthBytes)];
        var reader = new ByteReader(lengthPrefix);
        length = reader.ReadBoundedVarInt32(MaxRecordBytes);
        start = reader.Position;
        if (
            reader.HasFailed && (lengthPrefix.Length == lengthBytes || !lengthPrefix.IsEmpty && lengthPrefix[^1] < 0x80)
        )
        {
            throw CreateCorruptException("a record is too long");
        }

        return !reader.HasFailed && bytes.Length - start >= length;
    }

    private void LoadRecord(ReadOnlySpan<byte> record)
    {
        var reader = new ByteReader(record);
        var kind = (RecordKind)reader.ReadByte();
        if (!IsValidNextKind(kind))
        {
            throw CreateCorruptException($"a record of kind {(byte)kind} follows one of kind {(byte)_lastRecordKind}");
        }

        var accepted =
            kind == RecordKind.EndOfSnapshot
                ? IsValidEndRecord(ref reader)
                : _state.TryLoadSnapshotRecord(kind, ref reader, record);
        if (!accepted || !reader.IsFullyConsumed)
        {
            throw CreateCorruptException($"the fields of a record of kind {(byte)kind} do not fit");
        }

        _lastRecordKind = kind;
        _recordCount++;
    }

    /// <summary>Kinds rise; only what belongs to a sequence, a session or a topic alternates with its owner.</summary>
    private bool IsValidNextKind(RecordKind kind) =>
        (_lastRecordKind, kind) switch
        {
            (RecordKind.EndOfSnapshot, _) => false,
            (RecordKind.None, _) => kind == RecordKind.ApplyProgress,
            (RecordKind.ApplyProgress, RecordKind.ApplyProgress) => false,
            (RecordKind.SequenceIdempotencyKey, RecordKind.Sequence) => true,
            (RecordKind.StoredResponse, RecordKind.Session) => true,
            (> RecordKind.Topic and < RecordKind.ClusterConfiguration, RecordKind.Topic) => true,
            (RecordKind.CheckpointSeal, RecordKind.CheckpointPart) => true,
            (RecordKind.IssuedNumber, RecordKind.RegisterPeriod) => true,
            _ => kind >= _lastRecordKind,
        };

    private bool IsValidEndRecord(ref ByteReader reader) =>
        reader.ReadUInt64() == _recordCount && reader.ReadUInt64() == _state.Hash.ContentHash;

    private StateCorruptException CreateCorruptException(string reason) =>
        new($"The state image is damaged behind record {_recordCount}: {reason}.");
}
