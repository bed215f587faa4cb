using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Ordo.Server.Http;

/// <summary>Writes one JSON object as the whole answer.</summary>
internal static class JsonResponse
{
    public const string ContentType = "application/json";

    // Answers are no HTML: quotes and plus signs stay as they are.
    public static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Write(HttpResponse response, Action<Utf8JsonWriter> writeProperties) =>
        Write(response, ContentType, writeProperties);

    /// <summary>
    /// The answer stays in the response's buffer until the request ends, so that its length can be told before it.
    /// </summary>
    public static void Write(HttpResponse response, string contentType, Action<Utf8JsonWriter> writeProperties)
    {
        response.ContentType = contentType;
        using var writer = new Utf8JsonWriter(response.BodyWriter, WriterOptions);
        writer.WriteStartObject();
        writeProperties(writer);
        writer.WriteEndObject();
        writer.Flush();
        response.ContentLength = writer.BytesCommitted;
    }
}
