using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>
/// Adjusts and validates an application's JSON settings, so that its replicas all read the same value from a command.
/// </summary>
internal static class JsonContracts
{
    /// <summary>Creates the options for commands. The application's own converters take precedence.</summary>
    /// <exception cref="ArgumentException">Replicas could read a command differently.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static JsonSerializerOptions CreateCommandOptions(Type commandType, JsonSerializerOptions options)
    {
        var strict = CopyWithTimeConverters(options);
        strict.Converters.Add(new EnumNameConverter());
        strict.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        strict.AllowDuplicateProperties = false; // Two keys of a dictionary may have become equal.
        strict.MakeReadOnly(populateMissingResolver: true);

        // Other types can occur only in a member such as 'object'. It is read as a JsonElement, with every property.
        var declaredTypes = FindDeclaredTypes(strict.GetTypeInfo(commandType));
        var adjusted = new JsonSerializerOptions(strict)
        {
            TypeInfoResolver = strict.TypeInfoResolver!.WithAddedModifier(type =>
            {
                if (declaredTypes.ContainsKey(type.Type))
                {
                    AdjustProperties(type);
                }
            }),
        };
        adjusted.MakeReadOnly();
        ValidateMembers(adjusted.GetTypeInfo(commandType), nameof(options));
        return adjusted;
    }

    /// <summary>Prepares the source-generated contract of a command or a result.</summary>
    /// <exception cref="ArgumentException">The contract can lose or change data.</exception>
    public static JsonTypeInfo<T> Prepare<T>(JsonTypeInfo<T> type, string parameterName)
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

        ValidateMembers(type, parameterName);

        // A contract that was built by hand cannot be created again with other options.
        return type.OriginatingResolver is null
            ? type
            : (JsonTypeInfo<T>)CopyWithTimeConverters(type.Options).GetTypeInfo(typeof(T));
    }

    private static JsonSerializerOptions CopyWithTimeConverters(JsonSerializerOptions options) =>
        new(options) { Converters = { new DateTimeConverter(), new DateTimeOffsetConverter() } };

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

            // System.Text.Json silently skips the value of a property that it knows but cannot set.
            if (!CanRestore(type, property))
            {
                type.Properties.Remove(property);
            }
        }
    }

    private static bool CanRestore(JsonTypeInfo type, JsonPropertyInfo property)
    {
        var handling = property.ObjectCreationHandling
            ?? type.PreferredPropertyObjectCreationHandling
            ?? type.Options.PreferredObjectCreationHandling;
        return property.Set is not null
            || property.AssociatedParameter is not null
            || handling == JsonObjectCreationHandling.Populate;
    }

    private static void ValidateMembers(JsonTypeInfo root, string parameterName)
    {
        foreach (var (type, member) in FindDeclaredTypes(root).Values)
        {
            if (type.Kind != JsonTypeInfoKind.None && CultureDependence.Affects(type.Type, comparer: null))
            {
                throw new ArgumentException(
                    $"{member} is a sorted collection. JSON restores it with the default comparer, which depends on "
                        + "the culture. Use a List or a Dictionary instead.",
                    parameterName
                );
            }

            if (IsEnumWrittenAsNumber(type))
            {
                throw new ArgumentException(
                    $"{member} is written as a number, whose meaning changes when {type.Type.Name} gets a new member. "
                        + "Remove any converter that writes the number. If you use a JsonSerializerContext, set "
                        + "UseStringEnumConverter = true in its [JsonSourceGenerationOptions].",
                    parameterName
                );
            }
        }
    }

    private static bool IsEnumWrittenAsNumber(JsonTypeInfo type) =>
        type.Type.IsEnum
        && Enum.GetNames(type.Type) is [var name, ..]
        && JsonSerializer.SerializeToElement(Enum.Parse(type.Type, name), type).ValueKind == JsonValueKind.Number;

    /// <summary>Finds the types that a contract uses, each with the name of one member that uses it.</summary>
    private static Dictionary<Type, (JsonTypeInfo Type, string Member)> FindDeclaredTypes(JsonTypeInfo root)
    {
        var found = new Dictionary<Type, (JsonTypeInfo, string)>();
        Visit(root.Type, root.Type.Name);
        return found;

        void Visit(Type? declared, string member)
        {
            if (declared is null || found.ContainsKey(declared) || !root.Options.TryGetTypeInfo(declared, out var type))
            {
                return;
            }

            found.Add(declared, (type, member));
            Visit(Nullable.GetUnderlyingType(declared) ?? type.ElementType, member);
            foreach (var derived in type.PolymorphismOptions?.DerivedTypes ?? [])
            {
                Visit(derived.DerivedType, member);
            }

            foreach (
                var property in type.Properties.Where(property => property is { Get: not null, CustomConverter: null })
            )
            {
                var name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
                Visit(property.PropertyType, $"{declared.Name}.{name}");
            }
        }
    }
}
