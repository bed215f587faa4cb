using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>Encodes and decodes the registry's table.</summary>
internal static class RegistryTableCodec
{
    // The file starts with these eight bytes, which spell "ACHRDREG" in ASCII.
    private const ulong Magic = 0x47455244_52484341;
    private const uint FormatVersion = 1;
    private const int ChecksumOffset = 12;
    private const int HeaderBytes = 16;

    public static byte[] Encode(RegistryTable table)
    {
        var writer = new ByteWriter(HeaderBytes + (32 * table.Nodes.Count));
        writer.WriteUInt64(Magic);
        writer.WriteUInt32(FormatVersion);
        writer.WriteUInt32(0);
        writer.WriteByte((byte)table.IdBits);
        writer.WriteVarUInt64(table.Version);
        writer.WriteVarUInt64((ulong)table.IdGeneratorPosition);
        writer.WriteVarUInt64((ulong)table.Nodes.Count);
        foreach (var node in table.Nodes)
        {
            writer.WriteVarUInt64((ulong)node.Id);
            writer.WriteString(node.Address);
        }

        BitConverter.TryWriteBytes(
            writer.GetWrittenSlice(ChecksumOffset, 4),
            Crc32C.Compute(writer.WrittenSpan[HeaderBytes..])
        );
        return writer.ToArray();
    }

    /// <summary>Decodes a table, or returns null if any part of the data is invalid.</summary>
    /// <param name="error">Why the data is invalid, or null on success.</param>
    public static RegistryTable? TryDecode(ReadOnlySpan<byte> bytes, out string? error)
    {
        var reader = new ByteReader(bytes);
        var (magic, format, checksum) = (reader.ReadUInt64(), reader.ReadUInt32(), reader.ReadUInt32());
        if (reader.HasFailed || magic != Magic)
        {
            error = "the file header is invalid";
            return null;
        }

        if (format != FormatVersion)
        {
            error = $"the format version is {format}, but only version {FormatVersion} is supported";
            return null;
        }

        var table = Crc32C.Compute(bytes[HeaderBytes..]) == checksum ? ReadTable(ref reader) : null;
        error = table is null ? "the checksum or content is invalid" : null;
        return table;
    }

    private static RegistryTable? ReadTable(ref ByteReader reader)
    {
        var (bits, version, idGeneratorPosition) = (reader.ReadByte(), reader.ReadVarUInt64(), reader.ReadVarUInt64());
        var count = reader.ReadBoundedVarInt32(RegistryTable.MaxNodes);
        var nodes = new List<RegisteredNode>(reader.HasFailed ? 0 : count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            nodes.Add(new RegisteredNode(reader.ReadBoundedVarInt32(int.MaxValue), reader.ReadString()));
        }

        return reader.IsFullyConsumed && idGeneratorPosition <= long.MaxValue
            ? RegistryTable.Restore(bits, version, (long)idGeneratorPosition, nodes)
            : null;
    }
}
