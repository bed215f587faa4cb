using System.Buffers;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;

namespace Ordo.Server.Http;

/// <summary>
/// A route handler parameter that holds the request's JSON body. An empty body is treated as <c>{}</c>.
/// </summary>
/// <remarks>
/// ASP.NET Core's own body binding is not used, for three reasons. It cannot count a body against the member's memory
/// limit. It rejects the content type that <c>curl -d</c> sends. Its errors name .NET types instead of the allowed
/// values.
/// </remarks>
internal sealed class JsonBody<T>(T value) : IEndpointParameterMetadataProvider
    where T : class
{
    private static readonly JsonTypeInfo<T> TypeInfo = RestJson.GetTypeInfo<T>();
    private static readonly bool AllowsNulls = typeof(T).IsDefined(typeof(AllowsNullMembersAttribute));
    private static readonly Member[] Members = [.. TypeInfo.Properties.Select(ToMember)];

    /// <summary>
    /// The instance that all requests with an empty body share. Null if the type has a required field.
    /// </summary>
    private static readonly JsonBody<T>? Empty = Array.Exists(Members, member => member.IsRequired)
        ? null
        : new(JsonSerializer.Deserialize("{}", TypeInfo)!);

    public T Value => value;

    private static string MemberNames => string.Join(", ", Members.Select(member => member.Name));

    public static async ValueTask<JsonBody<T>?> BindAsync(HttpContext context)
    {
        var json = await RequestBody.ReadJsonAsync(context.Request);
        return json.IsEmpty ? Empty ?? new(Parse(new("{}"u8.ToArray()))) : new(Parse(json));
    }

    /// <remarks>
    /// The metadata lists no content type. If it listed one, ASP.NET Core routing would reject requests with any other
    /// content type before this class could handle them.
    /// </remarks>
    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(new AcceptsMetadata([], typeof(T), isOptional: Empty is not null));

    /// <exception cref="BindingException">The JSON is malformed, or does not match the type.</exception>
    public static T Parse(ReadOnlySequence<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            if (document.RootElement.ValueKind == JsonValueKind.Object)
            {
                ValidateMembers(document.RootElement);
                return document.Deserialize(TypeInfo)!;
            }
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // Both exceptions mean that the body is invalid, which is reported below. InvalidOperationException is
            // thrown for a string that is not valid Unicode.
        }

        throw BindingException.Invalid(
            $"The body is not a valid JSON object. Send an object with the fields {MemberNames}."
        );
    }

    private static void ValidateMembers(JsonElement body)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var field in body.EnumerateObject())
        {
            var member = Array.Find(Members, member => field.NameEquals(member.Name))
                ?? throw BindingException.Invalid(
                    $"Unknown field {ClientInputText.QuoteAndTruncate(field.Name)}. Allowed fields: {MemberNames}."
                );
            if (!seen.Add(member.Name))
            {
                throw BindingException.Invalid($"The field '{member.Name}' is repeated. Send it once.");
            }

            var isAllowed =
                field.Value.ValueKind == JsonValueKind.Null ? AllowsNulls : member.Rule.AllowsJson(field.Value);
            if (!isAllowed)
            {
                throw BindingException.InvalidValue(member.Name, field.Value.GetRawText(), member.Rule.Allowed);
            }
        }

        if (Array.Find(Members, member => member.IsRequired && !seen.Contains(member.Name)) is { } missing)
        {
            throw BindingException.Invalid($"The field '{missing.Name}' is missing. Use {missing.Rule.Allowed}.");
        }
    }

    private static Member ToMember(JsonPropertyInfo property) =>
        new(
            property.Name,
            IsRequired: !property.IsOptional(),
            ValueRule.For(property.PropertyType, property.AttributeProvider)
                ?? throw new NotSupportedException(
                    $"The JSON field {typeof(T).Name}.{property.Name} has a type that cannot be validated. Add "
                        + "a rule for its type to ValueRule.For."
                )
        );

    private sealed record Member(string Name, bool IsRequired, ValueRule Rule);
}

/// <summary>
/// Marks a request body in which a field with the value null is treated as omitted. Bodies without this attribute
/// reject null.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class AllowsNullMembersAttribute : Attribute;
