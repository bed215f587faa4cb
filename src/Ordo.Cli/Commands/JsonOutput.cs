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
        Console.Out.WriteLine(Write(writer => JsonSerializer.Serialize(writer, value, type)));

    public static void Print(IMessage message) => Console.Out.WriteLine(Format(message));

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

    public static string Format(IMessage message) => ApiJsonWriter.Format(message, int64AsString: false);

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

    private static string Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        write(writer);
        writer.Flush();
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
