using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Remembers when each user name was last revoked.</summary>
/// <remarks>
/// A certificate identifies its user by name alone. Without this table, creating a revoked name again would make the
/// certificates of the earlier user valid again.
/// </remarks>
internal sealed class Revocations(ContentHash content)
{
    internal const int MaxNames = 10_000;

    /// <summary>The entry for all names whose revocations were evicted or lost. No user has this name.</summary>
    private const string Evicted = "";

    private readonly SortedDictionary<string, long> _timeMsByName = new(StringComparer.Ordinal);

    /// <summary>Returns the latest time at which a name may have been revoked, or 0 if it never was.</summary>
    public long LastTimeMsOf(string name) =>
        Math.Max(_timeMsByName.GetValueOrDefault(name), _timeMsByName.GetValueOrDefault(Evicted));

    /// <summary>Records a revocation. If the table is full, the oldest entry applies to every name instead.</summary>
    public void Add(string name, long timeMs)
    {
        Raise(name, timeMs);
        while (_timeMsByName.Count > MaxNames)
        {
            var oldest = _timeMsByName.Where(entry => entry.Key != Evicted).MinBy(entry => entry.Value);
            Remove(oldest.Key);
            Raise(Evicted, oldest.Value);
        }
    }

    /// <summary>Records that any name may have been revoked up to this time.</summary>
    public void AddForAllNames(long timeMs) => Add(Evicted, timeMs);

    public IImagePart Capture() => new Image([.. _timeMsByName.Select(entry => new Row(entry.Key, entry.Value))]);

    public bool TryLoad(ref ByteReader fields)
    {
        var name = fields.Text();
        var timeMs = (long)fields.Var();
        var isValid = !fields.Failed && timeMs >= 0 && _timeMsByName.Count < MaxNames;
        if (!isValid || !_timeMsByName.TryAdd(name, timeMs))
        {
            return false;
        }

        content.Add(new Row(name, timeMs));
        return true;
    }

    private void Raise(string name, long timeMs)
    {
        var latest = Math.Max(timeMs, _timeMsByName.GetValueOrDefault(name));
        Remove(name);
        _timeMsByName.Add(name, latest);
        content.Add(new Row(name, latest));
    }

    private void Remove(string name)
    {
        if (_timeMsByName.Remove(name, out var timeMs))
        {
            content.Remove(new Row(name, timeMs));
        }
    }

    private readonly record struct Row(string Name, long TimeMs) : IRecord
    {
        public void WriteTo(ByteWriter writer)
        {
            writer.Byte((byte)RecordKind.Revocation);
            writer.Text(Name);
            writer.Var((ulong)TimeMs);
        }
    }

    private sealed class Image(Row[] rows) : IImagePart
    {
        public RecordKind Kind => RecordKind.Revocation;

        public void WriteTo(ImageWriter writer) => Array.ForEach(rows, row => writer.Record(row));
    }
}
