using System.CommandLine;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo topic</c>: publishes and reads messages, and looks after topics and their readers.</summary>
internal static class TopicCommand
{
    private const int Created = 201; // The status of a new topic, and not of one that was there just so.

    public static Verb Create() =>
        new(
            "topic",
            "Publishes and reads messages, and looks after topics.",
            "ordo topic publish news \"The shop is open\"",
            "ordo topic read news --follow",
            "ordo topic ls"
        )
        {
            TopicPublishVerb.Create(),
            TopicReadVerb.Create(),
            CreateLs(),
            CreateCreate(),
            CreateShow(),
            CreateSet(),
            CreateMove(),
            CreateSkip(),
            RemovalVerb.Create(
                "topic",
                "its messages",
                Name(),
                "Removes a topic with its messages and the places of its readers. Replicas that stand on it begin again with nothing.",
                "ordo topic rm news"
            ),
        };

    private static Verb CreateLs()
    {
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb("ls", "Lists all topics.", "ordo topic ls", "ordo topic ls --json") { servers, json };
        verb.SetAction(parsed =>
        {
            var answer = parsed.Client(servers).Send(new ApiRequest("GET", "/v1/topics"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(answer.GetRawText());
                return;
            }

            var table = new TextTable("name", "first", "last", "bytes");
            foreach (var topic in answer.List("topics"))
            {
                table.Add(topic.Text("name"), topic.Text("first"), topic.Text("last"), topic.Text("bytes"));
            }

            table.Write();
        });
        return verb;
    }

    private static Verb CreateCreate()
    {
        var (name, limits, servers, json) = (Name(), new Limits(), ServerOption.Create(), VerbOptions.Json());
        var verb = new Verb(
            "create",
            "Creates a topic; creating the same again changes nothing.",
            "ordo topic create news --max-age 7d",
            "ordo topic create news --max-messages 100000 --max-bytes 10000000"
        )
        {
            name,
            limits.Messages,
            limits.Bytes,
            limits.Age,
            limits.Covered,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var topic = parsed.GetRequiredValue(name);
            var answer = parsed
                .Client(servers)
                .Send(new ApiRequest("PUT", $"/v1/topics/{topic}") { Body = limits.Body(parsed) }, out var status);
            answer.Tell(parsed.GetValue(json), $"{(status == Created ? "created" : "exists")} {topic}");
        });
        return verb;
    }

