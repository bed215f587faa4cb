using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>
/// Adjusts and validates an application's JSON settings, so that its replicas all read the same values.
/// </summary>
internal static class JsonContracts
{
    /// <summary>Creates the options for states, commands and results. Existing converters come first.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static JsonSerializerOptions CreateOptions(JsonSerializerOptions options)
    {
        var resolver = options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver();
        var strict = new JsonSerializerOptions(options)
        {
            Converters = { new JsonStringEnumConverter() },
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            AllowDuplicateProperties = false, // Two keys of a dictionary may have become equal.
            TypeInfoResolver = resolver.WithAddedModifier(AdjustProperties),
        };
        strict.MakeReadOnly();
        return strict;
    }

    /// <summary>Validates the source-generated contract of a command or a result.</summary>
    /// <exception cref="ArgumentException">The contract can lose or change data.</exception>
    public static void Validate(JsonTypeInfo type, string parameterName)
    {
        // The defaults of System.Text.Json drop data in ways that a round trip cannot reveal. They write a tuple as an
        // empty object, and they let an old replica ignore a new property of a command and diverge.
        if (type.Options is not { IncludeFields: true, UnmappedMemberHandling: JsonUnmappedMemberHandling.Disallow })
        {
            throw new ArgumentException(
                $"The JSON settings for {type.Type.Name} can silently lose data. In the [JsonSourceGenerationOptions] "
                    + "of your JsonSerializerContext, set IncludeFields = true and "
                    + "UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow.",
                parameterName
            );
        }

        if (FindDeclaredTypes(type).FirstOrDefault(IsEnumWrittenAsNumber) is { } numeric)
        {
            throw new ArgumentException(
                $"{numeric.Type.Name} is written as a number, whose meaning can change with a new enum member. "
                    + "In the [JsonSourceGenerationOptions] of your JsonSerializerContext, set "
                    + "UseStringEnumConverter = true.",
                parameterName
            );
        }
    }

    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private static void AdjustProperties(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.ToList())
        {
            var mayBeOmitted =
                property.Get is null
                || property.ShouldSerialize is not null
                || type.Options.DefaultIgnoreCondition != JsonIgnoreCondition.Never;
            if (mayBeOmitted)
            {
                property.IsRequired = false;
            }

            if (property is { Get: not null, Set: null, AssociatedParameter: null, ObjectCreationHandling: null })
            {
                AdjustReadOnlyProperty(type, property);
            }
        }
    }

    /// <summary>By default, System.Text.Json writes a member without a public setter but never restores it.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private static void AdjustReadOnlyProperty(JsonTypeInfo type, JsonPropertyInfo property)
    {
        var field = property.AttributeProvider is PropertyInfo member
            ? member.DeclaringType!.GetField($"<{member.Name}>k__BackingField", TypeShape.DeclaredMembers)
            : property.AttributeProvider as FieldInfo;
        if (field is null)
        {
            type.Properties.Remove(property); // The property is computed from other members.
            return;
        }

        property.Set = field.SetValue;

        // Filling the existing collection keeps its comparer, but would bring back removed initial items.
        var hasComparer =
            field.FieldType is { IsAbstract: false } && field.FieldType.GetProperty("Comparer") is not null;
        if (
            hasComparer
            && field.IsInitOnly
            && property.CustomConverter is null
            && type.CreateObject is { } create
            && field.GetValue(create()) is IEnumerable initialItems
            && !initialItems.Cast<object>().Any()
        )
        {
            property.ObjectCreationHandling = JsonObjectCreationHandling.Populate;
        }
    }

    private static bool IsEnumWrittenAsNumber(JsonTypeInfo type) =>
        type.Type.IsEnum
        && Enum.GetNames(type.Type) is [var name, ..]
        && JsonSerializer.SerializeToElement(Enum.Parse(type.Type, name), type).ValueKind == JsonValueKind.Number;

    /// <summary>Finds the types that a contract uses.</summary>
    private static HashSet<JsonTypeInfo> FindDeclaredTypes(JsonTypeInfo root)
    {
        var found = new HashSet<JsonTypeInfo>();
        Visit(root.Type);
        return found;

        void Visit(Type? declared)
        {
            if (declared is null || !root.Options.TryGetTypeInfo(declared, out var type) || !found.Add(type))
            {
                return;
            }

            Visit(Nullable.GetUnderlyingType(declared) ?? type.ElementType);
            foreach (var derived in type.PolymorphismOptions?.DerivedTypes ?? [])
            {
                Visit(derived.DerivedType);
            }

            foreach (
                var property in type.Properties.Where(property => property is { Get: not null, CustomConverter: null })
            )
            {
                Visit(property.PropertyType);
            }
        }
    }
}
