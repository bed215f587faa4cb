using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>The head of a record, valid at one place of one use of one segment only.</summary>
/// <remarks>Its checksum starts from cluster, member and generation and covers the offset: neither what an earlier use
/// left nor bytes of a payload can pass for it. So a valid later header shows that everything before it was flushed
/// once.</remarks>
/// <param name="RecordNumber">The number of the record, one more than that of the record before, from 1.</param>
/// <param name="LastFlushedRecordNumber">The number of the newest record that was flushed before this one was written.</param>
internal readonly record struct RecordHeader(
    int PayloadLength,
    uint PayloadChecksum,
    ulong RecordNumber,
    ulong LastFlushedRecordNumber
)
{
    public const int Size = 32;
    public const int Alignment = 8;
    private const uint Magic = 0x4345524F; // "OREC"

    public int TotalRecordLength => GetTotalRecordLength(PayloadLength);

    /// <summary>The whole length of a record with such a payload: header, payload, padding.</summary>
    public static int GetTotalRecordLength(int payloadBytes) => Size + AlignUp(payloadBytes);

    public void Write(Span<byte> bytes, uint segmentSeed, int offset)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], PayloadLength);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[12..], PayloadChecksum);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], RecordNumber);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[24..], LastFlushedRecordNumber);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[4..], ComputeChecksum(bytes, segmentSeed, offset));
    }

    /// <summary>Reads the header of a record at an offset of a segment, whose payload may still be torn.</summary>
    public static bool TryRead(ReadOnlySpan<byte> segment, int offset, uint segmentSeed, out RecordHeader header) =>
        TryRead(segment[Math.Min(offset, segment.Length)..], offset, segment.Length - offset, segmentSeed, out header);

    /// <summary>The same from bytes that begin with the header, where so many are left of the segment.</summary>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes,
        int offset,
        long remainingBytes,
        uint segmentSeed,
        out RecordHeader header
    )
    {
        header = default;
        if (bytes.Length < Size || remainingBytes < Size)
        {
            return false;
        }

        if (
            BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) != ComputeChecksum(bytes, segmentSeed, offset)
        )
        {
            return false;
        }

        header = new RecordHeader(
            BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..])
        );
        return header.LastFlushedRecordNumber < header.RecordNumber
            && header.PayloadLength >= 0
            && header.PayloadLength <= remainingBytes - Size
            && header.TotalRecordLength <= remainingBytes;
    }

    /// <summary>Whether payload and padding of a record at an offset are what the header says.</summary>
    public bool IsPayloadValid(ReadOnlySpan<byte> segment, int offset) =>
        Crc32C.Compute(segment.Slice(offset + Size, TotalRecordLength - Size)) == PayloadChecksum;

    private static int AlignUp(int bytes) => (bytes + (Alignment - 1)) & -Alignment;

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes, uint segmentSeed, int offset) =>
        Crc32C.Compute(bytes[8..Size], Crc32C.Compute((ulong)offset, segmentSeed));
}
