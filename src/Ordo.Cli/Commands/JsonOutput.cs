using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Protocol;
using Ordo.Server.Json;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Commands;

/// <summary>Formats the output of <c>--json</c>.</summary>
/// <remarks>Only results that have no message in the API, such as a benchmark's, define their own JSON.</remarks>
internal static class JsonOutput
{
    // The output is not embedded in HTML, so quotes and non-ASCII letters need no escaping.
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Print<T>(T value, JsonTypeInfo<T> type) =>
        Console.Out.WriteLine(FormatNode(JsonSerializer.SerializeToNode(value, type)));

    public static void Print(IMessage message) => Console.Out.WriteLine(Format(message));

    public static void Print(JsonObject value) => Console.Out.WriteLine(FormatNode(value));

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

    public static void PrintResult(this ParseResult parsed, string text, IMessage message) =>
        Console.Out.WriteLine(parsed.WantsJson ? Format(message) : text);

    public static void PrintResult(this ParseResult parsed, TextTable table, IMessage message)
    {
        if (parsed.WantsJson)
        {
            Print(message);
        }
        else
        {
            table.WriteToConsole();
        }
    }

    public static string Format(IMessage message) => ApiJsonWriter.Format(message);

    /// <summary>Prints one line on standard error. As JSON, it is a problem like those of the HTTP API.</summary>
    public static void PrintFailure(CommandException failure, bool json)
    {
        if (!json)
        {
            StandardError.WriteLine(failure.Message);
            return;
        }

        // Any other failure has no kind, because the command may have done a part of its work.
        var problem = failure switch
        {
            RequestFailedException request => request.Problem,
            { ExitCode: CommandException.UsageExitCode } => Problems.Create(OrdoErrorCode.Invalid, failure.Message),
            _ => new Proto.Problem
            {
                Status = 500,
                Title = "Command Failed",
                Code = "command-failed",
                Detail = failure.Message,
            },
        };
        StandardError.WriteRawLine(Format(problem));
    }

    public static string? FormatDuration(TimeSpan? duration) =>
        duration is { } value ? TimeText.Format(value.ToDuration()) : null;

    public static string? FormatTime(DateTimeOffset? time) =>
        time is { } value ? TimeText.Format(value.ToTimestamp()) : null;

    public static string? FormatDate(DateOnly? date) => date?.ToString("O", CultureInfo.InvariantCulture);

    private static string FormatNode(JsonNode? value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        Write(writer, value);
        writer.Flush();
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Writes large integers as strings, as the HTTP API does.</summary>
    private static void Write(Utf8JsonWriter writer, JsonNode? node)
    {
        switch (node)
        {
            case null:
                writer.WriteNullValue();
                break;
            case JsonObject fields:
                writer.WriteStartObject();
                foreach (var (name, value) in fields)
                {
                    writer.WritePropertyName(name);
                    Write(writer, value);
                }

                writer.WriteEndObject();
                break;
            case JsonArray items:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case JsonValue when IsLargeInteger(node):
                writer.WriteStringValue(node.ToJsonString());
                break;
            default:
                node.WriteTo(writer);
                break;
        }
    }

    private static bool IsLargeInteger(JsonNode node) =>
        node.GetValueKind() == JsonValueKind.Number
        && Int128.TryParse(node.ToJsonString(), CultureInfo.InvariantCulture, out var integer)
        && !ApiJsonWriter.IsSafeInteger(integer);
}
