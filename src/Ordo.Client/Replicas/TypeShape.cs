using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>Describes where the instances of a type keep their data.</summary>
[RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
[RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
internal sealed class TypeShape
{
    public const BindingFlags DeclaredMembers =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, TypeShape> Cache = new();

    private TypeShape(Type type)
    {
        Name = FormatName(type);
        var current = type;
        while (current is not null && !IsStandardCollection(current))
        {
            var fields = current.GetFields(DeclaredMembers).Where(field => !IsExcluded(field));
            Fields.AddRange(fields.Select(field => (field, FormatName(field))));
            current = current.BaseType;
        }

        IsCollection = current is not null;
        Comparers = Array.FindAll(current?.GetProperties() ?? [], property =>
            property.Name is "Comparer" or "KeyComparer" or "ValueComparer"
        );
        IsHashTable =
            Comparers.Length > 0
            && Comparers.All(property => IsConstructedFrom(property.PropertyType, typeof(IEqualityComparer<>)))
            && !IsConstructedFrom(current!, typeof(OrderedDictionary<,>));

        var equalsOwner = type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType;
        var overridesEquals = equalsOwner != typeof(object) && equalsOwner != typeof(ValueType);
        IsScalar = type.IsEnum || (overridesEquals && IsFrameworkType(type) && !type.IsGenericType);
        IsImmutable = IsCollection
            ? type.Namespace == "System.Collections.Immutable" || IsCollectionExpression(type)
            : overridesEquals && Fields.TrueForAll(entry => entry.Field.IsInitOnly);
        IsInlineBuffer =
            type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute));
    }

    /// <summary>The name for an error message, such as <c>List&lt;Int32&gt;</c>.</summary>
    public string Name { get; }

    /// <summary>
    /// The instance fields, including private and inherited ones, with their names for an error message. A field of a
    /// .NET type has no name, so that the message names the application's member that contains it.
    /// </summary>
    public List<(FieldInfo Field, string? Name)> Fields { get; } = [];

    /// <summary>Whether it is an enum, or a .NET type such as <c>Guid</c> that defines its own equality.</summary>
    public bool IsScalar { get; }

    /// <summary>Whether it is or extends a .NET collection, whose internal fields depend on its history.</summary>
    public bool IsCollection { get; }

    public PropertyInfo[] Comparers { get; }

    /// <summary>Whether it is a collection without a defined order.</summary>
    public bool IsHashTable { get; }

    /// <summary>Whether an equal copy of an instance serves as well as a shared reference.</summary>
    public bool IsImmutable { get; }

    /// <summary>Whether the type has data that reflection cannot read.</summary>
    public bool IsInlineBuffer { get; }

    public static TypeShape Of(object value) => Cache.GetOrAdd(value.GetType(), static type => new TypeShape(type));

    public static bool IsConstructedFrom(Type type, Type definition) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    /// <summary>Returns the items of a collection. A priority queue yields them in the order of its heap.</summary>
    public static List<object?> GetItems(object collection)
    {
        var items =
            collection as IEnumerable
            ?? (IEnumerable)collection.GetType().GetProperty("UnorderedItems")!.GetValue(collection)!;
        return [.. items.Cast<object?>()];
    }

    private static bool IsStandardCollection(Type type)
    {
        if (type.IsArray || IsCollectionExpression(type) || IsConstructedFrom(type, typeof(PriorityQueue<,>)))
        {
            return true;
        }

        // A wrapper such as ReadOnlyDictionary hides its comparer, so it must be compared by its fields.
        var isWrapper = type.Namespace == "System.Collections.ObjectModel";
        return IsFrameworkType(type) && type.IsGenericType && type.IsAssignableTo(typeof(IEnumerable)) && !isWrapper;
    }

    /// <summary>Whether the compiler generated the type for an expression such as <c>[1, 2]</c>.</summary>
    private static bool IsCollectionExpression(Type type) =>
        type.IsDefined(typeof(CompilerGeneratedAttribute)) && type.IsAssignableTo(typeof(IList));

    private static bool IsFrameworkType(Type type) =>
        type.Assembly.FullName?.StartsWith("System.", StringComparison.Ordinal) == true;

    private static bool IsExcluded(FieldInfo field) =>
        field.IsDefined(typeof(NonSerializedAttribute))
        || field
            .DeclaringType!.GetMember(GetNameInSourceCode(field), DeclaredMembers)
            .Any(member => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always);

    /// <summary>For a compiler-generated field, returns the name of its property or parameter.</summary>
    private static string GetNameInSourceCode(FieldInfo field) =>
        field.Name.StartsWith('<') && field.Name.IndexOf('>') is > 1 and var end ? field.Name[1..end] : field.Name;

    private static string? FormatName(FieldInfo field) =>
        IsFrameworkType(field.DeclaringType!)
            ? null
            : $"{FormatName(field.DeclaringType!)}.{GetNameInSourceCode(field)}";

    private static string FormatName(Type type) =>
        type.IsConstructedGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(FormatName))}>"
            : type.Name;
}
