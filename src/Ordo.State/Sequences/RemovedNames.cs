using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>The removed names, in the order of their removal. <see cref="SequenceTable"/> keeps their hashes.</summary>
internal sealed class RemovedNames
{
    private readonly Dictionary<string, LinkedListNode<RemovedRow>> _byName = [];
    private readonly LinkedList<RemovedRow> _byPosition = [];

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
        var fits =
            (_byPosition.Last is not { } last || last.ValueRef.Position < row.Position)
            && !_byName.ContainsKey(row.Name);
        if (fits)
        {
            _byName.Add(row.Name, _byPosition.AddLast(row));
        }

        return fits;
    }

    public bool TryForget(string name, out RemovedRow row)
    {
        var found = TryFind(name, out row);
        if (found)
        {
            _byPosition.Remove(_byName[name]);
            _byName.Remove(name);
        }

        return found;
    }

    /// <summary>Forgets the name that was removed first, and gives it. There must be one.</summary>
    public RemovedRow ForgetFirst()
    {
        var first = _byPosition.First!.ValueRef;
        _byPosition.RemoveFirst();
        _byName.Remove(first.Name);
        return first;
    }

    public RemovedImage Capture() => new([.. _byPosition]);
}

/// <summary>The removed names at one position, in the order of their removal.</summary>
internal sealed class RemovedImage(RemovedRow[] rows) : IImagePart
{
    public RecordKind Kind => RecordKind.Removed;

    public void WriteTo(ImageWriter writer)
    {
        foreach (ref readonly var row in rows.AsSpan())
        {
            writer.Record(row);
        }
    }
}

/// <summary>
/// A name that was removed: at which position, and the id with which its sequence would have gone on.
/// </summary>
internal readonly record struct RemovedRow(ulong Position, string Name, long NextId) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Removed);
        writer.UInt64(Position);
        writer.Byte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        writer.UInt64((ulong)NextId);
    }

    public static RemovedRow Read(ref ByteReader reader)
    {
        var position = reader.UInt64();
        var name = reader.Raw(reader.Byte());
        var row = new RemovedRow(position, Encoding.ASCII.GetString(name), (long)reader.UInt64());
        if (!SequenceName.IsValid(name) || row.NextId < 0)
        {
            reader.Fail();
        }

        return row;
    }
}
