using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Which command of which member was applied last, so that each takes effect once, in its member's order (PROMISES 12).
/// </summary>
internal sealed class OriginTable(ContentHash content)
{
    private readonly OriginRow[] _rows = new OriginRow[MemberId.Max + 1];
    private int _count;

    /// <summary>The last one applied of a member; boot and number are 0 when there was none.</summary>
    public OriginRow Last(MemberId member) => _rows[member.Value];

    /// <summary>Whether the origin is the next one of its member.</summary>
    public ApplyOutcome Judge(Origin origin)
    {
        ref readonly var last = ref _rows[origin.Member.Value];
        if (origin.Boot < last.Boot)
        {
            return ApplyOutcome.StaleBoot;
        }

        var lastNumber = origin.Boot == last.Boot ? last.Number : 0;
        if (origin.Number <= lastNumber)
        {
            return ApplyOutcome.DuplicateOrigin;
        }

        return origin.Number == lastNumber + 1 ? ApplyOutcome.Applied : ApplyOutcome.OriginGap;
    }

    public void Advance(Origin origin)
    {
        ref var row = ref _rows[origin.Member.Value];
        var next = new OriginRow(origin.Member, origin.Boot, origin.Number);
        if (row.Member.IsNone)
        {
            row = next;
            content.Add(row);
            _count++;
            return;
        }

        content.Replace(ref row, next);
    }

    /// <summary>Other members begin.</summary>
    public void Clear()
    {
        foreach (ref readonly var row in _rows.AsSpan())
        {
            if (!row.Member.IsNone)
            {
                content.Remove(row);
            }
        }

        Array.Clear(_rows);
        _count = 0;
    }

    public OriginRow[] Capture()
    {
        var rows = new OriginRow[_count];
        var at = 0;
        foreach (ref readonly var row in _rows.AsSpan())
        {
            if (!row.Member.IsNone)
            {
                rows[at++] = row;
            }
        }

        return rows;
    }

    /// <summary>Takes a row out of an image; false when it does not come in the order of members.</summary>
    public bool TryLoad(in OriginRow row)
    {
        if (_rows.AsSpan(row.Member.Value).IndexOfAnyExcept(default(OriginRow)) >= 0)
        {
            return false;
        }

        Advance(new Origin(row.Member, row.Boot, row.Number));
        return true;
    }
}

/// <summary>The last command applied of one member: its boot number and its number within that boot.</summary>
internal readonly record struct OriginRow(MemberId Member, ulong Boot, ulong Number) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Origin);
        writer.UInt32((uint)Member.Value);
        writer.UInt64(Boot);
        writer.UInt64(Number);
    }

    public static OriginRow Read(ref ByteReader reader)
    {
        var row = new OriginRow(new MemberId((int)reader.UInt32()), reader.UInt64(), reader.UInt64());
        if (!new Origin(row.Member, row.Boot, row.Number).IsValid)
        {
            reader.Fail();
        }

        return row;
    }
}
