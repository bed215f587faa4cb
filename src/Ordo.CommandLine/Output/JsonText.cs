using System.Text.Encodings.Web;
using System.Text.Json;

namespace Ordo.CommandLine;

/// <summary>Formats results as JSON.</summary>
public static class JsonText
{
    // The output is not embedded in HTML, so non-ASCII letters and HTML characters need no escaping.
    private static readonly JsonSerializerOptions SerializerOptions = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Serializes a result as one line with camelCase property names.</summary>
    public static string Serialize<T>(T result) => JsonSerializer.Serialize(result, SerializerOptions);
}
