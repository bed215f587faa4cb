using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Remembers the names of removed sequences, so that a request for IDs does not silently recreate them.
/// </summary>
internal sealed class SequenceTombstones(Ledger ledger)
{
    private readonly Dictionary<string, LinkedListNode<TombstoneRow>> _byName = [];
    private readonly Dictionary<ulong, RowList<TombstoneRow>> _byOwner = [];
    private ulong _lastRemovalLogPosition;

    public int Count => _byName.Count;

    public bool TryFind(string name, out TombstoneRow row)
    {
        var found = _byName.TryGetValue(name, out var node);
        row = found ? node!.Value : default;
        return found;
    }

    /// <summary>
    /// Adds the name of a removed sequence. Names must be added in the order of their removal. Returns false for a
    /// duplicate or out-of-order name.
    /// </summary>
    public bool TryAdd(in TombstoneRow row)
    {
        if (row.RemovedAtLogPosition <= _lastRemovalLogPosition || _byName.ContainsKey(row.SequenceName))
        {
            return false;
        }

        if (!_byOwner.TryGetValue(row.OwnerUserId, out var rows))
        {
            rows = _byOwner[row.OwnerUserId] = new(ledger);
        }

        _byName.Add(row.SequenceName, rows.Append(row));
        _lastRemovalLogPosition = row.RemovedAtLogPosition;
        return true;
    }

    public bool TryRemove(string name, out TombstoneRow row)
    {
        var found = TryFind(name, out row);
        if (found)
        {
            _byName.Remove(name, out var node);
            var rows = node!.List!;
            RowList<TombstoneRow>.Delete(node);
            if (rows.Count == 0)
            {
                _byOwner.Remove(row.OwnerUserId);
            }
        }

        return found;
    }

    /// <summary>
    /// Finds the user with the most tombstones, and evicts that user's oldest tombstone. The table must not be empty.
    /// </summary>
    /// <remarks>
    /// After an eviction, a request for IDs can recreate the sequence, which then starts at 1 again. Choosing the user
    /// with the most tombstones keeps one user from pushing out everyone else's by removing many sequences.
    /// </remarks>
    public void EvictOne()
    {
        var oldest = _byOwner.MaxBy(owner => (owner.Value.Count, owner.Key)).Value.First!.Value;
        TryRemove(oldest.SequenceName, out _);
    }

    public ISnapshotPart CaptureSnapshot() =>
        new RowsSnapshotPart<TombstoneRow>([.. _byOwner.Values.SelectMany(rows => rows)], static (x, y) =>
            x.RemovedAtLogPosition.CompareTo(y.RemovedAtLogPosition)
        );
}

/// <summary>The snapshot record of a removed sequence, with the ID that it would have issued next.</summary>
internal readonly record struct TombstoneRow(
    ulong RemovedAtLogPosition,
    string SequenceName,
    long NextId,
    ulong OwnerUserId
) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.RemovedSequence);
        writer.WriteUInt64(RemovedAtLogPosition);
        writer.WriteByte((byte)SequenceName.Length);
        Encoding.ASCII.GetBytes(SequenceName, writer.AppendSpan(SequenceName.Length));
        writer.WriteUInt64((ulong)NextId);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static TombstoneRow Read(ref ByteReader reader)
    {
        var position = reader.ReadUInt64();
        var name = reader.ReadBytes(reader.ReadByte());
        var row = new TombstoneRow(
            position,
            Encoding.ASCII.GetString(name),
            (long)reader.ReadUInt64(),
            reader.ReadVarUInt64()
        );
        if (!ResourceNameRules.IsValid(name) || row.NextId < 0)
        {
            reader.MarkFailed();
        }

        return row;
    }
}
