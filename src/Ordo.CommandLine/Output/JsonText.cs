using System.Text.Encodings.Web;
using System.Text.Json;

namespace Ordo.CommandLine;

/// <summary>Formats results as JSON.</summary>
public static class JsonText
{
    /// <summary>They are no HTML: quotes and letters beyond ASCII stay as they are.</summary>
    private static readonly JsonSerializerOptions SerializerOptions = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>A result as one line, its names in camelCase.</summary>
    public static string Serialize<T>(T result) => JsonSerializer.Serialize(result, SerializerOptions);
}
