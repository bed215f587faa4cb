using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Wire;

/// <summary>Encodes consecutive Raft entries for append messages and log records.</summary>
/// <remarks>
/// The encoding starts with the entry count, followed by the term, kind and command of each entry. Indexes are omitted
/// because they are consecutive.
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
    /// Reads the entries that follow <paramref name="prevLogIndex"/>. The commands are slices of
    /// <paramref name="bytes"/>, which must be the buffer of the reader.
    /// </summary>
    public static RaftEntry[] Read(ref ByteReader reader, ReadOnlyMemory<byte> bytes, LogIndex prevLogIndex)
    {
        const int minEntryBytes = 3;
        var count = reader.ReadBoundedVarInt32(reader.RemainingBytes / minEntryBytes);
        if (prevLogIndex.Value > long.MaxValue - count)
        {
            reader.MarkFailed();
        }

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
