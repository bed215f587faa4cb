using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The first 16 bytes of a log segment or an atomic file. This layout must never change, so that an older version can
/// distinguish a newer file from a damaged one.
/// </summary>
internal sealed record FileFormatHeader(ulong Magic, uint Version)
{
    public const int Size = 16;

    public static readonly FileFormatHeader WalSegmentFormat = new(
        BinaryPrimitives.ReadUInt64LittleEndian("ORDO-WAL"u8),
        21
    );
    public static readonly FileFormatHeader AtomicFileFormat = new(
        BinaryPrimitives.ReadUInt64LittleEndian("ORDOFILE"u8),
        7
    );

    public void Write(Span<byte> header)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(header, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], Version);
        BinaryPrimitives.WriteUInt32LittleEndian(header[12..], Crc32C.Compute(header[..12]));
    }

    /// <summary>Validates the header, and returns false if it is damaged.</summary>
    /// <exception cref="FormatTooNewException">The file uses a newer format version.</exception>
    /// <exception cref="FormatTooOldException">The file uses an older format version.</exception>
    public bool MatchesHeader(ReadOnlySpan<byte> header, string file)
    {
        if (
            header.Length < Size
            || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(header[12..]) != Crc32C.Compute(header[..12])
        )
        {
            return false;
        }

        var version = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        if (version > Version)
        {
            throw new FormatTooNewException(file, version, Version);
        }

        if (version > 0 && version < Version)
        {
            throw new FormatTooOldException(file, version, Version);
        }

        return version == Version;
    }
}
