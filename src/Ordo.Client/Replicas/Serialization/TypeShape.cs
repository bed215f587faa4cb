using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>
/// Describes whether a type is serialized as a single value, as a collection of items, or field by field.
/// </summary>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed class TypeShape
{
    public const BindingFlags DeclaredMemberFlags =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, TypeShape> Cache = new();

    /// <summary>
    /// The .NET types that can be saved field by field, because they only wrap values and their field names are stable.
    /// Tuples also qualify, but are detected separately.
    /// </summary>
    private static readonly HashSet<Type> SupportedFrameworkWrapperTypes =
    [
        typeof(object),
        typeof(KeyValuePair<,>),
        typeof(ImmutableArray<>),
        typeof(Collection<>),
        typeof(ReadOnlyCollection<>),
        typeof(ReadOnlyDictionary<,>),
    ];

    private readonly Dictionary<string, StateField> _fieldsByName = [];
    private readonly List<FieldInfo> _savedFields = [];
    private readonly Dictionary<string, FieldInfo> _excludedFieldsByName = [];
    private readonly ConstructorInfo? _parameterlessConstructor;

    /// <summary>An instance as its constructor leaves it. It is created on first use and never changed.</summary>
    private object? _initialInstance;

    private TypeShape(Type type)
    {
        Type = type;
        IsScalar = type.IsEnum || ScalarSerializer.SupportedTypes.Contains(type);
        if (IsScalar)
        {
            HasReferenceIdentity = ScalarSerializer.IsMutable(type);
            return;
        }

        HasReferenceIdentity = !type.IsValueType;
        HasValueEquality = type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object);
        IsPointerOrInlineBuffer =
            type.IsPointer
            || type.IsFunctionPointer
            || type == typeof(Pointer)
            || type.IsDefined(typeof(InlineArrayAttribute))
            || type.IsDefined(typeof(UnsafeValueTypeAttribute));
        _parameterlessConstructor = type.GetConstructor(DeclaredMemberFlags | BindingFlags.Instance, Type.EmptyTypes);
        UnsupportedReason = IsPointerOrInlineBuffer ? "pointers and inline buffers are not supported" : null;
        UnsupportedReason ??= typeof(Delegate).IsAssignableFrom(type) ? "delegates and events are not supported" : null;
        for (
            var declaringType = type;
            declaringType is not null && CollectionShape is null;
            declaringType = declaringType.BaseType
        )
        {
            CollectionShape = CollectionShape.ForType(declaringType);
            var reason = CollectionShape is null ? AddDeclaredFields(declaringType) : null;
            UnsupportedReason ??=
                CollectionShape is not null && declaringType != type ? "it derives from a collection" : reason;
        }

        SerializedFields = [.. _savedFields.GroupBy(StateField.GetNameInSourceCode).SelectMany(NameFields)];
        _fieldsByName = SerializedFields.ToDictionary(field => field.SerializedName);
    }

    public Type Type { get; }

    public bool IsScalar { get; }

    public CollectionShape? CollectionShape { get; }

    /// <summary>
    /// All instance fields, including private and inherited ones, except those marked <c>[NonSerialized]</c>.
    /// </summary>
    public StateField[] SerializedFields { get; } = [];

    /// <summary>
    /// Whether object identity matters for this type. If so, two fields that share an instance must still share one
    /// after deserialization.
    /// </summary>
    public bool HasReferenceIdentity { get; }

    public bool HasValueEquality { get; }

    /// <summary>Whether the type has state that reflection cannot read.</summary>
    public bool IsPointerOrInlineBuffer { get; }

    /// <summary>Why <see cref="FieldSerializer"/> cannot save the type, or null if it can.</summary>
    public string? UnsupportedReason { get; }

    public static TypeShape ForType(Type type) => Cache.GetOrAdd(type, static type =>
        {
            var isStringComparer = type.IsSubclassOf(typeof(StringComparer)) && IsFrameworkType(type);
            var canonical = isStringComparer ? typeof(StringComparer) : Nullable.GetUnderlyingType(type);
            return canonical is null ? new TypeShape(type) : ForType(canonical);
        });

    public static bool IsFrameworkType(Type type) =>
        type.Assembly.FullName is { } name
        && (
            name.StartsWith("System.", StringComparison.Ordinal)
            || name.StartsWith("Microsoft.", StringComparison.Ordinal)
        );

    /// <summary>Formats a type for an error message, such as <c>List&lt;Int32&gt;</c>.</summary>
    public static string FormatTypeName(Type type) =>
        type.IsConstructedGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(FormatTypeName))}>"
            : type.Name;

    /// <summary>The names of the application's fields that are marked <c>[NonSerialized]</c>.</summary>
    public IEnumerable<string> ExcludedFieldNames =>
        _excludedFieldsByName.Where(entry => !IsFrameworkType(entry.Value.DeclaringType!)).Select(entry => entry.Key);

    public StateField? FindField(string name) => _fieldsByName.GetValueOrDefault(name);

    /// <summary>Finds a field that is marked <c>[NonSerialized]</c>.</summary>
    public FieldInfo? FindExcludedField(string name) => _excludedFieldsByName.GetValueOrDefault(name);

    /// <summary>
    /// Creates an instance for deserialization. The parameterless constructor runs if there is one. A field that is
    /// missing from the checkpoint therefore keeps its initial value.
    /// </summary>
    public object CreateInstance() =>
        _parameterlessConstructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(Type);

    /// <summary>
    /// Gives a field that is missing from a checkpoint its initial value. Returns false if that value is unknown,
    /// because the type has neither a parameterless constructor nor an optional parameter for the field.
    /// </summary>
    public bool TryInitializeField(object instance, StateField field)
    {
        if (_parameterlessConstructor is not null)
        {
            return true;
        }

        var fieldType = field.FieldInfo.FieldType;
        var parameter = Type.GetConstructors(DeclaredMemberFlags | BindingFlags.Instance)
            .SelectMany(constructor => constructor.GetParameters())
            .FirstOrDefault(candidate =>
                candidate.Name == field.SerializedName && candidate.ParameterType == fieldType
            );
        if (parameter is not { HasDefaultValue: true })
        {
            return false;
        }

        // Reflection reports the default value of a nullable enum as a number.
        var value = parameter.DefaultValue;
        if (value is not null && Nullable.GetUnderlyingType(fieldType) is { IsEnum: true } enumType)
        {
            value = Enum.ToObject(enumType, value);
        }

        field.FieldInfo.SetValue(instance, value);
        return true;
    }

    /// <summary>Whether a value is a collection with another comparer than the field's initial value has.</summary>
    public bool DiffersFromInitialComparer(StateField field, object? value)
    {
        if (_parameterlessConstructor is null || IdentifyComparer(value) is not { } comparer)
        {
            return false;
        }

        return IdentifyComparer(GetInitialValue(field)) is { } initial && !initial.Equals(comparer);
    }

    /// <summary>Whether the parameterless constructor gives a field a collection that sorts by a culture.</summary>
    public bool InitiallySortsByCulture(StateField field) =>
        _parameterlessConstructor is not null
        && !Type.IsAbstract
        && CultureDependence.Affects(field.FieldInfo.FieldType, comparer: null)
        && GetInitialValue(field) is { } value
        && HasCultureDependentComparer(value);

    public static bool HasCultureDependentComparer(object value) =>
        ForType(value.GetType()).CollectionShape is { UsesComparer: true } collection
        && CultureDependence.Affects(value.GetType(), collection.GetConstructorArguments(value)[0]);

    private object? GetInitialValue(StateField field)
    {
        _initialInstance ??= CreateInstance();
        return field.FieldInfo.GetValue(_initialInstance);
    }

    /// <summary>Returns equal objects for collections with the same kind of comparer, and null without one.</summary>
    private static object? IdentifyComparer(object? value)
    {
        if (value is null || ForType(value.GetType()).CollectionShape is not { UsesComparer: true } collection)
        {
            return null;
        }

        // The default equality of strings is ordinal, so naming that comparer changes nothing.
        var comparer = collection.GetConstructorArguments(value)[0] ?? StringComparer.Ordinal;
        return ForType(comparer.GetType()).IsScalar ? comparer : comparer.GetType();
    }

    /// <summary>
    /// Qualifies all fields that share a name. If one kept the plain name, a new field could receive the saved value of
    /// the field that it hides.
    /// </summary>
    private static IEnumerable<StateField> NameFields(IGrouping<string, FieldInfo> fields)
    {
        var isShared = fields.Skip(1).Any();
        return fields.Select(field => new StateField(
            field,
            isShared ? $"{field.DeclaringType!.Name}.{field.Name}" : fields.Key
        ));
    }

    /// <summary>Adds the fields that one class of the hierarchy declares.</summary>
    /// <returns>The reason why the fields cannot be saved, or null if they can.</returns>
    private string? AddDeclaredFields(Type declaringType)
    {
        var allFields = declaringType.GetFields(DeclaredMemberFlags | BindingFlags.Instance);
        var savedFields = allFields.Where(field => !field.IsDefined(typeof(NonSerializedAttribute))).ToList();
        _savedFields.AddRange(savedFields);
        foreach (var field in allFields.Except(savedFields))
        {
            _excludedFieldsByName.TryAdd(StateField.GetNameInSourceCode(field), field);
        }

        if (IsFrameworkType(declaringType))
        {
            var definition = declaringType.IsGenericType ? declaringType.GetGenericTypeDefinition() : declaringType;
            var isWrapper =
                SupportedFrameworkWrapperTypes.Contains(definition) || typeof(ITuple).IsAssignableFrom(declaringType);
            var isCollectionContract =
                declaringType.IsAbstract
                && declaringType.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;
            var isStateless = allFields.Length == 0 && (declaringType != Type || isCollectionContract);
            return isWrapper || isStateless
                ? null
                : $"the framework type {FormatTypeName(declaringType)} is not supported";
        }

        if (
            declaringType.GetMethod("Finalize", DeclaredMemberFlags | BindingFlags.Instance, Type.EmptyTypes)
            is not null
        )
        {
            return "types with a finalizer are not supported";
        }

        return
            savedFields.Count < allFields.Length
            && _parameterlessConstructor is null
            && !Type.IsValueType
            && !Type.IsAbstract
            ? "the type needs a parameterless constructor that initializes its [NonSerialized] fields"
            : null;
    }
}

