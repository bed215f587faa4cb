using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups.Format4;

/// <summary>Reads state format 22, and writes format 25. Both frame and hash their records alike.</summary>
internal static class StateFile
{
    private const byte OldVersion = 22;
    private const byte NewVersion = 25;
    private const byte SectionVersion = 1;
    private const byte SectionHeaderKind = 0;
    private const byte EndKind = 255;
    private const int MaxRecordBytes = 3 * 1024 * 1024;
    private const int ChunkBytes = 64 * 1024;

    /// <summary>Lazily reads the records, and verifies their count and hash after the last one.</summary>
    /// <exception cref="InvalidDataException">The state is damaged, or has another format.</exception>
    public static IEnumerable<StateRecord> Read(string path, CancellationToken stop)
    {
        using var input = new BinaryReader(new BufferedStream(File.OpenRead(path), ChunkBytes));
        if (input.ReadByte() is var version and not OldVersion)
        {
            throw new InvalidDataException(
                $"The backup has format version {Format4Manifest.FormatVersion} with state format {version}, but this "
                    + $"version of Ordo converts only state format {OldVersion}. Use the version of Ordo that wrote "
                    + "the backup."
            );
        }

        var hash = new ContentHash();
        var section = "";
        for (var count = 0UL; ; count++)
        {
            stop.ThrowIfCancellationRequested();
            var record = new StateRecord(section, ReadRecord(input));
            if (record.Type.Kind == EndKind)
            {
                Backup.RequireIntact(
                    record.Bytes.SequenceEqual(EncodeEnd(count, hash)) && input.Read(new byte[1]) == 0
                );
                yield break;
            }

            if (record.Type.Kind == SectionHeaderKind)
            {
                section = record.ReadFields().ReadString();
                Backup.RequireIntact(record.Bytes.SequenceEqual(EncodeSectionHeader(section)));
            }
            else
            {
                hash.Add(record);
                yield return record;
            }
        }
    }

    public static void Write(IEnumerable<StateRecord> records, SnapshotWriter output)
    {
        var chunk = new ByteWriter(ChunkBytes);
        chunk.WriteByte(NewVersion);
        var hash = new ContentHash();
        var section = "";
        var count = 0UL;
        foreach (var record in records)
        {
            if (record.Section != section)
            {
                section = record.Section;
                chunk.WriteLengthPrefixedBytes(EncodeSectionHeader(section));
                count++;
            }

            chunk.WriteLengthPrefixedBytes(record.Bytes);
            count++;
            hash.Add(record);
            if (chunk.Length >= ChunkBytes)
            {
                output.Write(chunk.WrittenSpan);
                chunk.Clear();
            }
        }

        chunk.WriteLengthPrefixedBytes(EncodeEnd(count, hash));
        output.Write(chunk.WrittenSpan);
    }

    private static byte[] ReadRecord(BinaryReader input)
    {
        try
        {
            var length = input.Read7BitEncodedInt();
            Backup.RequireIntact(length is > 0 and <= MaxRecordBytes);
            var bytes = new byte[length];
            input.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception malformed) when (malformed is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException(Backup.CorruptMessage, malformed);
        }
    }

    private static byte[] EncodeSectionHeader(string name)
    {
        var writer = new ByteWriter();
        writer.WriteByte(SectionHeaderKind);
        writer.WriteString(name);
        writer.WriteByte(SectionVersion);
        return writer.ToArray();
    }

    private static byte[] EncodeEnd(ulong recordCount, ContentHash hash)
    {
        var writer = new ByteWriter();
        writer.WriteByte(EndKind);
        writer.WriteUInt64(recordCount);
        writer.WriteUInt64(hash.Sum);
        return writer.ToArray();
    }

    /// <summary>Sums the hashes of records. Those of a session, a register or a topic have their own seed.</summary>
    private sealed class ContentHash
    {
        private string _section = "";
        private ulong _seed;

        public ulong Sum { get; private set; }

        public void Add(StateRecord record)
        {
            // The record of a session or a topic has no seed, unlike the records that follow it.
            if (record.Section != _section || record.Type == RecordType.Session || record.Type == RecordType.Topic)
            {
                _section = record.Section;
                _seed = 0;
            }

            var fields = record.ReadFields();
            if (record.Type == RecordType.Register)
            {
                _seed = Hash64.Compute(fields.ReadLengthPrefixedBytes());
            }

            Sum += Hash64.Compute(record.Bytes, _seed);
            if (record.Type == RecordType.Session)
            {
                _seed = fields.ReadUInt64();
            }
            else if (record.Type == RecordType.Topic)
            {
                _seed = Hash64.Compute(Encoding.ASCII.GetBytes("/" + TopicConverter.ReadName(ref fields)));
            }
        }
    }
}
