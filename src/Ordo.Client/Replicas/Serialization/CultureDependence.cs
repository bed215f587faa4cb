using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Ordo.Client;

/// <summary>Recognizes the comparers of .NET that can give different results on different machines.</summary>
/// <remarks>
/// These include the comparers of the invariant culture, whose rules depend on whether ICU is used, and on its version.
/// </remarks>
internal static class CultureDependence
{
    private static readonly HashSet<Type> SortedCollections =
    [
        typeof(SortedSet<>),
        typeof(SortedList<,>),
        typeof(SortedDictionary<,>),
        typeof(ImmutableSortedSet<>),
        typeof(ImmutableSortedDictionary<,>),
    ];

    /// <summary>Whether a collection of this type depends on the culture if it has this comparer.</summary>
    /// <param name="comparer">The comparer, or null for the default.</param>
    public static bool Affects(Type collectionType, object? comparer) =>
        comparer switch
        {
            null => FindSortKeyType(collectionType) is { } keyType && MayCompareStrings(keyType),
            StringComparer strings => StringComparer.IsWellKnownCultureAwareComparer(strings, out _, out _),
            _ => false,
        };

    public static NotSupportedException CreateException(string memberName) =>
        new(
            $"{memberName} has a comparer that depends on the culture, so replicas on different machines could "
                + "diverge. Use StringComparer.Ordinal or StringComparer.OrdinalIgnoreCase. For a key that contains "
                + "strings, such as a tuple, write an IComparer<T> class that calls string.CompareOrdinal."
        );

    private static Type? FindSortKeyType(Type collectionType)
    {
        for (var type = collectionType; type is not null; type = type.BaseType)
        {
            var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
            if (SortedCollections.Contains(definition))
            {
                return type.GenericTypeArguments[0];
            }

            if (definition == typeof(PriorityQueue<,>))
            {
                return type.GenericTypeArguments[1];
            }
        }

        return null;
    }

    private static bool MayCompareStrings(Type keyType)
    {
        var isWrapper = keyType.IsAssignableTo(typeof(ITuple)) || Nullable.GetUnderlyingType(keyType) is not null;
        return isWrapper
            ? keyType.GenericTypeArguments.Any(MayCompareStrings)
            : keyType.IsAssignableFrom(typeof(string));
    }
}
