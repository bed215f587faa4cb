using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Primitives;

namespace Ordo.Cli.Topics;

/// <summary>Prints messages, one per line.</summary>
internal static partial class MessagePrinter
{
    // Messages with these content types are printed as text. The form type is included because curl sends it by
    // default.
    private static readonly string[] TextMediaTypes =
    [
        "",
        "application/json",
        "application/xml",
        "application/x-www-form-urlencoded",
    ];

    public static void Print(TextWriter output, IEnumerable<TopicMessage> messages, bool json)
    {
        foreach (var message in messages.Select(ToJson))
        {
            output.WriteLine(
                json
                    ? JsonOutput.Format(message, MessageJsonContext.Default.MessageJson)
                    : $"{message.Offset}\t{LineSanitizer.Sanitize(message.Data ?? message.Base64!)}"
            );
        }

        output.Flush();
    }

    private static bool IsText(TopicMessage message)
    {
        var mediaType = message.ContentType.Split(';', 2)[0].TrimEnd();
        var isTextType =
            mediaType.StartsWith("text/", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+json", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+xml", StringComparison.OrdinalIgnoreCase)
            || TextMediaTypes.Contains(mediaType, StringComparer.OrdinalIgnoreCase);
        return isTextType && Utf8.IsValid(message.Data.Span);
    }

    private static MessageJson ToJson(TopicMessage message)
    {
        var isText = IsText(message);
        return new MessageJson(
            message.Offset,
            JsonOutput.FormatTime(message.Timestamp),
            message.ContentType,
            Data: isText ? message.Text : null,
            Base64: isText ? null : Convert.ToBase64String(message.Data.Span),
            Headers: message.Headers.Count > 0 ? message.Headers : null,
            AckId: message.AckId.Length > 0 ? message.AckId : null,
            Cursor: $"{message.TopicId}-{message.Offset}"
        );
    }

    private sealed record MessageJson(
        long Offset,
        string? Time,
        string Type,
        string? Data,
        string? Base64,
        IReadOnlyDictionary<string, string>? Headers,
        string? AckId,
        string Cursor
    );

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
    )]
    [JsonSerializable(typeof(MessageJson))]
    private sealed partial class MessageJsonContext : JsonSerializerContext;
}
