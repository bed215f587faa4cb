using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The removed names, in the order of their removal. <see cref="SequenceTable"/> keeps their hashes.</summary>
internal sealed class RemovedNames
{
    private readonly Dictionary<string, LinkedListNode<RemovedRow>> _byName = [];
    private readonly Dictionary<ulong, LinkedList<RemovedRow>> _byOwner = [];
    private ulong _lastPosition;

    public int Count => _byName.Count;

    /// <summary>All names, in no particular order.</summary>
    public IEnumerable<string> Names => _byName.Keys;

    public bool TryFind(string name, out RemovedRow row)
    {
        var found = _byName.TryGetValue(name, out var node);
        row = found ? node!.ValueRef : default;
        return found;
    }

    /// <summary>Adds a name; false when it is there, or was not removed later than all others.</summary>
    public bool TryAdd(in RemovedRow row)
    {
        if (row.Position <= _lastPosition || _byName.ContainsKey(row.Name))
        {
            return false;
        }

        if (!_byOwner.TryGetValue(row.Owner, out var rows))
        {
            rows = _byOwner[row.Owner] = [];
        }

        _byName.Add(row.Name, rows.AddLast(row));
        _lastPosition = row.Position;
        return true;
    }

    public bool TryForget(string name, out RemovedRow row)
    {
        var found = TryFind(name, out row);
        if (found)
        {
            _byName.Remove(name, out var node);
            var rows = node!.List!;
            rows.Remove(node);
            if (rows.Count == 0)
            {
                _byOwner.Remove(row.Owner);
            }
        }

        return found;
    }

    /// <summary>
    /// Forgets the oldest name of the user who has removed the most, and returns it. There must be one.
    /// </summary>
    /// <remarks>
    /// A forgotten name starts at 1 again, so one user must not be able to push out the names of others.
    /// </remarks>
    public RemovedRow ForgetOne()
    {
        var oldest = _byOwner.MaxBy(owner => (owner.Value.Count, owner.Key)).Value.First!.Value;
        TryForget(oldest.Name, out _);
        return oldest;
    }

    public RemovedImage Capture() => new([.. _byOwner.Values.SelectMany(rows => rows)]);
}

/// <summary>The removed names at one position. They are written in the order of their removal.</summary>
internal sealed class RemovedImage(RemovedRow[] rows) : IImagePart
{
    public RecordKind Kind => RecordKind.Removed;

    public void WriteTo(ImageWriter writer)
    {
        Array.Sort(rows, static (x, y) => x.Position.CompareTo(y.Position));
        foreach (ref readonly var row in rows.AsSpan())
        {
            writer.Record(row);
        }
    }
}

/// <summary>
/// A name that was removed: at which position, and the id with which its sequence would have gone on.
/// </summary>
internal readonly record struct RemovedRow(ulong Position, string Name, long NextId, ulong Owner) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Removed);
        writer.UInt64(Position);
        writer.Byte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        writer.UInt64((ulong)NextId);
        writer.Var(Owner);
    }

    public static RemovedRow Read(ref ByteReader reader)
    {
        var position = reader.UInt64();
        var name = reader.Raw(reader.Byte());
        var row = new RemovedRow(position, Encoding.ASCII.GetString(name), (long)reader.UInt64(), reader.Var());
        if (!SequenceName.IsValid(name) || row.NextId < 0)
        {
            reader.Fail();
        }

        return row;
    }
}
