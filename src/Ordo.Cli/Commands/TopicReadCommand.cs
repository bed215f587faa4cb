using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo topic read NAME</c>: prints the messages of a topic, one per line.</summary>
internal static partial class TopicReadCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongPollTime = TimeSpan.FromSeconds(4);

    // Messages with these content types are printed as text. The form type is included because curl sends it by
    // default.
    private static readonly string[] TextMediaTypes =
    [
        "",
        "application/json",
        "application/xml",
        "application/x-www-form-urlencoded",
    ];

    public static CliCommand Create()
    {
        var name = NameArgument.ForTopic("The topic.");
        var from = new Option<string>("--from")
        {
            Description =
                "Where to start reading. Pass an offset or the 'cursor' value that --json printed with a message. "
                + "Unlike an offset, a cursor is rejected if the topic has since been recreated or restored from a "
                + "backup. Default: the oldest retained message.",
            HelpName = "OFFSET|CURSOR",
            CustomParser = CliOptions.CreateValidatingParser(static text =>
                ParseCursor(text) is null
                    ? $"Use an offset from 1 to {long.MaxValue}, or a cursor that --json printed."
                    : null
            ),
        };
        var follow = new Option<bool>("--follow")
        {
            Description = "Keep printing new messages until Ctrl-C. If the topic does not exist, wait for it.",
        };
        var consumer = new Option<string>("--consumer")
        {
            Description =
                "Store the read offset in the cluster under this consumer name. The next read with the same name "
                + "continues after the last printed message. Concurrent reads with the same name each get all "
                + "messages.",
            HelpName = "NAME",
            CustomParser = CliOptions.CreateValidatingParser(NameArgument.ValidateConsumerName),
        };
        var command = new CliCommand(
            "read",
            "Prints one line per message: its offset, a tab and its text. Binary data is printed in base64. With "
                + "--json, each line is a JSON object that has the message in the field 'data' (text) or 'base64' "
                + "(binary data).",
            "ordo topic read events",
            "ordo topic read events --from 17 --follow",
            "ordo topic read events --consumer mailer --json"
        )
        {
            name,
            from,
            follow,
            consumer,
        };
        command.SetAction(async parsed =>
        {
            var options = new ReadOptions(
                ParseCursor(parsed.GetValue(from)) ?? default,
                parsed.GetValue(follow),
                parsed.GetValue(consumer),
                parsed.WantsJson
            );
            using var client = await parsed.ConnectAsync();
            await PrintMessagesAsync(client.GetTopic(parsed.GetRequiredValue(name)), options);
        });
        return command;
    }

    /// <summary>
    /// Reads and prints the topic page by page. Each request says where to continue, so any member can serve the next
    /// page.
    /// </summary>
    private static async Task PrintMessagesAsync(ITopic topic, ReadOptions options)
    {
        var waitsForTopic = options is { Follow: true, From: { TopicId: 0, Offset: <= 1 } };
        var info = await topic.GetAsync()
            ?? (waitsForTopic ? await WaitForTopicAsync(topic) : throw ClientErrors.NotFound("topic", topic.Name));

        // Add the topic's ID to the cursor. The read then fails if someone removes the topic and creates it again.
        var cursor = options.From is { TopicId: 0, Offset: > 0 }
            ? options.From with
            {
                TopicId = info.Id,
            }
            : options.From;
        var wait = options.Follow ? LongPollTime : TimeSpan.Zero;
        using var output = StandardOutput.OpenBuffered();
        var hasRead = false;
        var isDone = false;
        while (!isDone)
        {
            try
            {
                var page = await topic.ReadPageAsync(cursor, wait: wait, consumer: options.Consumer);
                PrintPage(output, page, options.PrintAsJson);
                cursor = page.NextCursor;
                hasRead = true;
                isDone = !options.Follow && (page.Messages.Count == 0 || cursor.Offset > info.LastOffset);
            }
            catch (OrdoUnavailableException failure) when (options.Follow && hasRead)
            {
                await ReportOutageAsync(failure);
            }
        }

        if (options.Consumer is not null)
        {
            // The cluster saves a consumer's position only at the start of a read. Read once more to save the position
            // after the last printed message. Ignore any message that this read returns, because the next run will
            // print it.
            await topic.ReadPageAsync(cursor, maxCount: 1, consumer: options.Consumer);
        }
    }

    private static async Task<TopicInfo> WaitForTopicAsync(ITopic topic)
    {
        StandardError.WriteLine($"The topic '{topic.Name}' does not exist yet. Waiting for it.");
        while (true)
        {
            await Task.Delay(PollInterval);
            try
            {
                if (await topic.GetAsync() is { } info)
                {
                    return info;
                }
            }
            catch (OrdoUnavailableException failure)
            {
                await ReportOutageAsync(failure);
            }
        }
    }

    /// <summary>
    /// Prints the error and waits before the next attempt. A command that waits for new messages keeps retrying,
    /// because the cluster was reachable before and may recover.
    /// </summary>
    private static Task ReportOutageAsync(OrdoUnavailableException failure)
    {
        StandardError.WriteLine(ClientErrors.GetMessage(failure));
        return Task.Delay(PollInterval);
    }

    private static void PrintPage(TextWriter output, TopicMessagePage page, bool json)
    {
        foreach (var message in page.Messages.Select(ToJson))
        {
            output.WriteLine(
                json
                    ? JsonOutput.Format(message, MessageJsonContext.Default.MessageJson)
                    : $"{message.Offset}\t{LineSanitizer.Sanitize(message.Data ?? message.Base64!)}"
            );
        }

        output.Flush();
    }

    /// <summary>
    /// Parses an offset or a REST API cursor, and returns null for anything else. A cursor consists of the topic ID, a
    /// hyphen, and the last offset that was read.
    /// </summary>
    private static TopicCursor? ParseCursor(string? text)
    {
        return text?.Split('-').Select(ParseNumber).ToArray() switch
        {
            [> 0 and var offset] => new TopicCursor(offset),
            [> 0 and var topicId, >= 0 and < long.MaxValue and var last] => new TopicCursor(last + 1, (ulong)topicId),
            _ => null,
        };

        static long ParseNumber(string digits) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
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
            Cursor: $"{message.TopicId}-{message.Offset}"
        );
    }

    private sealed record ReadOptions(TopicCursor From, bool Follow, string? Consumer, bool PrintAsJson);

    private sealed record MessageJson(
        long Offset,
        string? Time,
        string Type,
        string? Data,
        string? Base64,
        string Cursor
    );

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
    )]
    [JsonSerializable(typeof(MessageJson))]
    private sealed partial class MessageJsonContext : JsonSerializerContext;
}