    private static Verb CreateSet()
    {
        var (name, limits, servers, json) = (Name(), new Limits(), ServerOption.Create(), VerbOptions.Json());
        var verb = new Verb(
            "set",
            "Changes the limits of a topic that are given, which may let its oldest messages go at once.",
            "ordo topic set news --max-age 2h",
            "ordo topic set news --max-messages 0"
        )
        {
            name,
            limits.Messages,
            limits.Bytes,
            limits.Age,
            limits.Covered,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var answer = parsed
                .Client(servers)
                .Send(
                    new ApiRequest("PATCH", $"/v1/topics/{parsed.GetRequiredValue(name)}")
                    {
                        Body = limits.Body(parsed),
                    }
                );
            Show(answer, parsed.GetValue(json));
        });
        return verb;
    }

    private static Verb CreateShow()
    {
        var (name, servers, json) = (Name(), ServerOption.Create(), VerbOptions.Json());
        var verb = new Verb("show", "Shows a topic, its limits, and where its readers are.", "ordo topic show news")
        {
            name,
            servers,
            json,
        };
        verb.SetAction(parsed =>
            Show(
                parsed.Client(servers).Send(new ApiRequest("GET", $"/v1/topics/{parsed.GetRequiredValue(name)}")),
                parsed.GetValue(json)
            )
        );
        return verb;
    }

    private static Verb CreateMove()
    {
        var (name, reader, offset) = (
            Name(),
            NameArgument.OfReader("The reader, as 'ordo topic read --as' names it."),
            Offset("The offset that it reads next; 0 forgets the reader.", least: 0)
        );
        var (servers, json) = (ServerOption.Create(), VerbOptions.Json());
        var verb = new Verb(
            "move",
            "Moves a reader, forth or back.",
            "ordo topic move news mailer 17",
            "ordo topic move news mailer 0"
        )
        {
            name,
            reader,
            offset,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var (moved, next) = (parsed.GetRequiredValue(reader), parsed.GetValue(offset));
            var path = $"/v1/topics/{parsed.GetRequiredValue(name)}/readers/{moved}";
            var answer = parsed
                .Client(servers)
                .Send(
                    next == 0
                        ? new ApiRequest("DELETE", path)
                        : new ApiRequest("PUT", path) { Body = $"{{\"next\":{next}}}" }
                );
            answer.Tell(parsed.GetValue(json), next == 0 ? $"forgot {moved}" : $"{moved} goes on with {next}");
        });
        return verb;
    }

    private static Verb CreateSkip()
    {
        var (name, offset, servers, json) = (
            Name(),
            Offset("The message.", least: 1),
            ServerOption.Create(),
            VerbOptions.Json()
        );
        var verb = new Verb(
            "skip",
            "Has replicas leave out a message that they cannot apply. Readers still get it.",
            "ordo topic skip news 17"
        )
        {
            name,
            offset,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var skipped = parsed.GetValue(offset);
            var answer = parsed
                .Client(servers)
                .Send(new ApiRequest("POST", $"/v1/topics/{parsed.GetRequiredValue(name)}/messages/{skipped}/skip"));
            answer.Tell(parsed.GetValue(json), $"replicas leave out {skipped}");
        });
        return verb;
    }

    private static void Show(JsonElement topic, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(topic.GetRawText());
            return;
        }

        foreach (var name in new[] { "name", "id", "first", "last", "bytes", "checkpoint" })
        {
            Console.Out.WriteLine($"{name}: {topic.Text(name)}");
        }

        var limits = topic.Member("limits", JsonValueKind.Object);
        Console.Out.WriteLine(
            $"max messages: {(limits.Number("maxMessages") is > 0 and var messages ? messages : "none")}"
        );
        Console.Out.WriteLine($"max bytes: {(limits.Number("maxBytes") is > 0 and var bytes ? bytes : "none")}");
        Console.Out.WriteLine(
            $"max age: {(limits.Number("maxAgeMs") is > 0 and var age ? KeptFor.InWords(age) : "none")}"
        );
        if (limits.TryGetProperty("onlyCovered", out var covered) && covered.ValueKind == JsonValueKind.True)
        {
            Console.Out.WriteLine("only covered: no message goes before a checkpoint stands for it");
        }

        foreach (var reader in topic.Member("readers", JsonValueKind.Object).EnumerateObject())
        {
            Console.Out.WriteLine($"reader {reader.Name}: goes on with {reader.Value}");
        }
    }

    private static Argument<string> Name() => NameArgument.OfTopic("The topic.");

    private static Argument<long> Offset(string description, long least) =>
        new("offset")
        {
            Description = description,
            HelpName = "OFFSET",
            CustomParser = result => VerbOptions.ParseNumber(result, "OFFSET", least, long.MaxValue) ?? 0,
        };

    /// <summary>The options that say what lets a topic's oldest messages go.</summary>
    private sealed class Limits
    {
        public Option<long?> Messages { get; } =
            VerbOptions.Number("--max-messages", "How many messages are kept; 0 for any number.", 0, long.MaxValue);

        public Option<long?> Bytes { get; } =
            VerbOptions.Number(
                "--max-bytes",
                "How many bytes of messages are kept; 0 for any number.",
                0,
                long.MaxValue
            );

        public Option<long?> Age { get; } = KeptFor.OfMessages("How long a message is kept.");

        public Option<bool?> Covered { get; } =
            new("--only-covered")
            {
                Description = "Whether no message goes before a checkpoint stands for it, as replicas need it.",
            };

        /// <summary>Those that are given, as the API takes them.</summary>
        public string Body(ParseResult parsed)
        {
            (string Name, object? Value)[] limits =
            [
                ("maxMessages", parsed.GetValue(Messages)),
                ("maxBytes", parsed.GetValue(Bytes)),
                ("maxAgeMs", parsed.GetValue(Age)),
                ("onlyCovered", parsed.GetValue(Covered)),
            ];
            return JsonSerializer.Serialize(
                limits.Where(limit => limit.Value is not null).ToDictionary(limit => limit.Name, limit => limit.Value)
            );
        }
    }
}
