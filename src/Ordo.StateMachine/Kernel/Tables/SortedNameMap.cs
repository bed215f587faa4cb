using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>A map from resource names to values, with allocation-free lookups and sorted listing.</summary>
internal sealed class SortedNameMap<T>
    where T : class
{
    /// <summary>Limits the work that one change or listing may have to catch up on.</summary>
    private const int MaxUnsortedChanges = 1024;

    private readonly Dictionary<string, T> _byName = [];
    private readonly Dictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _byNameSpan;
    private readonly SortedSet<string> _sortedNames = new(StringComparer.Ordinal);

    /// <summary>
    /// The names that have been added or removed since <see cref="_sortedNames"/> was updated. A name that is added and
    /// soon removed again, as that of a lock is, never enters the sorted set.
    /// </summary>
    private readonly HashSet<string> _unsortedChanges = [];

    public SortedNameMap() => _byNameSpan = _byName.GetAlternateLookup<ReadOnlySpan<char>>();

    public int Count => _byName.Count;

    /// <summary>All values, in no particular order.</summary>
    public IReadOnlyCollection<T> Values => _byName.Values;

    public void Add(string name, T value)
    {
        _byName.Add(name, value);
        RecordChange(name);
    }

    /// <summary>Removes a value, and deletes the records that it holds.</summary>
    public void Remove(string name)
    {
        if (_byName.Remove(name, out var value))
        {
            RecordChange(name);
            (value as IDeletable)?.Delete();
        }
    }

    public bool TryGet(string name, [NotNullWhen(true)] out T? value) => _byName.TryGetValue(name, out value);

    /// <summary>
    /// Looks up a name that is given as ASCII bytes, as in an encoded command. Returns null if the map lacks the name.
    /// </summary>
    public T? Find(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[ResourceNameRules.MaxLength];
        return _byNameSpan.TryGetValue(text[..Encoding.ASCII.GetChars(name, text)], out var value) ? value : null;
    }

    /// <summary>Returns the values whose names follow <paramref name="after"/>, in ordinal order.</summary>
    /// <remarks>
    /// The range starts at the given name followed by U+0000, which is the smallest text that sorts after that name. It
    /// ends at U+FFFF, which sorts after every valid name. This method updates the index, so only the thread that
    /// owns the state may call it.
    /// </remarks>
    public IEnumerable<T> EnumerateAfter(string after)
    {
        SortChanges();
        return string.CompareOrdinal(after, "\uFFFF") < 0
            ? _sortedNames.GetViewBetween(after + '\0', "\uFFFF").Select(name => _byName[name])
            : [];
    }

    private void RecordChange(string name)
    {
        // A second change of a name undoes the first.
        if (!_unsortedChanges.Remove(name))
        {
            _unsortedChanges.Add(name);
        }

        if (_unsortedChanges.Count > MaxUnsortedChanges)
        {
            SortChanges();
        }
    }

    private void SortChanges()
    {
        foreach (var name in _unsortedChanges)
        {
            if (_byName.ContainsKey(name))
            {
                _sortedNames.Add(name);
            }
            else
            {
                _sortedNames.Remove(name);
            }
        }

        _unsortedChanges.Clear();
    }
}
