using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.Client;

/// <summary>Compares an object graph with its deserialized copy, field by field.</summary>
/// <remarks>
/// The comparison uses neither a serializer nor the application's <c>Equals</c>, because both can overlook the very
/// field that was lost. It is iterative, so the depth of the graph does not matter.
/// </remarks>
internal sealed class FieldComparer
{
    private readonly bool _isCommand;
    private readonly Stack<(object Original, object Copy, StateField? Owner)> _pending = new();
    private readonly HashSet<(object, object)> _visited = new(new PairComparer());
    private readonly Dictionary<object, object> _copyOf = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<object> _copies = new(ReferenceEqualityComparer.Instance);
    private (StateField? Owner, string Reason)? _difference;

    private FieldComparer(bool isCommand) => _isCommand = isCommand;

    /// <summary>Compares states, including runtime types, comparers and which mutable objects are shared.</summary>
    /// <returns>A clause that names a field that differs, or null if the states are equal.</returns>
    public static string? FindStateDifference(object original, object? copy) =>
        new FieldComparer(isCommand: false).Run(original, copy);

    /// <summary>
    /// Compares the data of commands. Every replica applies the copy, so the kind of a collection does not matter.
    /// </summary>
    /// <returns>A clause that names a field that differs, or null if the commands are equal.</returns>
    public static string? FindCommandDifference(object original, object? copy) =>
        new FieldComparer(isCommand: true).Run(original, copy);

    private string? Run(object original, object? copy)
    {
        Add(original, copy, owner: null);
        while (_difference is null && _pending.TryPop(out var next))
        {
            Compare(next.Original, next.Copy, next.Owner);
        }

        return _difference is var (owner, reason)
            ? $"{owner?.ToString() ?? TypeShape.Format(original.GetType())} {reason}"
            : null;
    }

    private void Add(object? original, object? copy, StateField? owner)
    {
        if (ReferenceEquals(original, copy) || (_isCommand && copy is JsonElement or JsonNode))
        {
            return;
        }

        if (original is null || copy is null)
        {
            Report(owner, copy is null ? "is null" : "is not null");
        }
        else if (TypeShape.Of(original.GetType()) is not { IsScalar: true, HasIdentity: false })
        {
            _pending.Push((original, copy, owner));
        }
        else if (!Scalars.AreEqual(original, copy))
        {
            Report(owner, "has a different value");
        }
    }

    private void Compare(object original, object copy, StateField? owner)
    {
        var shape = TypeShape.Of(original.GetType());
        var copyShape = TypeShape.Of(copy.GetType());
        if (shape.HasIdentity && !TryVisit(original, copy, shape, owner))
        {
            return;
        }

        if (_isCommand && original is IEnumerable && copy is IEnumerable && (shape != copyShape || !shape.IsScalar))
        {
            CompareItems(ToList((IEnumerable)original), ToList((IEnumerable)copy), copy, copyShape.Collection, owner);
        }
        else if (shape.Type != copyShape.Type)
        {
            Report(owner, $"has type {TypeShape.Format(copyShape.Type)} instead of {TypeShape.Format(shape.Type)}");
        }
        else if (_isCommand && shape.Problem is not null && TypeShape.IsFramework(shape.Type))
        {
            // Only a converter can write a type such as Memory<byte>, and its private fields are not data.
        }
        else if (shape.HasHiddenState)
        {
            Report(owner, "cannot be compared, because it is a pointer or an inline buffer");
        }
        else if (original is Delegate function)
        {
            CompareDelegates(function, (Delegate)copy, owner);
        }
        else if (shape.IsScalar || IsFrameworkValue(shape))
        {
            if (!Scalars.AreEqual(original, copy))
            {
                Report(owner, "has a different value");
            }
        }
        else
        {
            CompareContent(original, copy, shape, owner);
        }
    }

    /// <summary>Whether this is a type such as <c>IPAddress</c>, whose private fields include caches.</summary>
    private static bool IsFrameworkValue(TypeShape shape) =>
        shape.Problem is not null
        && shape.HasValueEquality
        && !shape.Type.IsGenericType
        && TypeShape.IsFramework(shape.Type);

