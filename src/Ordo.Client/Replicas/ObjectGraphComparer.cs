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
    private const string RestoreRemedy =
        "Make the serializer restore it exactly, for example with [JsonInclude] on a private field, or mark it "
        + "[JsonIgnore] if it is not data.";

    private readonly bool _isComparingCommands;
    private readonly Stack<(object? Original, object? Copy, string Member)> _pendingPairs = new();
    private readonly HashSet<(object, object)> _visitedPairs = new(new ReferencePairComparer());
    private readonly HashSet<object> _visitedMutableObjects = new(ReferenceEqualityComparer.Instance);

    private ObjectGraphComparer(bool isCommand) => _isComparingCommands = isCommand;

    /// <summary>Compares states, including runtime types, comparers and which mutable objects are shared.</summary>
    /// <returns>Text that names the differing member and a remedy, or null if the states are equal.</returns>
    public static string? FindStateDifference(object original, object? copy) =>
        new ObjectGraphComparer(isCommand: false).FindDifference(original, copy);

    /// <summary>
    /// Compares a command with its copy. Collection types, comparers and shared objects may differ. That cannot make
    /// replicas diverge, because every replica applies the copy, including the one that submitted the command.
    /// </summary>
    /// <returns>Text that names the differing member and a remedy, or null if the commands are equal.</returns>
    public static string? FindCommandDifference(object original, object? copy) =>
        new ObjectGraphComparer(isCommand: true).FindDifference(original, copy);

    private string? FindDifference(object original, object? copy)
    {
        _pendingPairs.Push((original, copy, TypeShape.Of(original).Name));
        while (_pendingPairs.TryPop(out var next))
        {
            var difference = FindMachineDependence(next.Copy) ?? Compare(next.Original, next.Copy, next.Member);
            if (difference is not null)
            {
                return $"{next.Member} {difference}";
            }
        }

        return null;
    }

    /// <summary>Finds values that survive a round trip here, but could change on another machine.</summary>
    private static string? FindMachineDependence(object? value)
    {
        if (value is DateTime { Kind: DateTimeKind.Local })
        {
            return "is a local time, which depends on the machine's time zone. Use UTC or a DateTimeOffset.";
        }

        var comparers = value is null ? [] : TypeShape.Of(value).Comparers;
        return comparers.Any(property => DependsOnCulture(property.GetValue(value)))
            ? "has a comparer that depends on the machine's culture. Create the collection with an ordinal comparer, "
                + "such as StringComparer.Ordinal, in the initializer of a get-only property."
            : null;
    }

    /// <summary>The invariant culture counts too, because its rules depend on the version of ICU.</summary>
    private static bool DependsOnCulture(object? comparer)
    {
        if (comparer is StringComparer strings)
        {
            return StringComparer.IsWellKnownCultureAwareComparer(strings, out _, out _);
        }

        return comparer?.GetType().BaseType is { } baseType
            && TypeShape.IsConstructedFrom(baseType, typeof(Comparer<>))
            && ReferenceEquals(comparer, baseType.GetProperty("Default")!.GetValue(null))
            && MayContainStrings(baseType.GenericTypeArguments[0]);
    }

    private static bool MayContainStrings(Type keyType)
    {
        var isWrapper = keyType.IsAssignableTo(typeof(ITuple)) || Nullable.GetUnderlyingType(keyType) is not null;
        return isWrapper
            ? keyType.GenericTypeArguments.Any(MayContainStrings)
            : keyType.IsAssignableFrom(typeof(string));
    }

    /// <summary>Describes how two objects differ, or returns null after it has queued their contents.</summary>
    private string? Compare(object? original, object? copy, string member)
    {
        if (ReferenceEquals(original, copy))
        {
            return null;
        }

        if (original is null || copy is null)
        {
            return $"is {(copy is null ? "null" : "not null")}. {RestoreRemedy}";
        }

        var shape = TypeShape.Of(original);
        var copyShape = TypeShape.Of(copy);
        if (shape != copyShape && !IsEquivalentCollection(original, copy))
        {
            return $"has type {copyShape.Name} instead of {shape.Name}. Declare it with its exact type, or list that "
                + "type in a [JsonDerivedType] attribute on the base type.";
        }

        if (shape.IsInlineBuffer)
        {
            return "cannot be compared, because it is an inline buffer. Use an array.";
        }

        if (CompareScalars(original, copy, shape) is { } areEqual)
        {
            return areEqual ? null : $"has a different value. {RestoreRemedy}";
        }

        if (original is not ValueType && !_visitedPairs.Add((original, copy)))
        {
            return null;
        }

        var hasIdentity =
            !_isComparingCommands && !shape.IsImmutable && original is not (ValueType or Array { Length: 0 });
        if (hasIdentity && !(_visitedMutableObjects.Add(original) && _visitedMutableObjects.Add(copy)))
        {
            return "does not share objects with the rest of the state as it did before. Store each mutable object "
                + "once, and refer to it by a key.";
        }

        if (shape == copyShape)
        {
            foreach (var (field, name) in shape.Fields)
            {
                _pendingPairs.Push((field.GetValue(original), field.GetValue(copy), name ?? member));
            }
        }

        return copyShape.IsCollection
            ? CompareComparers(original, copy, member) ?? CompareItems(original, copy, member)
            : null;
    }

    /// <summary>
    /// Whether a collection may come back with another type. For example, JSON restores a member of the type
    /// <c>IReadOnlyList</c> as a list, even if it held an array.
    /// </summary>
    private bool IsEquivalentCollection(object original, object copy)
    {
        if (_isComparingCommands)
        {
            return original is IEnumerable && TypeShape.Of(copy).IsCollection;
        }

        return original is IList { IsFixedSize: true }
            && TypeShape.Of(original) is { Fields: [], Comparers: [] }
            && TypeShape.IsConstructedFrom(copy.GetType(), typeof(List<>));
    }

    /// <summary>Returns whether two single values are equal, or null if they must be compared part by part.</summary>
    private static bool? CompareScalars(object original, object copy, TypeShape shape) =>
        (original, copy) switch
        {
            // The Equals methods of these types ignore a part of the value.
            (DateTime left, DateTime right) => left == right && left.Kind == right.Kind,
            (DateTimeOffset left, DateTimeOffset right) => left.EqualsExact(right),
            (decimal left, decimal right) => left == right && left.Scale == right.Scale,
            (Uri left, Uri right) => left.OriginalString == right.OriginalString,

            // The fields of these types can differ although the content is equal.
            (JsonElement left, JsonElement right) => JsonElement.DeepEquals(left, right),
            (JsonNode left, JsonNode right) => JsonNode.DeepEquals(left, right),
            (Memory<byte> left, Memory<byte> right) => left.Span.SequenceEqual(right.Span),
            (ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceEqual(right.Span),
            (Lock, Lock) => true,
            _ => shape.IsScalar ? original.Equals(copy) : null,
        };

    private string? CompareComparers(object original, object copy, string member)
    {
        if (_isComparingCommands)
        {
            return null;
        }

        foreach (var property in TypeShape.Of(original).Comparers)
        {
            var left = NormalizeComparer(property.GetValue(original));
            var right = NormalizeComparer(property.GetValue(copy));
            if (left?.GetType() != right?.GetType())
            {
                return "has a different comparer. Create the collection empty in the initializer of a get-only "
                    + "property of its exact type, or restore the comparer in an IReplicaSerializer.";
            }

            _pendingPairs.Push((left, right, member));
        }

        return null;
    }

    /// <summary>The default equality of strings is ordinal, so naming that comparer changes nothing.</summary>
#pragma warning disable MA0024 // The default comparer is only recognized here, not used.
    private static object? NormalizeComparer(object? comparer) =>
        ReferenceEquals(comparer, EqualityComparer<string>.Default) ? StringComparer.Ordinal : comparer;
#pragma warning restore MA0024

    private string? CompareItems(object original, object copy, string member)
    {
        if (original is byte[] bytes && copy is byte[] copiedBytes)
        {
            // Binary data can be too large to box every item.
            return bytes.SequenceEqual(copiedBytes) ? null : $"has different bytes. {RestoreRemedy}";
        }

        var originals = TypeShape.GetItems(original);
        var copies = TypeShape.GetItems(copy);
        if (originals.Count != copies.Count)
        {
            return $"has {copies.Count} items instead of {originals.Count}. {RestoreRemedy}";
        }

        if (TypeShape.Of(copy).IsHashTable)
        {
            // Match the items by key. Keys that are compared by reference have no match, and keep their order.
            var positionsByKey = originals.Index().ToLookup(entry => GetKey(entry.Item), entry => entry.Index);
            copies = [.. copies.OrderBy(item => positionsByKey[GetKey(item)].FirstOrDefault())];
        }

        foreach (var (left, right) in originals.Zip(copies))
        {
            _pendingPairs.Push((left, right, member));
        }

        return null;
    }

    private static object? GetKey(object? item) =>
        item is not null && TypeShape.IsConstructedFrom(item.GetType(), typeof(KeyValuePair<,>))
            ? item.GetType().GetProperty("Key")!.GetValue(item)
            : item;

    private sealed class ReferencePairComparer : IEqualityComparer<(object, object)>
    {
        public bool Equals((object, object) x, (object, object) y) =>
            ReferenceEquals(x.Item1, y.Item1) && ReferenceEquals(x.Item2, y.Item2);

        public int GetHashCode((object, object) pair) =>
            HashCode.Combine(RuntimeHelpers.GetHashCode(pair.Item1), RuntimeHelpers.GetHashCode(pair.Item2));
    }
}
