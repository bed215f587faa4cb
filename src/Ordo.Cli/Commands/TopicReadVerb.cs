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
internal static class TopicReadVerb
{
    private static readonly TimeSpan TopicPollInterval = TimeSpan.FromMilliseconds(250);

    public static Verb Create()
    {
        var name = NameArgument.OfTopic("The topic.");
        var from = new Option<string>("--from")
        {
            Description =
                "The offset to begin with, or the 'cursor' that --json printed with a message. Unlike an offset, "
                + "a cursor is rejected if the topic was recreated or restored. Default: the first retained message.",
            HelpName = "OFFSET|CURSOR",
            CustomParser = VerbOptions.Checked(CheckFrom),
        };
        var follow = new Option<bool>("--follow")
        {
            Description = "Wait for the topic and for new messages, until Ctrl-C.",
        };
        var reader = new Option<string>("--as")
        {
            Description =
                "A name under which the place is kept: the next call with it goes on behind what this one printed, whoever read it. Two at once with one name both get everything.",
            HelpName = "READER",
            CustomParser = VerbOptions.Checked(NameArgument.CheckReader),
        };
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
            "read",
            "Prints the messages of a topic: offset, tab and text, one in a line; what is no text in base64. With --json a line is an object, in which such a message has base64 in place of data.",
            "ordo topic read news",
            "ordo topic read news --from 17 --follow",
            "ordo topic read news --as mailer --json"
        )
        {
            name,
            from,
            follow,
            reader,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var plan = new Plan(
                parsed.GetRequiredValue(name),
                parsed.GetValue(follow),
                parsed.GetValue(reader),
                parsed.GetValue(json)
            );
            Read(parsed.Client(servers), plan, parsed.GetValue(from));
        });
        return verb;
    }

    /// <summary>
    /// Reads page by page. Each request says where it goes on, so it does not matter which member answers it.
    /// </summary>
    private static void Read(ApiClient client, Plan plan, string? from)
    {
        var topic = GetTopic(client, plan.Topic, waits: plan.Follows && from is null or "1");
        var last = topic.Number("last");
        if (long.TryParse(from, CultureInfo.InvariantCulture, out var offset))
        {
            from = $"{topic.Number("id")}-{offset - 1}"; // A cursor names the topic and the last offset that was read.
        }

        using var output = StandardOutput.OpenBuffered();
        var request = plan.Request(from);
        var (hasRead, isOver) = (false, false);
        while (!isOver)
        {
            if (Send(client, request, isPatient: plan.Follows && hasRead) is not { } page)
            {
                continue;
            }

            var messages = page.List("messages").ToList();
            messages.ForEach(message => output.WriteLine(plan.Json ? message.GetRawText() : Line(message)));
            output.Flush();
            request = plan.Request(page.Text("cursor"));
            hasRead = true;
            isOver = !plan.Follows && (messages.Count == 0 || page.Number("next") > last);
        }

        if (plan.Reader is not null)
        {
            client.Send(request); // It keeps the place; what comes with the answer is for the next call.
        }
    }

    private static JsonElement GetTopic(ApiClient client, string name, bool waits)
    {
        for (var isFirstAttempt = true; ; isFirstAttempt = false)
        {
            try
            {
                var request = new ApiRequest("GET", $"/v1/topics/{name}");
                if (Send(client, request, isPatient: !isFirstAttempt) is { } topic)
                {
                    return topic;
                }
            }
            catch (RefusedException rejected) when (waits && rejected.Code == "unknown-topic")
            {
                if (isFirstAttempt)
                {
                    ErrorLine.Tell($"The topic '{name}' does not exist yet. Waiting for it.");
                }

                Thread.Sleep(TopicPollInterval);
            }
        }
    }

    private static string? CheckFrom(string? text)
    {
        var isValid = text?.Split('-') switch
        {
            [var offset] => IsNumber(offset, least: 1),
            [var topic, var offset] => IsNumber(topic, least: 1) && IsNumber(offset, least: 0),
            _ => false,
        };
        return isValid ? null : $"Use an offset from 1 to {long.MaxValue}, or a cursor that --json printed.";

        static bool IsNumber(string digits, long least) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least;
    }

    /// <summary>Sends a request; null when no member answered and another attempt is due.</summary>
    private static JsonElement? Send(ApiClient client, ApiRequest request, bool isPatient)
    {
        try
        {
            return client.Send(request);
        }
        catch (UnavailableException failure) when (isPatient)
        {
            ErrorLine.Tell(failure.Message); // A cluster that has answered before may do so again.
            return null;
        }
    }

    private static string Line(JsonElement message) =>
        $"{message.Text("offset")}\t{PlainLine.Of(message.Text(message.TryGetProperty("data", out _) ? "data" : "base64"))}";

    private sealed record Plan(string Topic, bool Follows, string? Reader, bool Json)
    {
        private const string Wait = "4s"; // Less than the client gives a server to answer.

        public ApiRequest Request(string? from) =>
            new(
                "GET",
                $"/v1/topics/{Topic}/messages?limit=1000"
                    + (from is null ? "" : $"&from={from}")
                    + (Follows ? $"&wait={Wait}" : "")
                    + (Reader is null ? "" : $"&as={Reader}")
            );
    }
}
