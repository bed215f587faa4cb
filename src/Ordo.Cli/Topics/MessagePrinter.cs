using System.CommandLine;
using System.Text.Unicode;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Primitives;

namespace Ordo.Cli.Topics;

/// <summary>Prints messages, one per line.</summary>
internal static class MessagePrinter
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

    public static void Print(ParseResult parsed, TextWriter output, IEnumerable<TopicMessage> messages)
    {
        foreach (var message in messages)
        {
            output.WriteLine(
                parsed.WantsJson ? JsonOutput.Format(message.ToProto()) : $"{message.Offset}\t{FormatData(message)}"
            );
        }

        output.Flush();
    }

    private static string FormatData(TopicMessage message) =>
        IsText(message) ? LineSanitizer.Sanitize(message.Text) : Convert.ToBase64String(message.Data.Span);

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
}
