using System.Reflection;
using System.Reflection.Metadata;

namespace Ordo.Client;

/// <summary>Saves an object graph as JSON, field by field. docs/FORMATS.md describes the format.</summary>
/// <remarks>
/// <c>JsonSerializer</c> maps the public contract of a type, so it drops private fields, comparers, derived types and
/// shared references without an error. This serializer either preserves a value or throws. A checkpoint can name only
/// the supported framework types and types from the assemblies that declare the state, so it cannot load other code.
/// </remarks>
internal sealed partial class FieldSerializer
{
    private const string IdProperty = "$id";
    private const string ReferenceProperty = "$ref";
    private const string StaticProperty = "$static";
    private const string TypeProperty = "$type";
    private const string ValueProperty = "$value";
    private const string ArgumentsProperty = "$arguments";
    private const string ItemsProperty = "$items";

    /// <summary>Objects below this depth are written after the root, so that long chains need no deep stack.</summary>
    private const int InlineDepth = 32;

    /// <summary>The limit for collections and structs that are nested directly in each other.</summary>
    private const int MaxDepth = 256;

    /// <summary>The limit for the types that one checkpoint names. The runtime never unloads a type.</summary>
    private const int MaxTypes = 1000;

    private const int MaxTypeNameLength = 2000;

    /// <summary>Limits the generic arguments and array levels of a type name, which are resolved recursively.</summary>
    private static readonly TypeNameParseOptions TypeNameLimits = new() { MaxNodes = 50 };

    private static readonly Assembly[] FrameworkAssemblies =
    [
        .. Scalars
            .Types.Append(typeof(SortedSet<>))
            .Append(typeof(System.Collections.Concurrent.ConcurrentStack<>))
            .Append(typeof(System.Collections.Immutable.ImmutableList<>))
            .Select(type => type.Assembly)
            .Distinct(),
    ];

    private readonly Type _root;
    private readonly HashSet<Assembly> _assemblies = [.. FrameworkAssemblies];
    private readonly HashSet<Type> _visited = [];
    private readonly Dictionary<string, object> _statics = [];
    private readonly Dictionary<object, string> _staticNames = new(ReferenceEqualityComparer.Instance);

    /// <param name="root">The declared type of the values to save.</param>
    /// <param name="application">An assembly whose types may appear in addition to those that the root uses.</param>
    public FieldSerializer(Type root, Assembly application)
    {
        _root = root;
        _assemblies.Add(application);
        Visit(root, owner: null);
    }

    /// <summary>Names the first field whose declared type cannot be saved, or is null.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="NotSupportedException">A value cannot be saved. The message names its field.</exception>
    public byte[] Serialize(object? value) => Writer.Write(this, value);

    /// <exception cref="System.Text.Json.JsonException">The data does not fit this version of the types.</exception>
    public object? Deserialize(ReadOnlyMemory<byte> data) => new Reader(this).Read(data);

    private void Visit(Type type, StateField? owner)
    {
        var shape = TypeShape.Of(type);
        if (!_visited.Add(shape.Type))
        {
            return;
        }

        if (shape.Problem is { } problem)
        {
            Problem ??= Describe(owner, shape.Type, problem);
            return;
        }

        _assemblies.Add(shape.Type.Assembly);
        foreach (var field in shape.Fields)
        {
            Visit(field.Info.FieldType, field.Within(owner));
        }

        foreach (var related in RelatedTypes(shape))
        {
            Visit(related, owner);
        }

        for (var level = shape.Type; level is not null && !TypeShape.IsFramework(level); level = level.BaseType)
        {
            _assemblies.Add(level.Assembly);
            AddStatics(level);
        }
    }

    /// <summary>Returns the types of a collection's items, or the implementations of an abstract type.</summary>
    private static IEnumerable<Type> RelatedTypes(TypeShape shape)
    {
        if (shape.Collection is { } collection)
        {
            return [collection.ItemType];
        }

        if (!shape.Type.IsAbstract)
        {
            return [];
        }

        return TypeShape.IsFramework(shape.Type)
            ? shape.Type.GenericTypeArguments
            : LoadableTypes(shape.Type.Assembly)
                .Where(type => !type.IsAbstract && !type.ContainsGenericParameters && type.IsAssignableTo(shape.Type));
    }

    private static IEnumerable<Type> LoadableTypes(Assembly assembly)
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

    /// <summary>Records objects such as <c>Status.Open</c>, which code may compare by reference.</summary>
    private void AddStatics(Type type)
    {
        foreach (var field in type.GetFields(TypeShape.Declared | BindingFlags.Static))
        {
            if (
                field.IsInitOnly
                && !field.FieldType.IsValueType
                && field.GetValue(null) is { } value
                && TypeShape.Of(value.GetType()) is { HasIdentity: true, IsScalar: false, Collection: null } shape
                && (shape.Type == typeof(object) || !TypeShape.IsFramework(shape.Type))
            )
            {
                var name = $"{type}.{StateField.NameOf(field)}";
                _statics[name] = value;
                _staticNames.TryAdd(value, name);
            }
        }
    }

    private Type? FindType(string name)
    {
        if (name.Length > MaxTypeNameLength || !TypeName.TryParse(name, out _, TypeNameLimits))
        {
            return null;
        }

        return Type.GetType(
            name,
            assemblyResolver: _ => null,
            typeResolver: (_, part, _) =>
                _assemblies.Select(assembly => assembly.GetType(part)).FirstOrDefault(type => type is not null),
            throwOnError: false
        );
    }

    private string Describe(StateField? owner, Type type, string problem) =>
        $"{owner?.ToString() ?? TypeShape.Format(_root)} cannot be saved because of its type "
        + $"{TypeShape.Format(type)}: {problem}. Change the type, mark the field [NonSerialized] if it is not state, "
        + "or supply an IReplicaSerializer.";
}
