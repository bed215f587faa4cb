using System;
using System.Buffers.Binary;
using System.Numerics;

namespace Ordo.Primitives;

/// <summary>
/// Computes CRC-32C (Castagnoli, RFC 3720, appendix B.4). To checksum data in several pieces, pass the result for each
/// piece as the seed for the next piece.
/// </summary>
public static class Crc32C
{
    public static uint Compute(ReadOnlySpan<byte> bytes, uint seed = 0)
    {
        var crc = ~seed;
        while (bytes.Length >= 8)
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }

        foreach (var value in bytes)
        {
            crc = BitOperations.Crc32C(crc, value);
        }

        return ~crc;
    }

    /// <summary>Computes the checksum of a number's 8 little-endian bytes.</summary>
    public static uint Compute(ulong value, uint seed = 0) => ~BitOperations.Crc32C(~seed, value);
}
