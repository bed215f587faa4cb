using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A snapshot of an application's state after all messages up to <see cref="LastCoveredOffset"/>. A client uploads the
/// checkpoint in parts. The offset is 0 until the upload is complete.
/// </summary>
internal sealed record Checkpoint(ulong UploadId, long LastCoveredOffset)
{
    /// <summary>
    /// The size of the header of each uploaded part, in bytes. The header holds the record kind, upload ID, part index
    /// and owner.
    /// </summary>
    public const int PartHeaderBytes = OwnerUserIdByteOffset + sizeof(ulong);

    private const int OwnerUserIdByteOffset = 1 + sizeof(ulong) + sizeof(uint);

    /// <summary>The snapshot records of the parts, in order.</summary>
    public List<byte[]> PartRecords { get; init; } = [];

    public long SizeBytes { get; private set; }

    public ulong PartHashSum { get; private set; }

    /// <summary>Adds a part and returns its hash.</summary>
    public ulong AddPart(byte[] record, ulong seed)
    {
        var hash = IncrementalStateHash.ComputeRecordHash(record, seed);
        PartRecords.Add(record);
        SizeBytes += record.Length;
        PartHashSum += hash;
        return hash;
    }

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
