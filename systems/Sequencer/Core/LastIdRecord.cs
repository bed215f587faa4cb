using Ordo.Primitives;

namespace Ordo.Systems.Sequencer.Core;

/// <summary>The durable state of a node, which is the last ID that it has issued or delivered.</summary>
internal static class LastIdRecord
{
    private const string FormatId = "sequencer-last-id/1";

    /// <returns>The stored ID, or 0 if there are no records.</returns>
    /// <exception cref="FormatException">The records have another format.</exception>
    public static long Read(IReadOnlyList<byte[]> records)
    {
        if (records.Count == 0)
        {
            return 0;
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.ReadString();
        var lastId = (long)reader.ReadVarUInt64();
        return format == FormatId && reader.IsFullyConsumed
            ? lastId
            : throw new FormatException($"The journal's records are not in the expected format {FormatId}.");
    }

    public static byte[] Encode(long lastId)
    {
        var writer = new ByteWriter();
        writer.WriteString(FormatId);
        writer.WriteVarUInt64((ulong)lastId);
        return writer.ToArray();
    }
}
