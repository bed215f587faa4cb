using System.Buffers;
using System.Reflection;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Ordo.Server.WebConsole;

namespace Ordo.Server.Http;

/// <summary>The JSON conventions of the REST API.</summary>
/// <remarks>
/// A JSON field is optional if its parameter in the record's constructor has a default value. A request may omit an
/// optional field, and a response omits it when it is null. All other fields are always present, even when they are
/// null.
/// </remarks>
internal static class RestJson
{
    public const string ContentType = "application/json";

    public static JsonSerializerOptions Options { get; } =
        Configure(new JsonSerializerOptions { Converters = { new SegmentedStringConverter() } });

    /// <summary>Applies the conventions. The OpenAPI generator derives its schemas from the same settings.</summary>
    public static JsonSerializerOptions Configure(JsonSerializerOptions options)
    {
        options.PropertyNamingPolicy = JsonNamingPolicy.CamelCase;
        options.PropertyNameCaseInsensitive = false;
        options.NumberHandling = JsonNumberHandling.Strict;
        options.AllowDuplicateProperties = false;

        // Relaxed escaping is safe, because responses are never embedded in HTML.
        options.Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
        options.TypeInfoResolver = JsonTypeInfoResolver
            .Combine([ProblemJsonContext.Default, MetricsHistoryJsonContext.Default, .. RestApi.JsonContexts])
            .WithAddedModifier(OmitAbsentMembers);
        return options;
    }

    public static JsonTypeInfo<T> GetTypeInfo<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    public static bool IsOptional(this JsonPropertyInfo member) =>
        member.AssociatedParameter is { HasDefaultValue: true };

    public static T? FindAttribute<T>(this ICustomAttributeProvider? member)
        where T : Attribute => member?.GetCustomAttributes(typeof(T), inherit: false).Cast<T>().FirstOrDefault();

    /// <summary>
    /// Writes a complete JSON response. The body is not flushed here, so Content-Length can be set after serialization.
    /// </summary>
    public static void WriteJson<T>(
        this HttpResponse response,
        T value,
        JsonTypeInfo<T>? type = null,
        string contentType = ContentType
    )
    {
        response.ContentType = contentType;
        response.ContentLength = Write(response.BodyWriter, value, type);
    }

    /// <summary>Writes one value without flushing, and returns its size in bytes.</summary>
    public static long Write<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? type = null)
    {
        using var writer = new Utf8JsonWriter(
            output,
            new JsonWriterOptions { Encoder = Options.Encoder, SkipValidation = true }
        );
        JsonSerializer.Serialize(writer, value, type ?? GetTypeInfo<T>());
        return writer.BytesCommitted;
    }

    /// <summary>Converts an empty string, which means "not set" in protobuf, to null for a JSON response.</summary>
    public static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    /// <summary>Formats a time as ISO 8601. Returns null for 0, which stands for no time in protobuf.</summary>
    public static string? FormatTimeOrNull(long unixMs) => unixMs == 0 ? null : UnixTime.ToIsoString(unixMs);

    private static void OmitAbsentMembers(JsonTypeInfo type)
    {
        foreach (var member in type.Properties.Where(IsOptional))
        {
            if (member.AttributeProvider.FindAttribute<WrittenWithAttribute>() is { } attribute)
            {
                var getOther = type.Properties.Single(other => other.Name == attribute.OtherMember).Get!;
                member.ShouldSerialize = (owner, _) => getOther(owner) is not null;
            }
            else
            {
                member.ShouldSerialize = (_, value) => value is not null;
            }
        }
    }
}

/// <summary>
/// Ties an optional JSON field to another field. If the other field is not null, the marked field is written, even with
/// the value null. Otherwise the marked field is omitted.
/// </summary>
/// <param name="otherMember">The JSON name of the other field.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class WrittenWithAttribute(string otherMember) : Attribute
{
    public string OtherMember => otherMember;
}
