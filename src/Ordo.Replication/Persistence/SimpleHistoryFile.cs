using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>One immutable file of a <see cref="SimpleHistoryStore"/>.</summary>
/// <remarks>The index is in memory. Items are read from the disk, so that simulated damage has an effect.</remarks>
internal sealed class SimpleHistoryFile : IHistoryReader, IDisposable
{
    public const string NamePrefix = "history-";

    /// <summary>Each value holds the offset, the length and the checksum of an encoded item.</summary>
    private readonly MemoryHistory _index = new();
    private readonly IDiskFile _handle;

    public SimpleHistoryFile(SnapshotStore snapshots, SnapshotFile file)
    {
        File = file;
        try
        {
            var content = new ByteWriter();
            foreach (var bytes in snapshots.Read(file))
            {
                content.WriteBytes(bytes.Span);
            }

            BuildIndex(content.WrittenSpan);
        }
        catch (CorruptSnapshotException damage)
        {
            throw new HistoryReadException(damage.MessageWithoutAdvice, damage);
        }

        _handle = snapshots.Disk.OpenFile(file.Path, FileAccess.Read);
    }

    public SnapshotFile File { get; }

    /// <summary>Returns the content of a file with the retained items. It is empty if there are none.</summary>
    public static ReadOnlyMemory<byte> Encode(IHistoryReader items, HistoryRetention retention)
    {
        var writer = new ByteWriter();
        foreach (var table in Enum.GetValues<HistoryTable>())
        {
            foreach (
                var item in items.ReadAll(table).Where(item => retention.IsRetained(table, item.Key.Scope, item.Stamp))
            )
            {
                writer.WriteLengthPrefixedBytes(item.Value.Span);
                writer.WriteByte((byte)table);
                writer.WriteVarUInt64(item.Key.Scope);
                writer.WriteVarUInt64(item.Key.Partition);
                writer.WriteVarUInt64(item.Key.Offset);
                writer.WriteVarInt64(item.Stamp);
            }
        }

        return writer.WrittenMemory;
    }

    public int Count(HistoryTable table) => _index.ReadAll(table).Count();

    public HistoryItem? Find(HistoryTable table, HistoryKey key) =>
        _index.Find(table, key) is { } entry ? Read(entry) : null;

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        _index.Scan(table, start, isDescending).Select(Read);

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) => _index.ReadAll(table).Select(Read);

    public void Dispose() => _handle.Dispose();

    private void BuildIndex(ReadOnlySpan<byte> content)
    {
        var reader = new ByteReader(content);
        var location = new ByteWriter();
        while (reader.RemainingBytes > 0)
        {
            var start = reader.Position;
            reader.ReadLengthPrefixedBytes();
            var table = (HistoryTable)reader.ReadByte();
            var key = new HistoryKey(reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarUInt64());
            var stamp = reader.ReadVarInt64();
            if (
                reader.HasFailed
                || !Enum.IsDefined(table)
                || !File.Name.StartsWith(NamePrefix, StringComparison.Ordinal)
            )
            {
                throw new HistoryReadException($"'{File.Path}' does not have the format of this history store.");
            }

            location.Clear();
            location.WriteVarInt64(start);
            location.WriteVarInt64(reader.Position - start);
            location.WriteUInt32(Crc32C.Compute(content[start..reader.Position]));
            _index.Add(table, new HistoryItem(key, stamp, location.WrittenMemory));
        }
    }

    private HistoryItem Read(HistoryItem entry)
    {
        var location = new ByteReader(entry.Value.Span);
        var offset = location.ReadVarInt64();
        var bytes = new byte[location.ReadVarInt64()];
        try
        {
            if (_handle.Read(offset, bytes) != bytes.Length || Crc32C.Compute(bytes) != location.ReadUInt32())
            {
                throw new HistoryReadException($"'{File.Path}' is damaged at offset {offset}.");
            }
        }
        catch (IOException failure)
        {
            throw new HistoryReadException($"'{File.Path}' cannot be read. {failure.Message}", failure);
        }

        return entry with
        {
            Value = new ByteReader(bytes).ReadLengthPrefixedBytes().ToArray(),
        };
    }
}
