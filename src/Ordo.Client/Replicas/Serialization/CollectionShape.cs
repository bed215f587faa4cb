using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Reflection;

namespace Ordo.Client;

/// <summary>
/// Describes how to read the contents of a .NET collection and rebuild it, using only its public API.
/// </summary>
/// <remarks>
/// The private fields of a collection cannot be saved. They hold hash codes that differ between processes, and they
/// change between versions of .NET.
/// </remarks>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed record CollectionShape
{
    public required Type ItemType { get; init; }

    /// <summary>What determines the order of the items. A collection can load only items of the same order.</summary>
    public CollectionOrder Order { get; init; }

    /// <summary>
    /// The types of the values that <see cref="CreateEmptyCollection"/> needs: comparers, or an array's lengths.
    /// </summary>
    public Type[] ConstructorArgumentTypes { get; init; } = [];

    /// <summary>
    /// Gets the arguments for <see cref="CreateEmptyCollection"/>. The default comparer is represented as null.
    /// </summary>
    public Func<object, object?[]> GetConstructorArguments { get; init; } = _ => [];

    /// <summary>Gets the items in the order in which <see cref="AddItems"/> expects them.</summary>
    public Func<object, IEnumerable> GetItems { get; init; } = collection => (IEnumerable)collection;

    /// <summary>
    /// Checks that the saved constructor arguments agree with the item count. For example, a 2-by-3 array must have 6
    /// items.
    /// </summary>
    public Func<object?[], int, bool> ArgumentsMatchItemCount { get; init; } = (_, _) => true;

    /// <summary>Creates an empty collection.</summary>
    public required Func<object?[], object> CreateEmptyCollection { get; init; }

    /// <summary>Adds items and returns the result, which is a new instance if the collection is immutable.</summary>
    public required Func<object, List<object?>, object> AddItems { get; init; }

    public bool IsImmutable { get; init; }

    /// <summary>
    /// Whether adding an item calls a comparer. If so, the deserializer must restore the item's fields before adding
    /// the item.
    /// </summary>
    public bool UsesComparer { get; init; }

    /// <summary>
    /// Creates a lookup function for a hash table. Given an item, the function returns the table's item with the same
    /// key, or null if there is none. This property is null for collections that have a defined order.
    /// </summary>
    public Func<object, Func<object?, object?>>? CreateItemLookupByKey { get; init; }

    /// <summary>
    /// Checks whether a set or dictionary contains an item. The deserializer uses this function to verify that a
    /// restored collection can still find all of its items. This property is null for other collections.
    /// </summary>
    public Func<object, object?, bool>? ContainsItem { get; init; }

    /// <summary>Returns the shape of exactly this type, or null if it is not a supported collection.</summary>
    public static CollectionShape? ForType(Type type)
    {
        if (type.IsArray)
        {
            return ForArray(type);
        }

        var arguments = type.GenericTypeArguments;
        var factory = arguments.Length switch
        {
            1 => nameof(CreateShapesForItemType),
            2 => nameof(CreateShapesForKeyValueTypes),
            _ => null,
        };
        if (factory is null || type.Namespace?.StartsWith("System.Collections.", StringComparison.Ordinal) != true)
        {
            return null;
        }

        var method = typeof(CollectionShape).GetMethod(factory, BindingFlags.NonPublic | BindingFlags.Static)!;
        var shapes = (Dictionary<Type, CollectionShape>)method.MakeGenericMethod(arguments).Invoke(null, null)!;
        return shapes.GetValueOrDefault(type);
    }

    private static CollectionShape ForArray(Type type) =>
        new()
        {
            ItemType = type.GetElementType()!,
            ConstructorArgumentTypes = [.. Enumerable.Repeat(typeof(int), type.GetArrayRank())],
            GetConstructorArguments = array =>
                [.. Enumerable.Range(0, type.GetArrayRank()).Select(rank => (object)((Array)array).GetLength(rank))],
            ArgumentsMatchItemCount = (lengths, count) =>
                lengths.Aggregate(BigInteger.One, (product, length) => product * (length as int? ?? -1)) == count,
            CreateEmptyCollection = lengths => Array.CreateInstanceFromArrayType(type, [.. lengths.Cast<int>()]),
            AddItems = (array, items) => FillArray((Array)array, items),
        };

    private static Array FillArray(Array array, List<object?> items)
    {
        var indices = new int[array.Rank];
        foreach (var item in items)
        {
            array.SetValue(item, indices);
            var rank = array.Rank - 1;
            while (++indices[rank] == array.GetLength(rank) && rank > 0)
            {
                indices[rank--] = 0;
            }
        }

        return array;
    }

    private static Dictionary<Type, CollectionShape> CreateShapesForItemType<T>() =>
        new()
        {
            [typeof(List<T>)] = ForMutable<List<T>, T>((list, item) => list.Add(item)),
            [typeof(LinkedList<T>)] = ForMutable<LinkedList<T>, T>((list, item) => list.AddLast(item)),
            [typeof(Queue<T>)] = ForMutable<Queue<T>, T>((queue, item) => queue.Enqueue(item)),
            [typeof(ConcurrentQueue<T>)] = ForMutable<ConcurrentQueue<T>, T>((queue, item) => queue.Enqueue(item)),
            [typeof(Stack<T>)] = ForMutable<Stack<T>, T>((stack, item) => stack.Push(item)).WithReversedItems<T>(),
            [typeof(ConcurrentStack<T>)] = ForMutable<ConcurrentStack<T>, T>((stack, item) => stack.Push(item))
                .WithReversedItems<T>(),
            [typeof(HashSet<T>)] = ForHashed<HashSet<T>, T, T>(
                set => set.Comparer,
                comparer => new(comparer),
                item => item
            ),
            [typeof(SortedSet<T>)] = ForSorted<SortedSet<T>, T, T>(set => set.Comparer, comparer => new(comparer)),
            [typeof(ImmutableList<T>)] = ForImmutable<ImmutableList<T>, T>([], (list, item) => list.Add(item)),
            [typeof(ImmutableQueue<T>)] = ForImmutable<ImmutableQueue<T>, T>([], (queue, item) => queue.Enqueue(item)),
            [typeof(ImmutableStack<T>)] = ForImmutable<ImmutableStack<T>, T>([], (stack, item) => stack.Push(item))
                .WithReversedItems<T>(),
            [typeof(ImmutableHashSet<T>)] = ForHashed<ImmutableHashSet<T>, T, T>(
                    set => set.KeyComparer,
                    ImmutableHashSet.Create,
                    item => item
                )
                .AsImmutable<ImmutableHashSet<T>, T>((set, item) => set.Add(item)),
            [typeof(ImmutableSortedSet<T>)] = ForSorted<ImmutableSortedSet<T>, T, T>(
                    set => set.KeyComparer,
                    ImmutableSortedSet.Create
                )
                .AsImmutable<ImmutableSortedSet<T>, T>((set, item) => set.Add(item)),
        };

    private static Dictionary<Type, CollectionShape> CreateShapesForKeyValueTypes<TKey, TValue>()
        where TKey : notnull
    {
        return new()
        {
            [typeof(Dictionary<TKey, TValue>)] = ForHashMap<Dictionary<TKey, TValue>>(
                map => map.Comparer,
                comparer => new(comparer)
            ),
            [typeof(ConcurrentDictionary<TKey, TValue>)] = ForHashMap<ConcurrentDictionary<TKey, TValue>>(
                map => map.Comparer,
                comparer => new(comparer)
            ),
            [typeof(OrderedDictionary<TKey, TValue>)] = ForHashMap<OrderedDictionary<TKey, TValue>>(
                map => map.Comparer,
                comparer => new(comparer)
            ) with
            {
                Order = CollectionOrder.Insertion,
                CreateItemLookupByKey = null,
            },
            [typeof(SortedDictionary<TKey, TValue>)] = ForSortedMap<SortedDictionary<TKey, TValue>>(
                map => map.Comparer,
                comparer => new(comparer)
            ),
            [typeof(SortedList<TKey, TValue>)] = ForSortedMap<SortedList<TKey, TValue>>(
                map => map.Comparer,
                comparer => new(comparer)
            ),
            [typeof(ImmutableDictionary<TKey, TValue>)] = ForHashMap<ImmutableDictionary<TKey, TValue>>(
                    map => map.KeyComparer,
                    ImmutableDictionary.Create<TKey, TValue>
                )
                .AsImmutable<ImmutableDictionary<TKey, TValue>, KeyValuePair<TKey, TValue>>(
                    (map, item) => map.Add(item.Key, item.Value)
                )
                .WithValueComparer<ImmutableDictionary<TKey, TValue>, TValue>(
                    map => map.ValueComparer,
                    (map, comparer) => map.WithComparers(map.KeyComparer, comparer)
                ),
            [typeof(ImmutableSortedDictionary<TKey, TValue>)] = ForSortedMap<ImmutableSortedDictionary<TKey, TValue>>(
                    map => map.KeyComparer,
                    ImmutableSortedDictionary.Create<TKey, TValue>
                )
                .AsImmutable<ImmutableSortedDictionary<TKey, TValue>, KeyValuePair<TKey, TValue>>(
                    (map, item) => map.Add(item.Key, item.Value)
                )
                .WithValueComparer<ImmutableSortedDictionary<TKey, TValue>, TValue>(
                    map => map.ValueComparer,
                    (map, comparer) => map.WithComparers(map.KeyComparer, comparer)
                ),
            [typeof(PriorityQueue<TKey, TValue>)] = ForPriorityQueue<TKey, TValue>(),
        };

        static CollectionShape ForHashMap<TMap>(
            Func<TMap, IEqualityComparer<TKey>> getComparer,
            Func<IEqualityComparer<TKey>?, TMap> create
        )
            where TMap : ICollection<KeyValuePair<TKey, TValue>> =>
            ForHashed<TMap, KeyValuePair<TKey, TValue>, TKey>(getComparer, create, item => item.Key);

        static CollectionShape ForSortedMap<TMap>(
            Func<TMap, IComparer<TKey>> getComparer,
            Func<IComparer<TKey>?, TMap> create
        )
            where TMap : ICollection<KeyValuePair<TKey, TValue>> =>
            ForSorted<TMap, KeyValuePair<TKey, TValue>, TKey>(getComparer, create);
    }

    // Enqueuing the items in heap order rebuilds the same heap, so items of equal priority keep their order.
    private static CollectionShape ForPriorityQueue<T, TPriority>() =>
        ForMutable<PriorityQueue<T, TPriority>, (T, TPriority)>((queue, item) => queue.Enqueue(item.Item1, item.Item2))
            .WithComparer<PriorityQueue<T, TPriority>, IComparer<TPriority>>(
                queue => queue.Comparer,
                comparer => new(comparer),
                Comparer<TPriority>.Default
            ) with
        {
            Order = CollectionOrder.Heap,
            GetItems = queue => ((PriorityQueue<T, TPriority>)queue).UnorderedItems,
        };

    private static CollectionShape ForMutable<TCollection, T>(Action<TCollection, T> add) =>
        new()
        {
            ItemType = typeof(T),
            CreateEmptyCollection = _ => Activator.CreateInstance<TCollection>()!,
            AddItems = (collection, items) =>
            {
                items.ForEach(item => add((TCollection)collection, (T)item!));
                return collection;
            },
        };

    private static CollectionShape ForImmutable<TCollection, T>(
        TCollection empty,
        Func<TCollection, T, TCollection> add
    )
        where TCollection : class =>
        new()
        {
            ItemType = typeof(T),
            IsImmutable = true,
            CreateEmptyCollection = _ => empty,
            AddItems = CreateImmutableItemAdder(add),
        };

    private static Func<object, List<object?>, object> CreateImmutableItemAdder<TCollection, T>(
        Func<TCollection, T, TCollection> add
    ) => (empty, items) => items.Aggregate((TCollection)empty, (result, item) => add(result, (T)item!))!;

    private static CollectionShape ForSetOrDictionary<TCollection, T>()
        where TCollection : ICollection<T> =>
        ForMutable<TCollection, T>((collection, item) => collection.Add(item)) with
        {
            ContainsItem = (collection, item) => ((TCollection)collection).Contains((T)item!),
        };

    private static CollectionShape ForSorted<TCollection, T, TKey>(
        Func<TCollection, IComparer<TKey>> getComparer,
        Func<IComparer<TKey>?, TCollection> create
    )
        where TCollection : ICollection<T> =>
        ForSetOrDictionary<TCollection, T>()
            .WithComparer(getComparer, create, (IComparer<TKey>)Comparer<TKey>.Default) with
        {
            Order = CollectionOrder.Sorted,
        };

    private static CollectionShape ForHashed<TCollection, T, TKey>(
        Func<TCollection, IEqualityComparer<TKey>> getComparer,
        Func<IEqualityComparer<TKey>?, TCollection> create,
        Func<T, TKey> getKey
    )
        where TCollection : ICollection<T> =>
        ForSetOrDictionary<TCollection, T>()
            .WithComparer(getComparer, create, (IEqualityComparer<TKey>)EqualityComparer<TKey>.Default) with
        {
            Order = CollectionOrder.Hashed,
            CreateItemLookupByKey = collection =>
            {
                var byKey = ((TCollection)collection).ToLookup(getKey, getComparer((TCollection)collection));
                return other => other is T item ? byKey[getKey(item)].Cast<object?>().FirstOrDefault() : null;
            },
        };

    private CollectionShape WithComparer<TCollection, TComparer>(
        Func<TCollection, TComparer> getComparer,
        Func<TComparer?, TCollection> create,
        TComparer defaultComparer
    )
        where TComparer : class =>
        this with
        {
            UsesComparer = true,
            ConstructorArgumentTypes = [typeof(TComparer)],
            GetConstructorArguments = collection =>
                [NullIfDefault(getComparer((TCollection)collection), defaultComparer)],
            CreateEmptyCollection = arguments => create((TComparer?)arguments[0])!,
        };

    private CollectionShape WithValueComparer<TMap, TValue>(
        Func<TMap, IEqualityComparer<TValue>> getComparer,
        Func<TMap, IEqualityComparer<TValue>?, TMap> apply
    ) =>
        this with
        {
            ConstructorArgumentTypes = [.. ConstructorArgumentTypes, typeof(IEqualityComparer<TValue>)],
            GetConstructorArguments = map =>
                [
                    .. GetConstructorArguments(map),
                    NullIfDefault(getComparer((TMap)map), EqualityComparer<TValue>.Default),
                ],
            CreateEmptyCollection = arguments =>
                apply((TMap)CreateEmptyCollection(arguments), (IEqualityComparer<TValue>?)arguments[1])!,
        };

    private CollectionShape AsImmutable<TCollection, T>(Func<TCollection, T, TCollection> add) =>
        this with
        {
            IsImmutable = true,
            AddItems = CreateImmutableItemAdder(add),
        };

    /// <summary>A stack enumerates its newest item first, but must be filled with its oldest item first.</summary>
    private CollectionShape WithReversedItems<T>() =>
        this with
        {
            Order = CollectionOrder.Stack,
            GetItems = stack => ((IEnumerable<T>)stack).Reverse(),
        };

    private static object? NullIfDefault(object comparer, object defaultComparer) =>
        comparer.Equals(defaultComparer) ? null : comparer;
}

/// <summary>What determines the order of a collection's items. Checkpoints contain these names.</summary>
internal enum CollectionOrder
{
    Insertion,
    Stack,
    Hashed,
    Sorted,
    Heap,
}
