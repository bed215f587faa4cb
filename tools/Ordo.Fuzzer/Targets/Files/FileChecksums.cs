using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Repairs the checksums of mutated files. The offsets are those of the headers in Ordo.Storage.</summary>
internal static class FileChecksums
{
    public static void RepairAtomicFile(Span<byte> file)
    {
        const int HeaderBytes = 24;
        if (file.Length >= HeaderBytes && FuzzInput.ShouldRepair(file[20..]))
        {
            RepairFormatHeader(file);
            BinaryPrimitives.WriteInt32LittleEndian(file[16..], file.Length - HeaderBytes);
            FuzzInput.RepairChecksum(file[20..], Crc32C.Compute(file[HeaderBytes..], Crc32C.Compute(file[16..20])));
        }
    }

    /// <param name="seed">The <see cref="SegmentHeader.RecordChecksumSeed"/> of the segment.</param>
    public static void RepairSegment(Span<byte> file, uint seed)
    {
        RepairSegmentHeader(file);

        // Go backward, because the payload of a record can overlap later records.
        var lastOffset = (file.Length - RecordHeader.Size) / RecordHeader.Alignment * RecordHeader.Alignment;
        for (var offset = lastOffset; offset >= SegmentHeader.Size; offset -= RecordHeader.Alignment)
        {
            var record = file[offset..];
            if (record.StartsWith("OREC"u8))
            {
                var length = RecordHeader.GetTotalRecordLength(BinaryPrimitives.ReadInt32LittleEndian(record[8..]));
                var payload = record[RecordHeader.Size..Math.Clamp(length, RecordHeader.Size, record.Length)];
                FuzzInput.RepairChecksum(record[12..], Crc32C.Compute(payload));
                var headerSeed = Crc32C.Compute((ulong)offset, seed);
                FuzzInput.RepairChecksum(record[4..], Crc32C.Compute(record[8..RecordHeader.Size], headerSeed));
            }
        }
    }

    /// <summary>Repairs a checksum that follows the bytes that it covers.</summary>
    public static void RepairTrailer(Span<byte> bytes)
    {
        if (bytes.Length >= sizeof(uint))
        {
            FuzzInput.RepairChecksum(bytes[^sizeof(uint)..], Crc32C.Compute(bytes[..^sizeof(uint)]));
        }
    }

    private static void RepairFormatHeader(Span<byte> file) => RepairTrailer(file[..FileFormatHeader.Size]);

    private static void RepairSegmentHeader(Span<byte> file)
    {
        if (file.Length >= SegmentHeader.Size)
        {
            RepairFormatHeader(file);
            FuzzInput.RepairChecksum(
                file[36..],
                Crc32C.Compute(file[40..SegmentHeader.Size], Crc32C.Compute(file[..36]))
            );
        }
    }
}
