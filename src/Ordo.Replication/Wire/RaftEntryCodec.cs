using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Wire;

/// <summary>A row of entries ↔ bytes, the same in append messages and in records of the log.</summary>
/// <remarks>
/// The count, then term, kind and command of each. Indexes are not written: the entries follow each other.
/// </remarks>
internal static class RaftEntryCodec
{
    public static void Write(ByteWriter writer, ReadOnlySpan<RaftEntry> entries)
    {
        writer.WriteVarUInt64((ulong)entries.Length);
        foreach (ref readonly var entry in entries)
        {
            writer.WriteVarInt64(entry.Term.Value);
            writer.WriteByte((byte)entry.Kind);
            writer.WriteLengthPrefixedBytes(entry.Command.Span);
        }
    }

    /// <summary>
    /// Reads the row behind an entry; commands are slices of <paramref name="bytes"/>, which the reader walks.
    /// </summary>
    public static RaftEntry[] Read(ref ByteReader reader, ReadOnlyMemory<byte> bytes, LogIndex prevLogIndex)
    {
        const int minEntryBytes = 3;
        var count = reader.ReadBoundedVarInt32(reader.RemainingBytes / minEntryBytes);
        var entries = new RaftEntry[count];
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            var term = ReadTerm(ref reader);
            var kind = (EntryKind)reader.ReadByte();
            var length = reader.ReadLengthPrefixedBytes().Length;
            if (kind > EntryKind.ConfigurationChange)
            {
                reader.MarkFailed();
            }

            entries[i] = new RaftEntry(prevLogIndex + i + 1, term, kind, bytes.Slice(reader.Position - length, length));
        }

        return reader.HasFailed ? [] : entries;
    }

    public static LogIndex ReadLogIndex(ref ByteReader reader) => new(ReadNonNegative(ref reader));

    public static Term ReadTerm(ref ByteReader reader) => new(ReadNonNegative(ref reader));

    private static long ReadNonNegative(ref ByteReader reader)
    {
        var value = reader.ReadVarInt64();
        if (value < 0)
        {
            reader.MarkFailed();
        }

        return value;
    }
}
