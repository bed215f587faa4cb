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
    private static readonly JsonObjectValidator Validator = new(TypeInfo);

    /// <summary>
    /// The instance that all requests with an empty body share. Null if the type has a required field.
    /// </summary>
    private static readonly JsonBody<T>? Empty = Validator.HasRequiredMember
        ? null
        : new(JsonSerializer.Deserialize("{}", TypeInfo)!);

    public T Value => value;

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
                Validator.Validate(document.RootElement);
                return document.Deserialize(TypeInfo)!;
            }
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // Both exceptions mean that the body is invalid, which is reported below. InvalidOperationException is
            // thrown for a string that is not valid Unicode.
        }

        throw BindingException.Invalid(
            $"The body is not a valid JSON object. Send an object with the fields {Validator.MemberNames}."
        );
    }
}

/// <summary>
/// Marks a request body in which a field with the value null is treated as omitted. Bodies without this attribute
/// reject null.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class AllowsNullMembersAttribute : Attribute;
