using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Consumers;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;
using Ordo.Server.Options;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Topics;

/// <summary><c>ordo topic</c>: publishes and reads messages, and manages topics.</summary>
internal static class TopicCommand
{
    public static CliCommand Create() =>
        new(
            "topic",
            "Publishes and reads messages, and manages topics.",
            "ordo topic publish events \"The shop is open\"",
            "ordo topic watch events",
            "ordo topic list"
        )
        {
            TopicPublishCommand.Create(),
            TopicReadCommands.CreateReadCommand(),
            TopicReadCommands.CreateWatchCommand(),
            CreateListCommand(),
            CreateNewTopicCommand(),
            CreateGetCommand(),
            CreateUpdateCommand(),
            CreateTrimCommand(),
            ExpireKeysCommand.Create(
                CreateNameArgument(),
                "publishes a duplicate",
                "ordo topic expire-keys events",
                (client, name) => client.GetTopic(name).ExpireKeysAsync()
            ),
            CreateDeleteCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var prefix = CommonOptions.Prefix();
        var readLevel = CommonOptions.ReadLevel();
        var command = new CliCommand(
            "list",
            "Lists the topics that you may read.",
            "ordo topic list",
            "ordo topic list --json"
        )
        {
            prefix,
            readLevel,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topics = await client
                .ListTopicsAsync(parsed.GetValue(prefix), parsed.GetValue(readLevel) ?? default)
                .ToListAsync();
            var table = new TextTable("name", "first offset", "last offset", "bytes");
            foreach (var topic in topics)
            {
                table.AddRow(topic.Name, $"{topic.FirstOffset}", $"{topic.LastOffset}", $"{topic.Bytes}");
            }

            parsed.PrintResult(table, new Proto.ListTopicsResponse { Topics = { topics.Select(ProtoMapper.ToProto) } });
        });
        return command;
    }

    private static CliCommand CreateNewTopicCommand()
    {
        var name = CreateNameArgument();
        var retention = new RetentionOptions();
        var command = new CliCommand(
            "create",
            "Creates a topic. If the topic already exists with the same settings, the command "
                + "succeeds and changes nothing.",
            "ordo topic create events --max-age 7d",
            "ordo topic create events --max-messages 100000 --max-bytes 10000000"
        )
        {
            name,
        };
        Array.ForEach(retention.All, command.Add);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var options = new TopicOptions
            {
                Retention = retention.Parse(parsed),
                KeyRetention = parsed.GetValue(retention.KeyRetention),
            };
            var topic = await client.GetTopic(parsed.GetRequiredValue(name)).CreateAsync(options);
            var summary = $"{(topic.AlreadyExisted is true ? "exists" : "created")} {topic.Name}";
            parsed.PrintResult(summary, topic.ToProto());
        });
        return command;
    }

    private static CliCommand CreateUpdateCommand()
    {
        var name = CreateNameArgument();
        var retention = new RetentionOptions();
        var limits = Enum.GetValues<RetentionLimit>()
            .Except([RetentionLimit.Unspecified])
            .ToDictionary(limit => ApiJson.GetName(limit));
        var clear = new Option<string[]>("--clear")
        {
            Description = "A limit that no longer applies. Can be repeated.",
        };
        clear.AcceptOnlyFromAmong([.. limits.Keys]);
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "update",
            "Changes the retention or the key retention of a topic. Settings that you omit stay the same. "
                + "A new or lower limit can trim unread messages, so it needs confirmation.",
            "ordo topic update events --max-age 2h",
            "ordo topic update events --clear max-messages"
        )
        {
            name,
            clear,
        };
        command.RequireOneOf([.. retention.All, clear]);
        Array.ForEach(retention.All, command.Add);
        command.Add(yes);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var update = new TopicUpdate
            {
                Retention = retention.Parse(parsed),
                KeyRetention = parsed.GetValue(retention.KeyRetention),
                Clear = [.. (parsed.GetValue(clear) ?? []).Select(limit => limits[limit])],
            };
            var handle = client.GetTopic(parsed.GetRequiredValue(name));
            var confirmations = new TopicConfirmations(client, handle, parsed.GetValue(yes));
            await confirmations.ConfirmRetentionAsync(retention.Parse(parsed));
            var topic = await handle.UpdateAsync(update);
            parsed.PrintResult(Describe(topic), topic.ToProto());
        });
        return command;
    }

    private static CliCommand CreateGetCommand()
    {
        var name = CreateNameArgument();
        var readLevel = CommonOptions.ReadLevel();
        var command = new CliCommand("get", "Shows a topic, its retention and its consumers.", "ordo topic get events")
        {
            name,
            readLevel,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(parsed.GetRequiredValue(name));
            var info = await topic.GetAsync(parsed.GetValue(readLevel) ?? default)
                ?? throw ClientErrors.TopicNotFound(topic.Name);
            parsed.PrintResult(Describe(info), info.ToProto());
            if (!parsed.WantsJson && info.ConsumerCount > 0)
            {
                Console.Out.WriteLine();
                ConsumerPrinter.PrintList(parsed, await topic.ListConsumersAsync().ToListAsync());
            }
        });
        return command;
    }

    private static CliCommand CreateTrimCommand()
    {
        var name = CreateNameArgument();
        var before = CliOptions.IntegerOption("--before", "The offset of the first message to keep.", 1, long.MaxValue);
        before.HelpName = "OFFSET";
        before.Required = true;
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "trim",
            "Permanently deletes the messages before an offset. It names the consumers that have not read them, and "
                + "asks for confirmation.",
            "ordo topic trim orders --before 1000"
        )
        {
            name,
            before,
            yes,
        };
        command.SetAction(async parsed =>
        {
            var offset = parsed.GetRequiredValue(before).GetValueOrDefault();
            using var client = await parsed.ConnectAsync();
            var handle = client.GetTopic(parsed.GetRequiredValue(name));
            await new TopicConfirmations(client, handle, parsed.GetValue(yes)).ConfirmTrimAsync(offset);
            var topic = await handle.TrimAsync(offset);
            var summary = $"{topic.Name} starts at offset {topic.FirstOffset}";
            parsed.PrintResult(summary, topic.ToProto());
        });
        return command;
    }

    private static CliCommand CreateDeleteCommand()
    {
        var name = CreateNameArgument();
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "delete",
            "Deletes a topic with its messages and consumers.",
            "ordo topic delete events",
            "ordo topic delete events --yes"
        )
        {
            name,
            yes,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(name);
            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(target);
            await new TopicConfirmations(client, topic, parsed.GetValue(yes)).ConfirmTopicDeletionAsync();
            if (!await topic.DeleteAsync())
            {
                throw ClientErrors.TopicNotFound(target);
            }

            parsed.PrintResult($"deleted {target}");
        });
        return command;
    }

    private static string Describe(TopicInfo topic) =>
        $"""
            name: {topic.Name}
            id: {topic.Id}
            first offset: {topic.FirstOffset}
            last offset: {topic.LastOffset}
            bytes: {topic.Bytes}
            max messages: {FormatOptional(topic.Retention.MaxMessages)}
            max bytes: {FormatOptional(topic.Retention.MaxBytes)}
            max age: {(topic.Retention.MaxAge is { } age ? SettingText.FormatDuration(age) : "none")}
            key retention: {SettingText.FormatDuration(topic.KeyRetention)}
            consumers: {topic.ConsumerCount}
            """;

    private static string FormatOptional(long? value) => value is null ? "none" : $"{value}";

    private static Argument<string> CreateNameArgument() => NameArgument.ForTopic("The topic.");
}
