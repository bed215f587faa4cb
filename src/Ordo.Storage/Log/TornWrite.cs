using System.Numerics;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Decides whether a power loss can have left a record with a valid header and an invalid payload.</summary>
/// <remarks>
/// A disk writes each sector completely or not at all. The header's checksum proves that the record's first sector was
/// written, but any later sector may still hold its old bytes. These can differ from the new ones in a single bit. For
/// example, a record can end with the bytes 1, 0, 0, 0 in a sector that was all zeros.
/// </remarks>
internal static class TornWrite
{
    private const int SectorBytes = 512;

    /// <summary>Larger records are torn more often, and a tear can have the checksum of a flipped bit.</summary>
    private const int MaxBytesWithFlippedBit = 4096;

    public static bool CanExplain(ReadOnlySpan<byte> segment, int offset, RecordHeader header, int maxPayloadBytes)
    {
        var end = offset + header.TotalRecordLength;
        var firstSectorEnd = ((offset / SectorBytes) + 1) * SectorBytes;
        if (end <= firstSectorEnd)
        {
            return false;
        }

        var payloadStart = offset + RecordHeader.Size;
        if (
            header.TotalRecordLength > MaxBytesWithFlippedBit
            || FindByteWithFlippedBit(segment[payloadStart..end], header.PayloadChecksum) is not { } index
        )
        {
            return true;
        }

        if (payloadStart + index < firstSectorEnd)
        {
            return false;
        }

        return MayCoverOldRecords(segment[end..], maxPayloadBytes) || HasZeroSector(segment[firstSectorEnd..end]);
    }

    /// <summary>Returns false if the record before <paramref name="rest"/> was written over zeros.</summary>
    /// <remarks>
    /// A segment is closed only when a record does not fit. Old records therefore reach almost to the end of a reused
    /// file, and a longer run of zeros shows that the file is new or that recovery has erased them.
    /// </remarks>
    private static bool MayCoverOldRecords(ReadOnlySpan<byte> rest, int maxPayloadBytes) =>
        rest.Length <= maxPayloadBytes + SectorBytes || rest.ContainsAnyExcept((byte)0);

    private static bool HasZeroSector(ReadOnlySpan<byte> sectors)
    {
        for (var start = 0; start < sectors.Length; start += SectorBytes)
        {
            if (!sectors[start..Math.Min(sectors.Length, start + SectorBytes)].ContainsAnyExcept((byte)0))
            {
                return true;
            }
        }

        return false;
    }

    /// <remarks>
    /// A CRC is linear. Flipping a bit changes it by the CRC of that bit alone, followed by as many zeros as there are
    /// bytes after it.
    /// </remarks>
    private static int? FindByteWithFlippedBit(ReadOnlySpan<byte> payload, uint expectedChecksum)
    {
        var difference = Crc32C.Compute(payload) ^ expectedChecksum;
        for (var bit = 0; bit < 8; bit++)
        {
            var change = BitOperations.Crc32C(0, (byte)(1 << bit));
            for (var index = payload.Length - 1; index >= 0; index--)
            {
                if (change == difference)
                {
                    return index;
                }

                change = BitOperations.Crc32C(change, (byte)0);
            }
        }

        return null;
    }
}
