using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A snapshot of an application's state after all messages up to <see cref="LastCoveredOffset"/>. A client uploads the
/// checkpoint in parts. The offset is 0 until the upload is complete.
/// </summary>
internal sealed class Checkpoint(RecordTracker scope, ulong uploadId)
{
    /// <summary>
    /// The size of the header of each uploaded part, in bytes. The header holds the record kind, upload ID, part index
    /// and owner.
    /// </summary>
    public const int PartHeaderBytes = OwnerUserIdByteOffset + sizeof(ulong);

    private const int OwnerUserIdByteOffset = 1 + sizeof(ulong) + sizeof(uint);

    private readonly List<byte[]> _partRecords = [];
    private readonly OptionalRow<CheckpointSealRow> _seal = new(scope);

    public ulong UploadId => uploadId;

    public CheckpointSealRow? SealRow => _seal.Row;

    public long LastCoveredOffset => SealRow?.LastCoveredOffset ?? 0;

    /// <summary>The snapshot records of the parts, in order.</summary>
    public IReadOnlyList<byte[]> PartRecords => _partRecords;

    public long SizeBytes { get; private set; }

    public void AddPart(byte[] record)
    {
        _partRecords.Add(record);
        SizeBytes += record.Length;
        var owner = ReadOwnerUserId(record);
        scope.AddHash(scope.Hash(record));
        scope.AddCharge(new(QuotaResource.Messages, owner, TopicFootprint.ForMessages(record.Length)));
        scope.AddCharge(new(QuotaResource.Topics, owner, TopicFootprint.PerCheckpointPart));
    }

    public void Seal(long lastCoveredOffset) => _seal.Set(new CheckpointSealRow(uploadId, lastCoveredOffset));

    public void Delete() => scope.DeleteScope();

    /// <summary>
    /// Returns the ID of the user whose quota an uploaded part counts against, or 0 if the part has no owner.
    /// </summary>
    public static ulong ReadOwnerUserId(byte[] record) =>
        BinaryPrimitives.ReadUInt64LittleEndian(record.AsSpan(OwnerUserIdByteOffset));

    public static byte[] CreatePartRecord(
        ByteWriter scratch,
        ulong uploadId,
        int partIndex,
        ulong owner,
        ReadOnlySpan<byte> data
    )
    {
        scratch.Clear();
        scratch.WriteByte((byte)TopicRecordKind.CheckpointPart);
        scratch.WriteUInt64(uploadId);
        scratch.WriteUInt32((uint)partIndex);
        scratch.WriteUInt64(owner);
        scratch.WriteBytes(data);
        return scratch.ToArray();
    }
}

/// <summary>Marks the upload of a checkpoint as complete.</summary>
internal readonly record struct CheckpointSealRow(ulong UploadId, long LastCoveredOffset) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.CheckpointSeal);
        writer.WriteUInt64(UploadId);
        writer.WriteUInt64((ulong)LastCoveredOffset);
    }
}
