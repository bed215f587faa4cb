using System.Text.Encodings.Web;
using System.Text.Json;

namespace Ordo.CommandLine;

/// <summary>
/// Results as JSON, and answers of the REST face for display: what another version does not tell is "-".
/// </summary>
public static class JsonText
{
    /// <summary>They are no HTML: quotes and letters beyond ASCII stay as they are.</summary>
    private static readonly JsonSerializerOptions SerializerOptions = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>A result as one line, its names in camelCase.</summary>
    public static string Serialize<T>(T result) => JsonSerializer.Serialize(result, SerializerOptions);

    public static string GetPropertyDisplayText(this JsonElement element, string property) =>
        element.ValueKind == JsonValueKind.Object
        && element.TryGetProperty(property, out var value)
        && value.ValueKind != JsonValueKind.Null
            ? value.ToString()
            : "-";

    public static IEnumerable<JsonElement> GetArrayItems(this JsonElement element, string property) =>
        element.ValueKind == JsonValueKind.Object
        && element.TryGetProperty(property, out var array)
        && array.ValueKind == JsonValueKind.Array
            ? array.EnumerateArray()
            : [];
}
