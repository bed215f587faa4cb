using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups.Format4;

/// <summary>Adds an empty subject to the entries and voids of registers, and drops the checkpoints.</summary>
/// <remarks>
/// The hashes in the working state are not computed anew. Each one changes by the difference between the new and the
/// old items. <see cref="OrdoState.VerifyHistory"/> therefore accepts the copy only if the items of the original
/// matched the hashes of the original.
/// </remarks>
internal sealed class HistoryConverter
{
    /// <summary>How much converted history is in memory at once.</summary>
    private const int MaxBatchBytes = 32 * 1024 * 1024;

    /// <summary>The encoding of an empty string.</summary>
    private const byte EmptySubject = 0;

    private readonly HashSet<ulong> _registerScopes = [];
    private readonly HashSet<ulong> _checkpointScopes = [];

    /// <summary>What the conversion adds to the hashes of each period that a register has not trimmed.</summary>
    private readonly Dictionary<(ulong Scope, long Stamp), ulong> _hashChangeByPeriod = [];

    /// <summary>Learns which items belong to whom. Call it for each record of the original state first.</summary>
    public void ReadLayout(StateRecord record)
    {
        var fields = record.ReadFields();
        if (record.Type == RecordType.Scope)
        {
            var (scope, name) = (fields.ReadVarUInt64(), fields.ReadString());
            if (name.StartsWith("checkpoint/", StringComparison.Ordinal))
            {
                _checkpointScopes.Add(scope);
            }
            else if (!name.Contains('/', StringComparison.Ordinal))
            {
                // The scopes of topics have a slash. Those of plain sequences have no records to convert.
                _registerScopes.Add(scope);
            }
        }
        else if (record.Type == RecordType.Bucket)
        {
            var (scope, stamp) = (fields.ReadVarUInt64(), fields.ReadVarInt64());
            if (_registerScopes.Contains(scope))
            {
                _hashChangeByPeriod[(scope, stamp)] = 0;
            }
        }
    }

    /// <summary>Overwrites the records of registers in the store, and returns its new files.</summary>
    /// <remarks>Keys and messages have not changed, so their files are not rewritten.</remarks>
    public IReadOnlyList<SnapshotFile> ConvertItems(
        SnapshotStore snapshots,
        IReadOnlyList<SnapshotFile> files,
        CancellationToken stop
    )
    {
        using var store = DataDirectories.OpenHistoryStore(snapshots, files);
        var batch = new MemoryHistory();
        foreach (var item in store.ReadAll(HistoryTable.Records))
        {
            stop.ThrowIfCancellationRequested();
            var period = (item.Key.Scope, item.Stamp);
            if (!_hashChangeByPeriod.ContainsKey(period))
            {
                continue; // The item belongs to the index of the audit log, or has been deleted.
            }

            var converted = item with { Value = AddSubject(item.Value.Span) };
            _hashChangeByPeriod[period] += ComputeHash(converted) - ComputeHash(item);
            batch.Add(HistoryTable.Records, converted);
            if (batch.SizeBytes >= MaxBatchBytes)
            {
                SaveBatch();
            }
        }

        if (batch.SizeBytes > 0)
        {
            SaveBatch();
        }

        return files;

        void SaveBatch()
        {
            var update = new HistoryUpdate(store, [new FrozenTail(batch)], HistoryRetention.All, Counts: default);
            files = store.Save(update, snapshots, stop);
            snapshots.DeleteUnusedFiles();
            batch = new MemoryHistory();
        }
    }

    /// <summary>Converts a record of the section "history". Call it after <see cref="ConvertItems"/>.</summary>
    public StateRecord? ConvertOrDrop(StateRecord record)
    {
        if (record.Type != RecordType.Scope && record.Type != RecordType.Bucket)
        {
            return record;
        }

        // The items of a scope count as deleted once the state no longer lists that scope.
        var scope = record.ReadFields().ReadVarUInt64();
        if (_checkpointScopes.Contains(scope))
        {
            return null;
        }

        return record.Type == RecordType.Bucket && _registerScopes.Contains(scope) ? ConvertBucket(record) : record;
    }

    private static byte[] AddSubject(ReadOnlySpan<byte> entry)
    {
        var fields = new ByteReader(entry);
        fields.ReadByte(); // The kind.
        fields.ReadVarUInt64(); // The log position.
        fields.ReadVarUInt64(); // The time.
        fields.ReadLengthPrefixedBytes(); // The name of the user.
        Backup.RequireIntact(!fields.HasFailed);
        return [.. entry[..fields.Position], EmptySubject, .. entry[fields.Position..]];
    }

    private static ulong ComputeHash(in HistoryItem item)
    {
        ReadOnlySpan<ulong> header = [item.Key.Scope, item.Key.Partition, item.Key.Offset, (ulong)item.Stamp];
        return Hash64.Compute(item.Value.Span, Hash64.Compute(MemoryMarshal.AsBytes(header)));
    }

    private StateRecord ConvertBucket(StateRecord bucket)
    {
        var fields = bucket.ReadFields();
        var period = (fields.ReadVarUInt64(), fields.ReadVarInt64());
        fields.ReadVarUInt64(); // The owner.
        var recordCount = fields.ReadVarUInt64();
        fields.ReadVarUInt64(); // The number of permanent keys.
        fields.ReadVarUInt64(); // The number of expiring keys.
        fields.ReadVarUInt64(); // The number of messages.
        var start = fields.Position;
        var (valueBytes, hashSum) = (fields.ReadVarUInt64(), fields.ReadUInt64());
        Backup.RequireIntact(fields.IsFullyConsumed);

        // A period has one bucket for each user, but an item does not store the ID of its user. The first bucket takes
        // the whole change, which is enough because the buckets of a period are verified and deleted together.
        _hashChangeByPeriod.Remove(period, out var hashChange);
        var totals = new ByteWriter();
        totals.WriteVarUInt64(valueBytes + (recordCount * sizeof(byte)));
        totals.WriteUInt64(hashSum + hashChange);
        return bucket.ReplaceFields(start, fields.Position, totals.WrittenSpan);
    }
}
