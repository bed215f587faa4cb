using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>After a restore no sequence gives ids before somebody has said from where on.</summary>
/// <remarks>What was given since the backup is not known, nor which sequences are new since then. So every name waits
/// that was not released, until all are.</remarks>
internal sealed class HeldSequences(ContentHash content)
{
    private readonly SortedSet<string> _released = new(StringComparer.Ordinal);
    private RestoredRow? _backup;

    /// <summary>The time of the backup, in unix milliseconds; null while nothing is held.</summary>
    public long? BackupMs => _backup?.TimeMs;

    public bool Holds(string name) => _backup is not null && !_released.Contains(name);

    public void HoldAll(long timeMs)
    {
        ReleaseAll();
        _backup = new RestoredRow(timeMs);
        content.Add(_backup.Value);
    }

    public void Release(string name)
    {
        if (Holds(name))
        {
            _released.Add(name);
            content.Add(new ReleasedRow(name));
        }
    }

    public void ReleaseAll()
    {
        if (_backup is { } backup)
        {
            content.Remove(backup);
            _backup = null;
        }

        foreach (var name in _released)
        {
            content.Remove(new ReleasedRow(name));
        }

        _released.Clear();
    }

    public IImagePart? Capture() =>
        _backup is { } backup ? new Image(backup, [.. _released.Select(name => new ReleasedRow(name))]) : null;

    /// <summary>
    /// Takes a record out of an image; false when it does not come in the order of names, behind that of the backup.
    /// </summary>
    public bool TryLoad(RecordKind kind, ref ByteReader fields)
    {
        if (kind == RecordKind.Restored)
        {
            var row = new RestoredRow((long)fields.UInt64());
            var isFirst = _backup is null && row.TimeMs is >= 0 and <= CommandCodec.MaxTimeMs && !fields.Failed;
            if (isFirst)
            {
                HoldAll(row.TimeMs);
            }

            return isFirst;
        }

        var name = fields.Raw(fields.Remaining);
        var released = Encoding.ASCII.GetString(name);
        var fits =
            SequenceName.IsValid(name)
            && _backup is not null
            && (_released.Max is not { } last || string.CompareOrdinal(last, released) < 0);
        if (fits)
        {
            Release(released);
        }

        return fits;
    }

    private sealed class Image(RestoredRow backup, ReleasedRow[] released) : IImagePart
    {
        public RecordKind Kind => RecordKind.Restored;

        public void WriteTo(ImageWriter writer)
        {
            writer.Record(backup);
            foreach (ref readonly var row in released.AsSpan())
            {
                writer.Record(row);
            }
        }
    }

    private readonly record struct RestoredRow(long TimeMs) : IRecord
    {
        public void WriteTo(ByteWriter writer)
        {
            writer.Byte((byte)RecordKind.Restored);
            writer.UInt64((ulong)TimeMs);
        }
    }

    private readonly record struct ReleasedRow(string Name) : IRecord
    {
        public void WriteTo(ByteWriter writer)
        {
            writer.Byte((byte)RecordKind.Released);
            Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        }
    }
}
