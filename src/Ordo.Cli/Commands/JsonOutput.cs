using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Cli.Commands;

/// <summary>Formats the output of <c>--json</c>.</summary>
/// <remarks>
/// Each command file declares the records that it prints, and a serializer context for them. Where the REST API has the
/// same operation, the records have the shape of its response.
/// </remarks>
internal static class JsonOutput
{
    /// <summary>The output of a command that has no result.</summary>
    public const string Empty = "{}";

    // The output is not embedded in HTML, so quotes and non-ASCII letters need no escaping.
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Print<T>(T value, JsonTypeInfo<T> type) => Console.Out.WriteLine(Format(value, type));

    public static string Format<T>(T value, JsonTypeInfo<T> type)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        JsonSerializer.Serialize(writer, value, type);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static string? FormatTime(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string? FormatDate(DateOnly? date) => date?.ToString("O", CultureInfo.InvariantCulture);
}
