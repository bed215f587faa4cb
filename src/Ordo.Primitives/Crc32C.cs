using System;
using System.Buffers.Binary;
using System.Numerics;

namespace Ordo.Primitives;

/// <summary>
/// CRC-32C (Castagnoli; RFC 3720, appendix B.4); the checksum of a followed by b is <c>Of(b, Of(a))</c>.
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

    /// <summary>The checksum of a number as 8 bytes, little-endian.</summary>
    public static uint Compute(ulong value, uint seed = 0) => ~BitOperations.Crc32C(~seed, value);
}
