using System.Text.Json;
using System.Text.Unicode;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>A message as JSON: its data as text if it is some, else in base64.</summary>
internal static class MessageJson
{
    private static readonly string[] TextContentTypes =
    [
        "application/json",
        "application/xml",
        "application/x-www-form-urlencoded",
    ]; // The last one is what curl says.

    public static void Write(Utf8JsonWriter writer, ulong topic, in StoredMessage message)
    {
        writer.WriteStartObject();
        writer.WriteNumber("offset", message.Offset);
        writer.WriteString("time", UnixTime.ToIsoString(message.PublishedAtMs));
        writer.WriteString("type", message.ContentType);
        if (IsTextContentType(message.ContentType) && Utf8.IsValid(message.Data.Span))
        {
            writer.WriteString("data", message.Data.Span);
        }
        else
        {
            writer.WriteBase64String("base64", message.Data.Span);
        }

        writer.WriteString("cursor", TopicCursorFormat.Format(new TopicCursor(topic, message.Offset + 1)));
        writer.WriteEndObject();
    }

    /// <summary>Estimates the size of a page as JSON. A byte that must be escaped can take six.</summary>
    public static long EstimateBytes(TopicPage page)
    {
        const int fieldBytes = 120;
        long bytes = 0;
        foreach (var message in page.Messages)
        {
            bytes += fieldBytes + message.ContentType.Length + (message.Data.Length * 4L / 3);
            foreach (var value in IsTextContentType(message.ContentType) ? message.Data.Span : [])
            {
                bytes += value is < (byte)' ' or > (byte)'~' ? 5 : 0;
            }
        }

        return bytes;
    }

    /// <summary>Writes the next offset, and the cursor with which a read continues there.</summary>
    public static void WriteNextCursor(Utf8JsonWriter writer, in TopicCursor next)
    {
        writer.WriteNumber("next", next.NextOffset);
        writer.WriteString("cursor", TopicCursorFormat.Format(next));
    }

    private static bool IsTextContentType(string type)
    {
        var mediaType = type.Split(';', 2)[0].TrimEnd();
        return mediaType.Length == 0
            || mediaType.StartsWith("text/", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+json", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+xml", StringComparison.OrdinalIgnoreCase)
            || TextContentTypes.Contains(mediaType, StringComparer.OrdinalIgnoreCase);
    }
}
