using System.CommandLine;
using System.Text.Json;
using Ordo.Api;
using Ordo.CommandLine;
using Ordo.Machine;

namespace Ordo.Commands;

/// <summary>
/// <c>ordo topic read NAME</c>: prints the messages of a topic, one in a line, and with <c>--follow</c> those that
/// come.
/// </summary>
internal static class TopicReadVerb
{
    public static Verb Create()
    {
        var name = NameArgument.OfTopic("The topic.");
        var from = VerbOptions.Number(
            "--from",
            "The offset to begin with; the first message that is kept, when it is not given.",
            1,
            long.MaxValue
        );
        var follow = new Option<bool>("--follow") { Description = "Go on with messages as they come, until Ctrl-C." };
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
    private static void Read(ApiClient client, Plan plan, long? from)
    {
        var topic = client.Send(new ApiRequest("GET", $"/v1/topics/{plan.Topic}"));
        var (id, last) = (topic.Number("id"), topic.Number("last"));
        using var output = StandardOutput.OpenBuffered();
        var request = plan.Request(from);
        var (next, isOver) = (0L, false);
        while (!isOver)
        {
            if (Send(client, request, isPatient: plan.Follows && next > 0) is not { } page)
            {
                continue;
            }

            var messages = page.List("messages").ToList();
            messages.ForEach(message => output.WriteLine(plan.Json ? message.GetRawText() : Line(message)));
            output.Flush();
            next = page.Number("next");

            // Another topic of the same name has offsets too: only the id tells that they are not those of before.
            request = plan.Request(next) with { LastEvent = $"{id}-{next - 1}" };
            isOver = !plan.Follows && (messages.Count == 0 || next > last);
        }

        if (plan.Reader is not null)
        {
            client.Send(request); // It keeps the place; what comes with the answer is for the next call.
        }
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

        public ApiRequest Request(long? from) =>
            new(
                "GET",
                $"/v1/topics/{Topic}/messages?limit=1000"
                    + (from is null ? "" : $"&from={from}")
                    + (Follows ? $"&wait={Wait}" : "")
                    + (Reader is null ? "" : $"&as={Reader}")
            );
    }
}
