using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.Client;

/// <summary>Compares an object graph with its deserialized copy, field by field.</summary>
/// <remarks>
/// The comparison uses neither a serializer nor the application's <c>Equals</c>, because either could ignore a field
/// that serialization has lost. It does not use recursion, so a deep graph cannot overflow the stack.
/// </remarks>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed class ObjectGraphComparer
{
    private readonly bool _isComparingCommands;
    private readonly Stack<(object Original, object Copy, StateField? Owner)> _pendingPairs = new();
    private readonly HashSet<(object, object)> _visitedPairs = new(new ReferencePairComparer());
    private readonly Dictionary<object, object> _copyByOriginal = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<object> _visitedCopies = new(ReferenceEqualityComparer.Instance);
    private (StateField? Owner, string Reason)? _firstDifference;

    private ObjectGraphComparer(bool isCommand) => _isComparingCommands = isCommand;

    /// <summary>Compares states, including runtime types, comparers and which mutable objects are shared.</summary>
    /// <returns>Text for an error message that names the differing field, or null if the states are equal.</returns>
    /// <exception cref="NotSupportedException">A comparer depends on the culture.</exception>
    public static string? FindStateDifference(object original, object? copy) =>
        new ObjectGraphComparer(isCommand: false).FindDifference(original, copy);

    /// <summary>
    /// Compares a command with its deserialized copy, ignoring differences between collection types such as an array
    /// and a list. Such a difference cannot make replicas diverge, because every replica applies the copy, including
    /// the one that submitted the command.
    /// </summary>
    /// <returns>Text for an error message that names the differing field, or null if the commands are equal.</returns>
    public static string? FindCommandDifference(object original, object? copy) =>
        new ObjectGraphComparer(isCommand: true).FindDifference(original, copy);

    private string? FindDifference(object original, object? copy)
    {
        CompareOrEnqueue(original, copy, owner: null);
        while (_firstDifference is null && _pendingPairs.TryPop(out var next))
        {
            Compare(next.Original, next.Copy, next.Owner);
        }

        return _firstDifference is var (owner, reason)
            ? $"{owner?.ToString() ?? TypeShape.FormatTypeName(original.GetType())} {reason}"
            : null;
    }

    private void CompareOrEnqueue(object? original, object? copy, StateField? owner)
    {
        if (!_isComparingCommands && original is not null && TypeShape.HasCultureDependentComparer(original))
        {
            throw CultureDependence.CreateException(owner?.ToString() ?? TypeShape.FormatTypeName(original.GetType()));
        }

        if (ReferenceEquals(original, copy) || (_isComparingCommands && copy is JsonElement or JsonNode))
        {
            return;
        }

        if (original is null || copy is null)
        {
            RecordFirstDifference(owner, copy is null ? "is null" : "is not null");
        }
        else if (TypeShape.ForType(original.GetType()) is not { IsScalar: true, HasReferenceIdentity: false })
        {
            _pendingPairs.Push((original, copy, owner));
        }
        else if (!ScalarSerializer.AreEqual(original, copy))
        {
            RecordFirstDifference(owner, "has a different value");
        }
    }

    private void Compare(object original, object copy, StateField? owner)
    {
        var shape = TypeShape.ForType(original.GetType());
        var copyShape = TypeShape.ForType(copy.GetType());
        if (shape.HasReferenceIdentity && !TryVisit(original, copy, shape, owner))
        {
            return;
        }

        if (
            _isComparingCommands
            && original is IEnumerable
            && copy is IEnumerable
            && (shape != copyShape || !shape.IsScalar)
        )
        {
            CompareItems(
                ToList((IEnumerable)original),
                ToList((IEnumerable)copy),
                copy,
                copyShape.CollectionShape,
                owner
            );
        }
        else if (shape.Type != copyShape.Type)
        {
            RecordFirstDifference(
                owner,
                $"has type {TypeShape.FormatTypeName(copyShape.Type)} instead of {TypeShape.FormatTypeName(shape.Type)}"
            );
        }
        else if (_isComparingCommands && shape.UnsupportedReason is not null && TypeShape.IsFrameworkType(shape.Type))
        {
            // Skip framework types such as Memory<byte>. A JSON converter serializes them, and their private fields can
            // differ even if their content is equal.
        }
        else if (shape.IsPointerOrInlineBuffer)
        {
            RecordFirstDifference(owner, "cannot be compared, because it is a pointer or an inline buffer");
        }
        else if (original is Delegate function)
        {
            CompareDelegates(function, (Delegate)copy, owner);
        }
        else if (shape.IsScalar || IsOpaqueEquatableFrameworkType(shape))
        {
            if (!ScalarSerializer.AreEqual(original, copy))
            {
                RecordFirstDifference(owner, "has a different value");
            }
        }
        else
        {
            CompareContents(original, copy, shape, owner);
        }
    }

    /// <summary>
    /// Returns whether a framework type, such as <c>IPAddress</c>, must be compared with its own <c>Equals</c>. Its
    /// private fields may include caches that differ between equal values.
    /// </summary>
    private static bool IsOpaqueEquatableFrameworkType(TypeShape shape) =>
        shape.UnsupportedReason is not null
        && shape.HasValueEquality
        && !shape.Type.IsGenericType
        && TypeShape.IsFrameworkType(shape.Type);

    /// <summary>
    /// Marks a pair of objects as visited, and returns whether their contents still need to be compared. It records a
    /// difference if deserialization duplicated a shared mutable object, or merged two separate objects into one.
    /// </summary>
    private bool TryVisit(object original, object copy, TypeShape shape, StateField? owner)
    {
        if (_isComparingCommands || IsImmutableValue(original, shape))
        {
            return _visitedPairs.Add((original, copy));
        }

        var isFirstVisit = _copyByOriginal.TryAdd(original, copy);
        var isConsistent = isFirstVisit ? _visitedCopies.Add(copy) : ReferenceEquals(_copyByOriginal[original], copy);
        if (!isConsistent)
        {
            RecordFirstDifference(
                owner,
                "does not share objects with the rest of the state as it did before (one shared object "
                    + "became separate copies, or separate objects became one)"
            );
        }

        return isFirstVisit && isConsistent;
    }

    /// <summary>Whether the object cannot change, so that an equal copy serves as well as a shared reference.</summary>
    private static bool IsImmutableValue(object value, TypeShape shape)
    {
        if (value is Array { Length: 0 } or Delegate)
        {
            return true;
        }

        return shape.CollectionShape?.IsImmutable
            ?? (
                shape.HasValueEquality && Array.TrueForAll(shape.SerializedFields, field => field.FieldInfo.IsInitOnly)
            );
    }

    private void CompareContents(object original, object copy, TypeShape shape, StateField? owner)
    {
        foreach (var field in shape.SerializedFields)
        {
            if (!_isComparingCommands || !field.IsJsonIgnored)
            {
                CompareOrEnqueue(
                    field.FieldInfo.GetValue(original),
                    field.FieldInfo.GetValue(copy),
                    field.GetFieldForErrorMessage(owner)
                );
            }
        }

        if (shape.CollectionShape is not { } collection)
        {
            return;
        }

        foreach (
            var (left, right) in collection
                .GetConstructorArguments(original)
                .Zip(collection.GetConstructorArguments(copy))
        )
        {
            if (left is int ? !left.Equals(right) : left?.GetType() != right?.GetType())
            {
                RecordFirstDifference(owner, left is int ? "has a different length" : "has a different comparer");
            }

            CompareOrEnqueue(left, right, owner);
        }

        var items = ToList(collection.GetItems(copy));
        CompareItems(ToList(collection.GetItems(original)), items, copy, collection, owner);
        if (collection.ContainsItem is { } contains && !items.TrueForAll(item => contains(copy, item)))
        {
            RecordFirstDifference(
                owner,
                "contains keys that can no longer be looked up (check the keys' Equals and GetHashCode methods and "
                    + "the collection's comparer)"
            );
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
            RecordFirstDifference(owner, $"has {copies.Count} items instead of {originals.Count}");
            return;
        }

        // A hash table has no defined order, so match each original item with the copied item that has the same key.
        // That lookup fails if keys are compared by reference. In that case, match the items by position.
        if (collection?.CreateItemLookupByKey?.Invoke(copy) is { } find)
        {
            var found = originals.ConvertAll(item => find(item));
            var isComplete = found.Zip(originals).All(pair => pair.First is not null || pair.Second is null);
            copies = isComplete && originals.Contains(null) == copies.Contains(null) ? found : copies;
        }

        for (var index = 0; index < originals.Count; index++)
        {
            CompareOrEnqueue(originals[index], copies[index], owner);
        }
    }

    private void CompareDelegates(Delegate original, Delegate copy, StateField? owner)
    {
        var (originals, copies) = (original.GetInvocationList(), copy.GetInvocationList());
        if (!originals.Select(handler => handler.Method).SequenceEqual(copies.Select(handler => handler.Method)))
        {
            RecordFirstDifference(owner, "calls a different method");
        }

        foreach (var (left, right) in originals.Zip(copies))
        {
            CompareOrEnqueue(left.Target, right.Target, owner);
        }
    }

    private static List<object?> ToList(IEnumerable items) => [.. items.Cast<object?>()];

    private void RecordFirstDifference(StateField? owner, string reason) => _firstDifference ??= (owner, reason);

    private sealed class ReferencePairComparer : IEqualityComparer<(object, object)>
    {
        public bool Equals((object, object) x, (object, object) y) =>
            ReferenceEquals(x.Item1, y.Item1) && ReferenceEquals(x.Item2, y.Item2);

        public int GetHashCode((object, object) pair) =>
            HashCode.Combine(RuntimeHelpers.GetHashCode(pair.Item1), RuntimeHelpers.GetHashCode(pair.Item2));
    }
}