    /// <summary>Returns false if the pair has been compared already, or if it breaks the sharing of objects.</summary>
    private bool TryVisit(object original, object copy, TypeShape shape, StateField? owner)
    {
        if (_isCommand || IsInterchangeable(original, shape))
        {
            return _visited.Add((original, copy));
        }

        var isFirstVisit = _copyOf.TryAdd(original, copy);
        var isConsistent = isFirstVisit ? _copies.Add(copy) : ReferenceEquals(_copyOf[original], copy);
        if (!isConsistent)
        {
            Report(owner, "does not share the same objects with the rest of the state");
        }

        return isFirstVisit && isConsistent;
    }

    /// <summary>Whether the object cannot change, so that an equal copy serves as well as a shared reference.</summary>
    private static bool IsInterchangeable(object value, TypeShape shape)
    {
        if (value is Array { Length: 0 } or Delegate)
        {
            return true;
        }

        return shape.Collection?.IsImmutable
            ?? (shape.HasValueEquality && Array.TrueForAll(shape.Fields, field => field.Info.IsInitOnly));
    }

    private void CompareContent(object original, object copy, TypeShape shape, StateField? owner)
    {
        foreach (var field in shape.Fields)
        {
            if (!_isCommand || !field.IsJsonIgnored)
            {
                Add(field.Info.GetValue(original), field.Info.GetValue(copy), field.Within(owner));
            }
        }

        if (shape.Collection is not { } collection)
        {
            return;
        }

        foreach (var (left, right) in collection.GetArguments(original).Zip(collection.GetArguments(copy)))
        {
            if (left is int ? !left.Equals(right) : left?.GetType() != right?.GetType())
            {
                Report(owner, left is int ? "has a different length" : "has a different comparer");
            }

            Add(left, right, owner);
        }

        var items = ToList(collection.GetItems(copy));
        CompareItems(ToList(collection.GetItems(original)), items, copy, collection, owner);
        if (collection.Contains is { } contains && !items.TrueForAll(item => contains(copy, item)))
        {
            Report(owner, "cannot find its own keys");
        }
    }

    private void CompareItems(
        List<object?> originals,
        List<object?> copies,
        object copy,
        CollectionShape? collection,
        StateField? owner
    )
    {
        if (originals.Count != copies.Count)
        {
            Report(owner, $"has {copies.Count} items instead of {originals.Count}");
            return;
        }

        // A hash table has no defined order, so its items are paired by key. Keys that are compared by reference are
        // not found in the copy, and are paired by position.
        if (collection?.CreateFinder?.Invoke(copy) is { } find)
        {
            var found = originals.ConvertAll(item => find(item));
            var isComplete = found.Zip(originals).All(pair => pair.First is not null || pair.Second is null);
            copies = isComplete && originals.Contains(null) == copies.Contains(null) ? found : copies;
        }

        for (var index = 0; index < originals.Count; index++)
        {
            Add(originals[index], copies[index], owner);
        }
    }

    private void CompareDelegates(Delegate original, Delegate copy, StateField? owner)
    {
        var (originals, copies) = (original.GetInvocationList(), copy.GetInvocationList());
        if (!originals.Select(each => each.Method).SequenceEqual(copies.Select(each => each.Method)))
        {
            Report(owner, "calls a different method");
        }

        foreach (var (left, right) in originals.Zip(copies))
        {
            Add(left.Target, right.Target, owner);
        }
    }

    private static List<object?> ToList(IEnumerable items) => [.. items.Cast<object?>()];

    private void Report(StateField? owner, string reason) => _difference ??= (owner, reason);

    private sealed class PairComparer : IEqualityComparer<(object, object)>
    {
        public bool Equals((object, object) x, (object, object) y) =>
            ReferenceEquals(x.Item1, y.Item1) && ReferenceEquals(x.Item2, y.Item2);

        public int GetHashCode((object, object) pair) =>
            HashCode.Combine(RuntimeHelpers.GetHashCode(pair.Item1), RuntimeHelpers.GetHashCode(pair.Item2));
    }
}