/// <summary>A field that holds state.</summary>
/// <param name="SerializedName">The name in a checkpoint, which is unique within the class hierarchy.</param>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed record StateField(FieldInfo FieldInfo, string SerializedName)
{
    /// <summary>Whether the field, or the property that it backs, has <see cref="JsonIgnoreAttribute"/>.</summary>
    public bool IsJsonIgnored { get; } =
        FieldInfo
            .DeclaringType!.GetMember(
                GetNameInSourceCode(FieldInfo),
                TypeShape.DeclaredMemberFlags | BindingFlags.Instance
            )
            .Any(member => member.IsDefined(typeof(JsonIgnoreAttribute)));

    /// <summary>
    /// Returns the field's name as it appears in source code. For a compiler-generated field, this is the name of the
    /// corresponding property or parameter.
    /// </summary>
    public static string GetNameInSourceCode(FieldInfo field) =>
        field.Name.StartsWith('<') && field.Name.IndexOf('>') is > 1 and var end ? field.Name[1..end] : field.Name;

    /// <summary>
    /// Returns the field that an error message should name. For an internal field of a .NET type, this is the
    /// application's field that contains the value, because the developer can change only that field.
    /// </summary>
    public StateField? GetFieldForErrorMessage(StateField? owner) => IsDeclaredByFramework ? owner : this;

    public override string ToString() =>
        $"{TypeShape.FormatTypeName(FieldInfo.DeclaringType!)}.{GetNameInSourceCode(FieldInfo)}";

    private bool IsDeclaredByFramework { get; } = TypeShape.IsFrameworkType(FieldInfo.DeclaringType!);
}
