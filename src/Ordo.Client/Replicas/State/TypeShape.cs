using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>Describes where the instances of a type keep their state: in a scalar, in items, or in fields.</summary>
internal sealed class TypeShape
{
    public const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, TypeShape> Cache = new();

    /// <summary>Framework types, apart from tuples, that only wrap values and whose field names are stable.</summary>
    private static readonly HashSet<Type> Wrappers =
    [
        typeof(object),
        typeof(KeyValuePair<,>),
        typeof(ImmutableArray<>),
        typeof(Collection<>),
        typeof(ReadOnlyCollection<>),
        typeof(ReadOnlyDictionary<,>),
    ];

    private readonly Dictionary<string, StateField> _fields = [];
    private readonly ConstructorInfo? _constructor;

    private TypeShape(Type type)
    {
        Type = type;
        IsScalar = type.IsEnum || Scalars.Types.Contains(type);
        if (IsScalar)
        {
            HasIdentity = Scalars.IsMutable(type);
            return;
        }

        HasIdentity = !type.IsValueType;
        HasValueEquality = type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object);
        HasHiddenState =
            type.IsPointer
            || type.IsFunctionPointer
            || type == typeof(Pointer)
            || type.IsDefined(typeof(InlineArrayAttribute))
            || type.IsDefined(typeof(UnsafeValueTypeAttribute));
        _constructor = type.GetConstructor(Declared | BindingFlags.Instance, Type.EmptyTypes);
        Problem = HasHiddenState ? "pointers and inline buffers are not supported" : null;
        Problem ??= typeof(Delegate).IsAssignableFrom(type) ? "delegates and events are not supported" : null;
        for (var level = type; level is not null && Collection is null; level = level.BaseType)
        {
            Collection = CollectionShape.Of(level);
            var problem = Collection is null ? AddFields(level) : null;
            Problem ??= Collection is not null && level != type ? "it derives from a collection" : problem;
        }

        Fields = [.. _fields.Values];
    }

    public Type Type { get; }

    public bool IsScalar { get; }

    public CollectionShape? Collection { get; }

    /// <summary>All instance fields, including private and inherited ones, unless they are excluded.</summary>
    public StateField[] Fields { get; } = [];

    /// <summary>Whether two references to one instance differ from references to two equal instances.</summary>
    public bool HasIdentity { get; }

    public bool HasValueEquality { get; }

    /// <summary>Whether the type has state that reflection cannot read.</summary>
    public bool HasHiddenState { get; }

    /// <summary>Why <see cref="FieldSerializer"/> cannot save the type, or null if it can.</summary>
    public string? Problem { get; }

    public static TypeShape Of(Type type) => Cache.GetOrAdd(type, static type =>
        {
            var isStringComparer = type.IsSubclassOf(typeof(StringComparer)) && IsFramework(type);
            var canonical = isStringComparer ? typeof(StringComparer) : Nullable.GetUnderlyingType(type);
            return canonical is null ? new TypeShape(type) : Of(canonical);
        });

    public static bool IsFramework(Type type) =>
        type.Assembly.FullName is { } name
        && (
            name.StartsWith("System.", StringComparison.Ordinal)
            || name.StartsWith("Microsoft.", StringComparison.Ordinal)
        );

    /// <summary>Formats a type for an error message, such as <c>List&lt;Int32&gt;</c>.</summary>
    public static string Format(Type type) =>
        type.IsConstructedGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(Format))}>"
            : type.Name;

    public StateField? FindField(string name) => _fields.GetValueOrDefault(name);

    /// <summary>
    /// Creates an instance whose fields are about to be overwritten. The parameterless constructor runs if there is
    /// one, so that fields that a checkpoint does not contain get their initial values.
    /// </summary>
    public object CreateInstance() => _constructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(Type);

    /// <summary>Adds the fields that one class of the hierarchy declares.</summary>
    /// <returns>Why they cannot be saved, or null.</returns>
    private string? AddFields(Type level)
    {
        var all = level.GetFields(Declared | BindingFlags.Instance);
        var saved = all.Where(field => !field.IsDefined(typeof(NonSerializedAttribute))).ToList();
        foreach (var field in saved)
        {
            var name = StateField.NameOf(field);
            name = _fields.ContainsKey(name) ? $"{level.Name}.{field.Name}" : name;
            _fields.Add(name, new StateField(field, name));
        }

        if (IsFramework(level))
        {
            var definition = level.IsGenericType ? level.GetGenericTypeDefinition() : level;
            var isWrapper = Wrappers.Contains(definition) || typeof(ITuple).IsAssignableFrom(level);
            var isCollectionContract =
                level.IsAbstract && level.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;
            var isStateless = all.Length == 0 && (level != Type || isCollectionContract);
            return isWrapper || isStateless ? null : $"the framework type {Format(level)} is not supported";
        }

        if (level.GetMethod("Finalize", Declared | BindingFlags.Instance, Type.EmptyTypes) is not null)
        {
            return "types with a finalizer are not supported";
        }

        return saved.Count < all.Length && _constructor is null && !Type.IsValueType && !Type.IsAbstract
            ? "it needs a parameterless constructor that initializes its [NonSerialized] fields"
            : null;
    }
}

/// <summary>A field that holds state.</summary>
/// <param name="Name">The name in a checkpoint, which is unique within the class hierarchy.</param>
internal sealed record StateField(FieldInfo Info, string Name)
{
    /// <summary>Whether the field, or the property that it backs, has <see cref="JsonIgnoreAttribute"/>.</summary>
    public bool IsJsonIgnored { get; } =
        Info.DeclaringType!.GetMember(NameOf(Info), TypeShape.Declared | BindingFlags.Instance)
            .Any(member => member.IsDefined(typeof(JsonIgnoreAttribute)));

    /// <summary>Returns the name in the source code: that of the property or parameter for a generated field.</summary>
    public static string NameOf(FieldInfo field) =>
        field.Name.StartsWith('<') && field.Name.IndexOf('>') is > 1 and var end ? field.Name[1..end] : field.Name;

    /// <summary>Returns the field to name in an error about this one. It is never a framework's field.</summary>
    public StateField? Within(StateField? owner) => IsDeclaredByFramework ? owner : this;

    public override string ToString() => $"{TypeShape.Format(Info.DeclaringType!)}.{NameOf(Info)}";

    private bool IsDeclaredByFramework { get; } = TypeShape.IsFramework(Info.DeclaringType!);
}
