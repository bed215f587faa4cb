using System.CommandLine;
using Ordo.Cli.Topics;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo consumer</c>: shows the lag of consumers, moves them, and replays their dead letters.</summary>
internal static class ConsumerCliCommand
{
    public static CliCommand Create() =>
        new(
            "consumer",
            "Manages the consumers of topics and their dead letters.",
            "ordo consumer list",
            "ordo consumer get orders billing",
            "ordo consumer replay orders billing"
        )
        {
            CreateListCommand(),
            CreateGetCommand(),
            CreateNewConsumerCommand(),
            CreateUpdateCommand(),
            CreateAckCommand(),
            CreateReplayCommand(),
            CreateDeleteCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var topic = CreateTopicArgument("The topic. Default: all topics that you may read.");
        topic.Arity = ArgumentArity.ZeroOrOne;
        var command = new CliCommand(
            "list",
            "Lists consumers with their lag.",
            "ordo consumer list",
            "ordo consumer list orders --json"
        )
        {
            topic,
        };
        command.Aliases.Add("ls");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var consumers = parsed.GetValue(topic) is { } name
                ? client.GetTopic(name).ListConsumersAsync()
                : client
                    .ListTopicsAsync()
                    .Where(info => info.ConsumerCount > 0)
                    .SelectMany(info => client.GetTopic(info.Name).ListConsumersAsync());
            ConsumerPrinter.PrintList(await consumers.ToListAsync(), parsed.WantsJson);
        });
        return command;
    }

    private static CliCommand CreateGetCommand()
    {
        var command = new CliCommand(
            "get",
            "Shows a consumer with its lag, its last error and its dead letters. To see the errors of dead letters, "
                + "read their topic with 'ordo topic read NAME --json'.",
            "ordo consumer get orders billing"
        );
        command.Aliases.Add("show");
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.GetAsync() ?? throw NotFound(consumer);
            Print(parsed, info, ConsumerPrinter.FormatDetails(info));
        });
    }

    private static CliCommand CreateNewConsumerCommand()
    {
        var start = new StartOptions();
        var command = new CliCommand(
            "create",
            "Creates a consumer, by default at the oldest retained message. An existing consumer keeps its position.",
            "ordo consumer create orders billing",
            "ordo consumer create orders billing --from end"
        )
        {
            start.From,
            start.Last,
            start.Since,
        };
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.CreateAsync(start.Parse(parsed) ?? TopicStart.Oldest);
            Print(
                parsed,
                info,
                $"{(info.AlreadyExisted ? "exists" : "created")} {info.Name} at offset {info.NextOffset}"
            );
        });
    }

    private static CliCommand CreateUpdateCommand()
    {
        var start = new StartOptions();
        var command = new CliCommand(
            "update",
            "Moves a consumer, so that it skips or repeats messages. The consumer can be running.",
            "ordo consumer update orders billing --from 17",
            "ordo consumer update orders billing --since 2h"
        )
        {
            start.From,
            start.Last,
            start.Since,
        };
        command.Aliases.Add("set");
        command.Validators.Add(result =>
        {
            if ((result.GetResult(start.From) ?? result.GetResult(start.Last) ?? result.GetResult(start.Since)) is null)
            {
                result.AddError("The new position is missing. Use --from, --last or --since");
            }
        });
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.UpdateAsync(start.Parse(parsed)!.Value);
            Print(parsed, info, $"{info.Name} continues at offset {info.NextOffset}");
        });
    }

    private static CliCommand CreateAckCommand()
    {
        var ackId = new Argument<string>("ack-id")
        {
            Description = "The ackId that 'ordo topic read --consumer NAME --json' printed with the message.",
            HelpName = "ACK_ID",
        };
        var command = new CliCommand(
            "ack",
            "Acknowledges a message and the earlier ones.",
            "ordo consumer ack orders billing 1f3a9c.17"
        )
        {
            ackId,
        };
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            await consumer.AcknowledgeAsync(parsed.GetRequiredValue(ackId));
            parsed.PrintResult("acknowledged");
        });
    }

    private static CliCommand CreateReplayCommand()
    {
        var from = CliOptions.IntegerOption(
            "--from-offset",
            "Where to start in the dead-letter topic. Default: the first dead letter that has not been replayed.",
            1,
            long.MaxValue
        );
        var command = new CliCommand(
            "replay",
            "Delivers a consumer's dead letters to it again. Other consumers do not receive them.",
            "ordo consumer replay orders billing",
            "ordo consumer replay orders billing --from-offset 12"
        )
        {
            from,
        };
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.ReplayAsync(parsed.GetValue(from));
            Print(parsed, info, $"started a replay of {info.DeadLetterTopic} for {info.Name}");
        });
    }

    private static CliCommand CreateDeleteCommand()
    {
        var command = new CliCommand(
            "delete",
            "Deletes a consumer. Stop its application first, which would otherwise start again at the oldest message.",
            "ordo consumer delete orders billing"
        );
        command.Aliases.Add("rm");
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            if (!await consumer.DeleteAsync())
            {
                throw NotFound(consumer);
            }

            parsed.PrintResult($"deleted {consumer.Name}");
        });
    }

    /// <summary>Adds the arguments that name a consumer, and runs an action on that consumer.</summary>
    private static CliCommand SetConsumerAction(CliCommand command, Func<ParseResult, ITopicConsumer, Task> action)
    {
        var topic = CreateTopicArgument("The topic.");
        var consumer = NameArgument.ForConsumer("The consumer.");
        command.Arguments.Insert(0, topic);
        command.Arguments.Insert(1, consumer);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            await action(
                parsed,
                client.GetTopic(parsed.GetRequiredValue(topic)).GetConsumer(parsed.GetRequiredValue(consumer))
            );
        });
        return command;
    }

    private static Argument<string> CreateTopicArgument(string description) =>
        NameArgument.ForTopic(description, argumentName: "topic");

    private static CommandException NotFound(ITopicConsumer consumer) =>
        new($"There is no consumer '{consumer.Name}' of this topic. See 'ordo consumer list'.");

    private static void Print(ParseResult parsed, ConsumerInfo consumer, string text) =>
        Console.Out.WriteLine(parsed.WantsJson ? ConsumerPrinter.FormatJson(consumer) : text);
}
