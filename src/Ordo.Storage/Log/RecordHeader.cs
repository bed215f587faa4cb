using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The header of a log record. It is valid only at the offset and in the segment where it was written.
/// </summary>
/// <remarks>
/// The checksum includes the cluster, member, segment number and offset. A stale header in a recycled file fails this
/// checksum, and so does a copy of a header inside a payload. A record is written only after the previous record is
/// flushed, so a valid header proves that all earlier records were flushed.
/// </remarks>
/// <param name="RecordNumber">The consecutive record number, starting at 1.</param>
/// <param name="LastFlushedRecordNumber">
/// The record number of the newest record that was flushed before this one was written.
/// </param>
internal readonly record struct RecordHeader(
    int PayloadLength,
    uint PayloadChecksum,
    ulong RecordNumber,
    ulong LastFlushedRecordNumber
)
{
    public const int Size = 32;
    public const int Alignment = 8;
    private const uint Magic = 0x4345524F; // The ASCII bytes of "OREC".

    public int TotalRecordLength => GetTotalRecordLength(PayloadLength);

    /// <summary>Returns the size of a record, including its header and padding.</summary>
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

    /// <summary>Reads and validates the header at an offset in a segment. The payload is not checked.</summary>
    public static bool TryRead(ReadOnlySpan<byte> segment, int offset, uint segmentSeed, out RecordHeader header) =>
        TryRead(segment[Math.Min(offset, segment.Length)..], offset, segment.Length - offset, segmentSeed, out header);

    /// <summary>
    /// Reads and validates the header at the start of a buffer. <paramref name="remainingBytes"/> is the distance from
    /// the header to the end of the segment.
    /// </summary>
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

    /// <summary>
    /// Returns whether bytes look like a damaged or partly written header of a record. The old records in a reused
    /// segment do not, because their numbers are lower.
    /// </summary>
    public static bool Resembles(ReadOnlySpan<byte> bytes, ulong recordNumber)
    {
        if (bytes.Length < Size)
        {
            return false;
        }

        var hasMagic = BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Magic;
        var hasNumber = BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]) == recordNumber;
        var hasPreviousNumber = BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]) == recordNumber - 1;
        return hasMagic ? hasNumber || hasPreviousNumber : hasNumber && hasPreviousNumber;
    }

    /// <summary>Returns whether the payload and padding match the checksum in the header.</summary>
    public bool IsPayloadValid(ReadOnlySpan<byte> segment, int offset) =>
        Crc32C.Compute(segment.Slice(offset + Size, TotalRecordLength - Size)) == PayloadChecksum;

    private static int AlignUp(int bytes) => (bytes + (Alignment - 1)) & -Alignment;

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes, uint segmentSeed, int offset) =>
        Crc32C.Compute(bytes[8..Size], Crc32C.Compute((ulong)offset, segmentSeed));
}
