using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Cli.Commands;

/// <summary>Formats the output of <c>--json</c>.</summary>
/// <remarks>
/// Each command file declares the records that it prints, and a serializer context for them. Where the REST API has the
/// same operation, the records have the shape of its response.
/// </remarks>
internal static class JsonOutput
{
    // The output is not embedded in HTML, so quotes and non-ASCII letters need no escaping.
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Print<T>(T value, JsonTypeInfo<T> type) => Console.Out.WriteLine(Format(value, type));

    public static void Print(JsonObject value) => Console.Out.WriteLine(Write(writer => value.WriteTo(writer)));

    /// <summary>
    /// Prints a result as text, or as JSON if the user has asked for that. The default JSON is <c>{}</c>.
    /// </summary>
    public static void PrintResult(this ParseResult parsed, string text, JsonObject? json = null)
    {
        if (parsed.WantsJson)
        {
            Print(json ?? []);
        }
        else
        {
            Console.Out.WriteLine(text);
        }
    }

    public static string Format<T>(T value, JsonTypeInfo<T> type) =>
        Write(writer => JsonSerializer.Serialize(writer, value, type));

    public static string? FormatTime(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string? FormatDate(DateOnly? date) => date?.ToString("O", CultureInfo.InvariantCulture);

    private static string Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        write(writer);
        writer.Flush();
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
