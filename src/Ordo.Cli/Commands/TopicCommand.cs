using System.CommandLine;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo topic</c>: publishes and reads messages, and looks after topics and their readers.</summary>
internal static class TopicCommand
{
    private const int CreatedStatusCode = 201; // The status of a new topic, and not of one that was there just so.

    public static CliCommand Create() =>
        new(
            "topic",
            "Publishes and reads messages, and looks after topics.",
            "ordo topic publish news \"The shop is open\"",
            "ordo topic read news --follow",
            "ordo topic ls"
        )
        {
            TopicPublishCommand.Create(),
            TopicReadCommand.Create(),
            CreateListCommand(),
            CreateNewTopicCommand(),
            CreateShowCommand(),
            CreateSetRetentionCommand(),
            CreateSetConsumerOffsetCommand(),
            CreateSkipMessageCommand(),
            RemoveSequenceOrTopicCommand.Create(
                "topic",
                "its messages",
                CreateNameArgument(),
                "Removes a topic with its messages and the places of its readers. Replicas that stand on it begin again with nothing.",
                "ordo topic rm news"
            ),
        };

    private static CliCommand CreateListCommand()
    {
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("ls", "Lists all topics.", "ordo topic ls", "ordo topic ls --json")
        {
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("GET", "/v1/topics"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            var table = new TextTable("name", "first", "last", "bytes");
            foreach (var topic in response.GetArrayItems("topics"))
            {
                table.AddRow(
                    topic.GetPropertyDisplayText("name"),
                    topic.GetPropertyDisplayText("first"),
                    topic.GetPropertyDisplayText("last"),
                    topic.GetPropertyDisplayText("bytes")
                );
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateNewTopicCommand()
    {
        var (name, retention, servers, json) = (
            CreateNameArgument(),
            new RetentionOptions(),
            ServerOption.Create(),
            CliOptions.JsonOption()
        );
        var command = new CliCommand(
            "create",
            "Creates a topic; creating the same again changes nothing.",
            "ordo topic create news --max-age 7d",
            "ordo topic create news --max-messages 100000 --max-bytes 10000000"
        )
        {
            name,
            retention.MaxMessagesOption,
            retention.MaxBytesOption,
            retention.MaxAgeOption,
            retention.RequireCheckpointOption,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var topic = parsed.GetRequiredValue(name);
            var response = parsed
                .CreateApiClient(servers)
                .Send(
                    new ApiRequest("PUT", $"/v1/topics/{topic}") { Body = retention.ToRequestBody(parsed) },
                    out var status
                );
            response.PrintAsJsonOrText(
                parsed.GetValue(json),
                $"{(status == CreatedStatusCode ? "created" : "exists")} {topic}"
            );
        });
        return command;
    }

    private static CliCommand CreateSetRetentionCommand()
    {
        var (name, retention, servers, json) = (
            CreateNameArgument(),
            new RetentionOptions(),
            ServerOption.Create(),
            CliOptions.JsonOption()
        );
        var command = new CliCommand(
            "set",
            "Changes the limits of a topic that are given, which may let its oldest messages go at once.",
            "ordo topic set news --max-age 2h",
            "ordo topic set news --max-messages 0"
        )
        {
            name,
            retention.MaxMessagesOption,
            retention.MaxBytesOption,
            retention.MaxAgeOption,
            retention.RequireCheckpointOption,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var response = parsed
                .CreateApiClient(servers)
                .Send(
                    new ApiRequest("PATCH", $"/v1/topics/{parsed.GetRequiredValue(name)}")
                    {
                        Body = retention.ToRequestBody(parsed),
                    }
                );
            PrintTopicDetails(response, parsed.GetValue(json));
        });
        return command;
    }

    private static CliCommand CreateShowCommand()
    {
        var (name, servers, json) = (CreateNameArgument(), ServerOption.Create(), CliOptions.JsonOption());
        var command = new CliCommand(
            "show",
            "Shows a topic, its limits, and where its readers are.",
            "ordo topic show news"
        )
        {
            name,
            servers,
            json,
        };
        command.SetAction(parsed =>
            PrintTopicDetails(
                parsed
                    .CreateApiClient(servers)
                    .Send(new ApiRequest("GET", $"/v1/topics/{parsed.GetRequiredValue(name)}")),
                parsed.GetValue(json)
            )
        );
        return command;
    }

    private static CliCommand CreateSetConsumerOffsetCommand()
    {
        var (name, consumer, offset) = (
            CreateNameArgument(),
            NameArgument.ForConsumer("The consumer, as 'ordo topic read --consumer' names it."),
            CreateOffsetArgument("The offset that it reads next; 0 forgets the consumer.", min: 0)
        );
        var (servers, json) = (ServerOption.Create(), CliOptions.JsonOption());
        var command = new CliCommand(
            "move",
            "Moves a consumer, forth or back.",
            "ordo topic move news mailer 17",
            "ordo topic move news mailer 0"
        )
        {
            name,
            consumer,
            offset,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var (consumerName, next) = (parsed.GetRequiredValue(consumer), parsed.GetValue(offset));
            var path = $"/v1/topics/{parsed.GetRequiredValue(name)}/readers/{consumerName}";
            var response = parsed
                .CreateApiClient(servers)
                .Send(
                    next == 0
                        ? new ApiRequest("DELETE", path)
                        : new ApiRequest("PUT", path) { Body = $"{{\"next\":{next}}}" }
                );
            response.PrintAsJsonOrText(
                parsed.GetValue(json),
                next == 0 ? $"forgot {consumerName}" : $"{consumerName} goes on with {next}"
            );
        });
        return command;
    }

    private static CliCommand CreateSkipMessageCommand()
    {
        var (name, offset, servers, json) = (
            CreateNameArgument(),
            CreateOffsetArgument("The message.", min: 1),
            ServerOption.Create(),
            CliOptions.JsonOption()
        );
        var command = new CliCommand(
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
        command.SetAction(parsed =>
        {
            var skipped = parsed.GetValue(offset);
            var response = parsed
                .CreateApiClient(servers)
                .Send(new ApiRequest("POST", $"/v1/topics/{parsed.GetRequiredValue(name)}/messages/{skipped}/skip"));
            response.PrintAsJsonOrText(parsed.GetValue(json), $"replicas leave out {skipped}");
        });
        return command;
    }

    private static void PrintTopicDetails(JsonElement topic, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(topic.GetRawText());
            return;
        }

        foreach (var name in new[] { "name", "id", "first", "last", "bytes", "checkpoint" })
        {
            Console.Out.WriteLine($"{name}: {topic.GetPropertyDisplayText(name)}");
        }

        var retention = topic.GetRequiredProperty("limits", JsonValueKind.Object);
        Console.Out.WriteLine(
            $"max messages: {(retention.GetRequiredInt64("maxMessages") is > 0 and var messages ? messages : "none")}"
        );
        Console.Out.WriteLine(
            $"max bytes: {(retention.GetRequiredInt64("maxBytes") is > 0 and var bytes ? bytes : "none")}"
        );
        Console.Out.WriteLine(
            $"max age: {(retention.GetRequiredInt64("maxAgeMs") is > 0 and var maxAgeMs ? DurationOption.Format(maxAgeMs) : "none")}"
        );
        if (
            retention.TryGetProperty("onlyCovered", out var requireCheckpoint)
            && requireCheckpoint.ValueKind == JsonValueKind.True
        )
        {
            Console.Out.WriteLine("only covered: no message goes before a checkpoint stands for it");
        }

        foreach (var consumer in topic.GetRequiredProperty("readers", JsonValueKind.Object).EnumerateObject())
        {
            Console.Out.WriteLine($"reader {consumer.Name}: goes on with {consumer.Value}");
        }
    }

    private static Argument<string> CreateNameArgument() => NameArgument.ForTopic("The topic.");

    private static Argument<long> CreateOffsetArgument(string description, long min) =>
        new("offset")
        {
            Description = description,
            HelpName = "OFFSET",
            CustomParser = result => CliOptions.ParseInteger(result, "OFFSET", min, long.MaxValue) ?? 0,
        };

    /// <summary>The options that say what lets a topic's oldest messages go.</summary>
    private sealed class RetentionOptions
    {
        public Option<long?> MaxMessagesOption { get; } =
            CliOptions.IntegerOption(
                "--max-messages",
                "How many messages are kept; 0 for any number.",
                0,
                long.MaxValue
            );

        public Option<long?> MaxBytesOption { get; } =
            CliOptions.IntegerOption(
                "--max-bytes",
                "How many bytes of messages are kept; 0 for any number.",
                0,
                long.MaxValue
            );

        public Option<long?> MaxAgeOption { get; } = DurationOption.ForMaxMessageAge("How long a message is kept.");

        public Option<bool?> RequireCheckpointOption { get; } =
            new("--require-checkpoint")
            {
                Description = "Whether no message goes before a checkpoint stands for it, as replicas need it.",
            };

        /// <summary>Those that are given, as the API takes them.</summary>
        public string ToRequestBody(ParseResult parsed)
        {
            (string Name, object? Value)[] retention =
            [
                ("maxMessages", parsed.GetValue(MaxMessagesOption)),
                ("maxBytes", parsed.GetValue(MaxBytesOption)),
                ("maxAgeMs", parsed.GetValue(MaxAgeOption)),
                ("onlyCovered", parsed.GetValue(RequireCheckpointOption)),
            ];
            return JsonSerializer.Serialize(
                retention
                    .Where(setting => setting.Value is not null)
                    .ToDictionary(setting => setting.Name, setting => setting.Value)
            );
        }
    }
}
