using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Topics;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo topic</c>: publishes and reads messages, and manages topics.</summary>
internal static partial class TopicCommand
{
    public static CliCommand Create() =>
        new(
            "topic",
            "Publishes and reads messages, and manages topics.",
            "ordo topic publish events \"The shop is open\"",
            "ordo topic read events --follow",
            "ordo topic ls"
        )
        {
            TopicPublishCommand.Create(),
            TopicReadCommand.Create(),
            CreateListCommand(),
            CreateNewTopicCommand(),
            CreateShowCommand(),
            CreateSetCommand(),
            CreateSkipCommand(),
            CreateTrimCommand(),
            CreateRemoveCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand(
            "ls",
            "Lists the topics that you may read.",
            "ordo topic ls",
            "ordo topic ls --json"
        );
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topics = await client.ListTopicsAsync().ToListAsync();
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new TopicListJson([.. topics.Select(ToJson)]), TopicJsonContext.Default.TopicListJson);
                return;
            }

            var table = new TextTable("name", "first", "last", "bytes");
            foreach (var topic in topics)
            {
                table.AddRow(topic.Name, $"{topic.FirstOffset}", $"{topic.LastOffset}", $"{topic.SizeInBytes}");
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateNewTopicCommand()
    {
        var name = CreateNameArgument();
        var retention = new RetentionOptions();
        var command = new CliCommand(
            "create",
            "Creates a topic. If the topic already exists with the same retention limits, the command "
                + "succeeds and changes nothing.",
            "ordo topic create events --max-age 7d",
            "ordo topic create events --max-messages 100000 --max-bytes 10000000"
        )
        {
            name,
            retention.MaxMessages,
            retention.MaxBytes,
            retention.MaxAge,
            retention.RequireCheckpoint,
        };
        command.SetAction(async parsed =>
        {
            var limits = retention.Parse(parsed);
            using var client = await parsed.ConnectAsync();
            var topic = await client
                .GetTopic(parsed.GetRequiredValue(name))
                .CreateAsync(
                    new TopicRetention(
                        limits.MaxMessages,
                        limits.MaxBytes,
                        limits.MaxAge,
                        limits.RequireCheckpoint ?? false
                    )
                );
            var summary = $"{(topic.AlreadyExisted ? "exists" : "created")} {topic.Name}";
            Console.Out.WriteLine(parsed.WantsJson ? FormatJson(topic) : summary);
        });
        return command;
    }

    private static CliCommand CreateSetCommand()
    {
        var name = CreateNameArgument();
        var retention = new RetentionOptions();
        var command = new CliCommand(
            "set",
            "Changes the retention limits of a topic. Limits that you omit stay the same. If you lower a "
                + "limit, the oldest messages may be deleted immediately.",
            "ordo topic set events --max-age 2h",
            "ordo topic set events --max-messages 0"
        )
        {
            name,
            retention.MaxMessages,
            retention.MaxBytes,
            retention.MaxAge,
            retention.RequireCheckpoint,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topic = await client
                .GetTopic(parsed.GetRequiredValue(name))
                .UpdateRetentionAsync(retention.Parse(parsed));
            PrintTopic(topic, parsed.WantsJson);
        });
        return command;
    }

    private static CliCommand CreateShowCommand()
    {
        var name = CreateNameArgument();
        var command = new CliCommand(
            "show",
            "Shows a topic, its retention limits and its consumers.",
            "ordo topic show events"
        )
        {
            name,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(parsed.GetRequiredValue(name));
            var info = await topic.GetAsync() ?? throw ClientErrors.NotFound("topic", topic.Name);
            PrintTopic(info, parsed.WantsJson);
            if (!parsed.WantsJson && info.ConsumerCount > 0)
            {
                Console.Out.WriteLine();
                ConsumerPrinter.PrintList(await topic.ListConsumersAsync().ToListAsync(), json: false);
            }
        });
        return command;
    }

    private static CliCommand CreateSkipCommand()
    {
        var name = CreateNameArgument();
        var offset = CreateOffsetArgument("The offset of the message to skip.");
        var command = new CliCommand(
            "skip",
            "Makes replicas skip a message that they cannot apply. A replica is application state that is built "
                + "from the topic (AddReplica). Other readers still receive the message.",
            "ordo topic skip events 17"
        )
        {
            name,
            offset,
        };
        command.SetAction(async parsed =>
        {
            var skipped = parsed.GetValue(offset);
            using var client = await parsed.ConnectAsync();
            await client.GetTopic(parsed.GetRequiredValue(name)).SkipAsync(skipped);
            parsed.PrintResult($"replicas skip offset {skipped}");
        });
        return command;
    }

    private static CliCommand CreateTrimCommand()
    {
        var name = CreateNameArgument();
        var before = CliOptions.IntegerOption("--before", "The offset of the first message to keep.", 1, long.MaxValue);
        before.HelpName = "OFFSET";
        before.Required = true;
        var command = new CliCommand(
            "trim",
            "Permanently removes the messages before an offset, even if consumers have not read them. However, the "
                + "topic keeps any messages that replicas need to rebuild their state.",
            "ordo topic trim orders --before 1000"
        )
        {
            name,
            before,
        };
        command.SetAction(async parsed =>
        {
            var offset = parsed.GetRequiredValue(before).GetValueOrDefault();
            using var client = await parsed.ConnectAsync();
            var topic = await client.GetTopic(parsed.GetRequiredValue(name)).TrimAsync(offset);
            var summary = $"{topic.Name} starts at offset {topic.FirstOffset}";
            Console.Out.WriteLine(parsed.WantsJson ? FormatJson(topic) : summary);
            if (topic.FirstOffset < offset)
            {
                throw new CommandException(
                    $"Offsets {topic.FirstOffset} to {offset - 1} were kept, because replicas may need them. A "
                        + "replica loads a checkpoint (a saved state) and then replays the later messages. The topic "
                        + "keeps every message after its oldest checkpoint. Retry after the replicas have saved "
                        + "newer checkpoints."
                );
            }
        });
        return command;
    }

    private static CliCommand CreateRemoveCommand() =>
        RemoveSequenceOrTopicCommand.Create(
            "topic",
            "its messages",
            CreateNameArgument(),
            "Removes a topic with its messages and consumers. Any replicated state that applications have built "
                + "from the topic is reset to empty.",
            "ordo topic rm events",
            (client, name) => client.GetTopic(name).RemoveAsync()
        );

    private static void PrintTopic(TopicInfo topic, bool json)
    {
        var output = Console.Out;
        if (json)
        {
            output.WriteLine(FormatJson(topic));
            return;
        }

        var retention = topic.Retention;
        var maxAge = retention.MaxAge is { } age ? DurationOption.Format((long)age.TotalMilliseconds) : "none";
        output.WriteLine($"name: {topic.Name}");
        output.WriteLine($"id: {topic.Id}");
        output.WriteLine($"first: {topic.FirstOffset}");
        output.WriteLine($"last: {topic.LastOffset}");
        output.WriteLine($"bytes: {topic.SizeInBytes}");
        output.WriteLine($"checkpoint: {topic.CheckpointOffset}");
        output.WriteLine($"max messages: {FormatLimit(retention.MaxMessages)}");
        output.WriteLine($"max bytes: {FormatLimit(retention.MaxBytes)}");
        output.WriteLine($"max age: {maxAge}");
        if (retention.RequireCheckpoint)
        {
            output.WriteLine("require checkpoint: yes");
        }

        output.WriteLine($"consumers: {topic.ConsumerCount}");
    }

    private static string FormatLimit(long? limit) => limit is null ? "none" : $"{limit}";

    private static Argument<string> CreateNameArgument() => NameArgument.ForTopic("The topic.");

    private static Argument<long> CreateOffsetArgument(string description) =>
        new("offset")
        {
            Description = description,
            HelpName = "OFFSET",
            CustomParser = result => CliOptions.ParseInteger(result, "OFFSET", 1, long.MaxValue) ?? 0,
        };

    private static string FormatJson(TopicInfo topic) =>
        JsonOutput.Format(ToJson(topic), TopicJsonContext.Default.TopicJson);

    private static TopicJson ToJson(TopicInfo topic)
    {
        var retention = topic.Retention;
        var limits = new LimitsJson(
            retention.MaxMessages ?? 0,
            retention.MaxBytes ?? 0,
            (long)(retention.MaxAge?.TotalMilliseconds ?? 0),
            retention.RequireCheckpoint
        );
        return new TopicJson(
            topic.Name,
            topic.Id,
            topic.FirstOffset,
            topic.LastOffset,
            topic.SizeInBytes,
            limits,
            topic.CheckpointOffset,
            topic.ConsumerCount
        );
    }

    private sealed class RetentionOptions
    {
        public Option<long?> MaxMessages { get; } =
            CliOptions.IntegerOption(
                "--max-messages",
                "The most messages that the topic retains. The oldest are deleted first. 0 means no limit.",
                0,
                long.MaxValue
            );

        public Option<long?> MaxBytes { get; } =
            CliOptions.IntegerOption(
                "--max-bytes",
                "The maximum total size of the topic's messages, in bytes. The oldest are deleted first. 0 "
                    + "means no limit.",
                0,
                long.MaxValue
            );

        public Option<long?> MaxAge { get; } = DurationOption.ForMaxMessageAge("How long a message is retained.");

        public Option<bool?> RequireCheckpoint { get; } =
            new("--require-checkpoint")
            {
                Description =
                    "Retain each message until an application has applied it and saved a checkpoint (a copy of its "
                    + "state). This option is required for a topic that stores replicated state (AddReplica).",
            };

        public TopicRetentionUpdate Parse(ParseResult parsed) =>
            new()
            {
                MaxMessages = parsed.GetValue(MaxMessages),
                MaxBytes = parsed.GetValue(MaxBytes),
                MaxAge = DurationOption.ToTimeSpan(parsed.GetValue(MaxAge)),
                RequireCheckpoint = parsed.GetValue(RequireCheckpoint),
            };
    }

    private sealed record TopicListJson(IReadOnlyList<TopicJson> Topics);

    private sealed record TopicJson(
        string Name,
        ulong Id,
        long First,
        long Last,
        long Bytes,
        LimitsJson Limits,
        long Checkpoint,
        int ConsumerCount
    );

    private sealed record LimitsJson(long MaxMessages, long MaxBytes, long MaxAgeMs, bool OnlyCovered);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(TopicListJson))]
    private sealed partial class TopicJsonContext : JsonSerializerContext;
}
