using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;

namespace Ordo.Client;

/// <summary>
/// Saves an object graph as JSON, field by field. The page <c>docs/internals/formats.md</c> describes the format.
/// </summary>
/// <remarks>
/// <c>JsonSerializer</c> maps the public contract of a type, so it drops private fields, comparers, derived types and
/// shared references without an error. This serializer either preserves a value or throws. A checkpoint can name only
/// the supported framework types and types from the assemblies that declare the state, so it cannot load other code.
/// </remarks>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed partial class FieldSerializer : IValueSerializer
{
    private const string IdPropertyName = "$id";
    private const string ReferencePropertyName = "$ref";
    private const string StaticInstancePropertyName = "$static";
    private const string TypePropertyName = "$type";
    private const string ValuePropertyName = "$value";
    private const string ConstructorArgumentsPropertyName = "$arguments";
    private const string ItemsPropertyName = "$items";
    private const string OrderPropertyName = "$order";
    private const string DeferredPropertyName = "$deferred";

    /// <summary>
    /// Marks a field to which the application has assigned a collection with another comparer than the initial one.
    /// Without this mark, such a difference means that the field's initializer has changed.
    /// </summary>
    private const string ReplacedComparerPrefix = "$replacedComparer:";

    /// <summary>
    /// Marks a <c>[NonSerialized]</c> field in the first object of each type. Without this mark, a version that still
    /// saves the field would regard it as new, and would continue with its initial value after a rollback.
    /// </summary>
    private const string ExcludedFieldPrefix = "$excluded:";

    /// <summary>
    /// Limits how deeply objects are nested in the JSON. At this depth or deeper, an object's fields are written
    /// separately, after the root object. This keeps long chains of references from overflowing the stack.
    /// </summary>
    private const int MaxInlineDepth = 32;

    /// <summary>
    /// The maximum nesting depth of collections and structs. Unlike other objects, they are always written inside their
    /// parent's JSON.
    /// </summary>
    private const int MaxDepth = 256;

    /// <summary>
    /// The maximum number of distinct type names in one checkpoint. The runtime never unloads a type that it has
    /// constructed, so unlimited names could exhaust memory.
    /// </summary>
    private const int MaxTypesPerCheckpoint = 1000;

    private const int MaxTypeNameLength = 2000;

    /// <summary>
    /// Limits the complexity of a type name. Deeply nested generic or array types could otherwise overflow the stack.
    /// </summary>
    private static readonly TypeNameParseOptions TypeNameLimits = new() { MaxNodes = 50 };

    private static readonly Assembly[] FrameworkAssemblies =
    [
        .. ScalarSerializer
            .SupportedTypes.Append(typeof(SortedSet<>))
            .Append(typeof(System.Collections.Concurrent.ConcurrentStack<>))
            .Append(typeof(System.Collections.Immutable.ImmutableList<>))
            .Select(type => type.Assembly)
            .Distinct(),
    ];

    private readonly Type _rootType;
    private readonly HashSet<Assembly> _allowedAssemblies = [.. FrameworkAssemblies];
    private readonly HashSet<Type> _visitedTypes = [];
    private readonly Dictionary<string, object> _staticInstancesByName = [];
    private readonly Dictionary<object, string> _staticNamesByInstance = new(ReferenceEqualityComparer.Instance);

    /// <param name="rootType">The declared type of the values to save.</param>
    /// <param name="applicationAssembly">
    /// An additional assembly whose types may be serialized. The assemblies that the root type uses are always allowed.
    /// </param>
    public FieldSerializer(Type rootType, Assembly applicationAssembly)
    {
        _rootType = rootType;
        _allowedAssemblies.Add(applicationAssembly);
        RegisterType(rootType, owner: null);
    }

    /// <summary>
    /// An error message for the first field whose declared type or initial comparer cannot be saved, or null.
    /// </summary>
    public string? UnsupportedTypeError { get; private set; }

    /// <exception cref="NotSupportedException">A value cannot be saved. The message names its field.</exception>
    public byte[] Serialize(object? value) => ObjectGraphWriter.Write(this, value);

    /// <exception cref="System.Text.Json.JsonException">The data does not fit this version of the types.</exception>
    public object? Deserialize(ReadOnlyMemory<byte> data) => new ObjectGraphReader(this).Read(data);

    private void RegisterType(Type type, StateField? owner)
    {
        var shape = TypeShape.ForType(type);
        if (!_visitedTypes.Add(shape.Type))
        {
            return;
        }

        if (shape.UnsupportedReason is { } reason)
        {
            UnsupportedTypeError ??= FormatUnsupportedTypeError(owner, shape.Type, reason);
            return;
        }

        _allowedAssemblies.Add(shape.Type.Assembly);
        foreach (var field in shape.SerializedFields)
        {
            RegisterType(field.FieldInfo.FieldType, field.GetFieldForErrorMessage(owner));

            // A new state may not contain an instance of this type yet, so saving it would not reveal the comparer.
            if (shape.InitiallySortsByCulture(field))
            {
                UnsupportedTypeError ??= CultureDependence.CreateException(field.ToString()).Message;
            }
        }

        foreach (var related in GetItemOrImplementationTypes(shape))
        {
            RegisterType(related, owner);
        }

        for (
            var currentType = shape.Type;
            currentType is not null && !TypeShape.IsFrameworkType(currentType);
            currentType = currentType.BaseType
        )
        {
            _allowedAssemblies.Add(currentType.Assembly);
            RegisterStaticInstances(currentType);
        }
    }

    /// <summary>Returns the types of a collection's items, or the implementations of an abstract type.</summary>
    private static IEnumerable<Type> GetItemOrImplementationTypes(TypeShape shape)
    {
        if (shape.CollectionShape is { } collection)
        {
            return [collection.ItemType];
        }

        if (!shape.Type.IsAbstract)
        {
            return [];
        }

        return TypeShape.IsFrameworkType(shape.Type)
            ? shape.Type.GenericTypeArguments
            : GetLoadableTypes(shape.Type.Assembly)
                .Where(type => !type.IsAbstract && !type.ContainsGenericParameters && type.IsAssignableTo(shape.Type));
    }

    private static IEnumerable<Type> GetLoadableTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException failure)
        {
            return failure.Types.OfType<Type>();
        }
    }

    /// <summary>
    /// Records the objects in a type's static read-only fields, such as <c>Status.Open</c>. Application code may
    /// compare them by reference, so they must be restored as the same instance and not as a copy.
    /// </summary>
    private void RegisterStaticInstances(Type type)
    {
        foreach (var field in type.GetFields(TypeShape.DeclaredMemberFlags | BindingFlags.Static))
        {
            if (
                field.IsInitOnly
                && !field.FieldType.IsValueType
                && field.GetValue(null) is { } value
                && TypeShape.ForType(value.GetType())
                    is { HasReferenceIdentity: true, IsScalar: false, CollectionShape: null } shape
                && (shape.Type == typeof(object) || !TypeShape.IsFrameworkType(shape.Type))
            )
            {
                var name = $"{type}.{StateField.GetNameInSourceCode(field)}";
                _staticInstancesByName[name] = value;
                _staticNamesByInstance.TryAdd(value, name);
            }
        }
    }

    private Type? ResolveAllowedType(string name)
    {
        if (name.Length > MaxTypeNameLength || !TypeName.TryParse(name, out _, TypeNameLimits))
        {
            return null;
        }

        return Type.GetType(
            name,
            assemblyResolver: _ => null,
            typeResolver: (_, part, _) =>
                _allowedAssemblies.Select(assembly => assembly.GetType(part)).FirstOrDefault(type => type is not null),
            throwOnError: false
        );
    }

    private string FormatUnsupportedTypeError(StateField? owner, Type type, string reason) =>
        $"{owner?.ToString() ?? TypeShape.FormatTypeName(_rootType)} cannot be saved because of its type "
        + $"{TypeShape.FormatTypeName(type)}: {reason}. Change the type, mark the field [NonSerialized] if it does "
        + "not need to be saved, or supply an IReplicaSerializer.";
}
