using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo topic read NAME</c>: prints the messages of a topic, one in a line, and with <c>--follow</c> those that
/// come.
/// </summary>
internal static class TopicReadCommand
{
    private static readonly TimeSpan TopicCreationPollInterval = TimeSpan.FromMilliseconds(250);

    public static CliCommand Create()
    {
        var name = NameArgument.ForTopic("The topic.");
        var from = new Option<string>("--from")
        {
            Description =
                "The offset to begin with, or the 'cursor' that --json printed with a message. Unlike an offset, "
                + "a cursor is rejected if the topic was recreated or restored. Default: the first retained message.",
            HelpName = "OFFSET|CURSOR",
            CustomParser = CliOptions.CreateValidatingParser(ValidateFromOption),
        };
        var follow = new Option<bool>("--follow")
        {
            Description = "Wait for the topic and for new messages, until Ctrl-C.",
        };
        var consumer = new Option<string>("--consumer")
        {
            Description =
                "A name under which the place is kept: the next call with it goes on behind what this one printed, whoever read it. Two at once with one name both get everything.",
            HelpName = "NAME",
            CustomParser = CliOptions.CreateValidatingParser(NameArgument.ValidateConsumerName),
        };
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "read",
            "Prints the messages of a topic: offset, tab and text, one in a line; what is no text in base64. With --json a line is an object, in which such a message has base64 in place of data.",
            "ordo topic read news",
            "ordo topic read news --from 17 --follow",
            "ordo topic read news --consumer mailer --json"
        )
        {
            name,
            from,
            follow,
            consumer,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var options = new ReadOptions(
                parsed.GetRequiredValue(name),
                parsed.GetValue(follow),
                parsed.GetValue(consumer),
                parsed.GetValue(json)
            );
            ReadAndPrintMessages(parsed.CreateApiClient(servers), options, parsed.GetValue(from));
        });
        return command;
    }

    /// <summary>
    /// Reads page by page. Each request says where it goes on, so it does not matter which member answers it.
    /// </summary>
    private static void ReadAndPrintMessages(ApiClient client, ReadOptions options, string? from)
    {
        var topic = FetchOrWaitForTopicInfo(
            client,
            options.TopicName,
            waitForTopic: options.Follow && from is null or "1"
        );
        var last = topic.GetRequiredInt64("last");
        if (long.TryParse(from, CultureInfo.InvariantCulture, out var offset))
        {
            from = $"{topic.GetRequiredInt64("id")}-{offset - 1}"; // A cursor names the topic and the last offset that was read.
        }

        using var output = StandardOutput.OpenBuffered();
        var request = options.CreateRequest(from);
        var (hasRead, isDone) = (false, false);
        while (!isDone)
        {
            if (TrySendRequest(client, request, retryIfUnavailable: options.Follow && hasRead) is not { } page)
            {
                continue;
            }

            var messages = page.GetArrayItems("messages").ToList();
            messages.ForEach(message =>
                output.WriteLine(options.PrintAsJson ? message.GetRawText() : FormatMessage(message))
            );
            output.Flush();
            request = options.CreateRequest(page.GetPropertyDisplayText("cursor"));
            hasRead = true;
            isDone = !options.Follow && (messages.Count == 0 || page.GetRequiredInt64("next") > last);
        }

        if (options.ConsumerName is not null)
        {
            client.Send(request); // It keeps the place; what comes with the answer is for the next call.
        }
    }

    private static JsonElement FetchOrWaitForTopicInfo(ApiClient client, string name, bool waitForTopic)
    {
        for (var isFirstAttempt = true; ; isFirstAttempt = false)
        {
            try
            {
                var request = new ApiRequest("GET", $"/v1/topics/{name}");
                if (TrySendRequest(client, request, retryIfUnavailable: !isFirstAttempt) is { } topic)
                {
                    return topic;
                }
            }
            catch (RequestRejectedException rejected) when (waitForTopic && rejected.ErrorCode == "topic-not-found")
            {
                if (isFirstAttempt)
                {
                    StandardError.WriteLine($"The topic '{name}' does not exist yet. Waiting for it.");
                }

                Thread.Sleep(TopicCreationPollInterval);
            }
        }
    }

    private static string? ValidateFromOption(string? text)
    {
        var isValid = text?.Split('-') switch
        {
            [var offset] => IsNumber(offset, min: 1),
            [var topic, var offset] => IsNumber(topic, min: 1) && IsNumber(offset, min: 0),
            _ => false,
        };
        return isValid ? null : $"Use an offset from 1 to {long.MaxValue}, or a cursor that --json printed.";

        static bool IsNumber(string digits, long min) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min;
    }

    /// <summary>Sends a request; null when no member answered and another attempt is due.</summary>
    private static JsonElement? TrySendRequest(ApiClient client, ApiRequest request, bool retryIfUnavailable)
    {
        try
        {
            return client.Send(request);
        }
        catch (UnavailableException failure) when (retryIfUnavailable)
        {
            StandardError.WriteLine(failure.Message); // A cluster that has answered before may do so again.
            return null;
        }
    }

    private static string FormatMessage(JsonElement message) =>
        $"{message.GetPropertyDisplayText("offset")}\t{LineSanitizer.Sanitize(message.GetPropertyDisplayText(message.TryGetProperty("data", out _) ? "data" : "base64"))}";

    private sealed record ReadOptions(string TopicName, bool Follow, string? ConsumerName, bool PrintAsJson)
    {
        private const string LongPollTimeout = "4s"; // Less than the client gives a server to answer.

        public ApiRequest CreateRequest(string? from) =>
            new(
                "GET",
                $"/v1/topics/{TopicName}/messages?limit=1000"
                    + (from is null ? "" : $"&from={from}")
                    + (Follow ? $"&wait={LongPollTimeout}" : "")
                    + (ConsumerName is null ? "" : $"&consumer={ConsumerName}")
            );
    }
}
