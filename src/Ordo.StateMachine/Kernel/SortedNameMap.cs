using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>What goes by a name: found by the name's bytes without allocating, and listed in ordinal order.</summary>
internal sealed class SortedNameMap<T>
    where T : class
{
    private readonly Dictionary<string, T> _byName = [];
    private readonly Dictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _byNameSpan;
    private readonly SortedSet<string> _sortedNames = new(StringComparer.Ordinal);

    public SortedNameMap() => _byNameSpan = _byName.GetAlternateLookup<ReadOnlySpan<char>>();

    public int Count => _byName.Count;

    /// <summary>All of them, in no order.</summary>
    public IReadOnlyCollection<T> Values => _byName.Values;

    public void Add(string name, T value)
    {
        _byName.Add(name, value);
        _sortedNames.Add(name);
    }

    public void Remove(string name)
    {
        _byName.Remove(name);
        _sortedNames.Remove(name);
    }

    public bool TryGet(string name, [NotNullWhen(true)] out T? value) => _byName.TryGetValue(name, out value);

    /// <summary>Finds what a name stands for that a command holds.</summary>
    public T? Find(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[ResourceNameRules.MaxLength];
        return _byNameSpan.TryGetValue(text[..Encoding.ASCII.GetChars(name, text)], out var value) ? value : null;
    }

    /// <summary>Those whose names come after <paramref name="after"/>, in ordinal order.</summary>
    public IEnumerable<T> EnumerateAfter(string after) =>
        string.CompareOrdinal(after, "\uFFFF") < 0
            ? _sortedNames.GetViewBetween(after + '\0', "\uFFFF").Select(name => _byName[name]) // No name holds these characters.
            : [];
}
