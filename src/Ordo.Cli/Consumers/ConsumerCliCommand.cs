using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Topics;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Consumers;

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
            CreateFetchCommand("fetch", "Prints the messages that a consumer has not acknowledged.", isWatching: false),
            CreateFetchCommand("watch", "Fetches messages, and waits for new ones until Ctrl-C.", isWatching: true),
            CreateAcknowledgeCommand(),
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
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var consumers = parsed.GetValue(topic) is { } name
                ? client.GetTopic(name).ListConsumersAsync()
                : ConsumerLosses.ListAllAsync(client);
            ConsumerPrinter.PrintList(parsed, await consumers.ToListAsync());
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
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.GetAsync() ?? throw NotFound(consumer);
            Print(parsed, info, ConsumerPrinter.FormatDetails(info));
        });
    }

    private static CliCommand CreateNewConsumerCommand()
    {
        var command = new CliCommand(
            "create",
            "Creates a consumer, by default at the oldest retained message. An existing consumer keeps its position.",
            "ordo consumer create orders billing",
            "ordo consumer create orders billing --last 0"
        );
        var start = new StartOptions(command);
        return SetConsumerAction(command, async (parsed, consumer) =>
        {
            var info = await consumer.CreateAsync(start.Parse(parsed));
            Print(
                parsed,
                info,
                $"{(info.AlreadyExisted is true ? "exists" : "created")} {info.Name} at offset {info.NextOffset}"
            );
        });
    }

    private static CliCommand CreateUpdateCommand()
    {
        var command = new CliCommand(
            "update",
            "Moves a consumer, which can be running. Skipping unread messages needs confirmation.",
            "ordo consumer update orders billing --offset 17",
            "ordo consumer update orders billing --since 2h"
        );
        var start = new StartOptions(command, isRequired: true);
        return SetConfirmedAction(command, async (parsed, consumer, current, confirmations) =>
        {
            var info = await consumer.UpdateAsync(await confirmations.ConfirmMoveAsync(current, start.Parse(parsed)));
            Print(parsed, info, $"{info.Name} continues at offset {info.NextOffset}");
        });
    }

    private static CliCommand CreateFetchCommand(string commandName, string description, bool isWatching)
    {
        var topicName = CreateTopicArgument("The topic.");
        var name = NameArgument.ForConsumer("The consumer.");
        var limit = TopicReadCommands.CreateLimitOption();
        var handler = new Argument<string[]>("command")
        {
            Description =
                "After --, a program to run for each message. It gets the data, or with --json the whole message, on "
                + $"standard input, and the variables {MessageCommand.OffsetVariable} and "
                + $"{MessageCommand.TopicIdVariable}. Exit code 0 acknowledges the message, and any other ends ordo.",
            HelpName = "COMMAND",
        };
        var acknowledge = new Option<bool>("--ack")
        {
            Description = "Acknowledge the messages once they are written to a file or a terminal, but not to a pipe.",
        };
        var fence = new FenceOption();
        var command = new CliCommand(
            commandName,
            $"{description} To process and acknowledge them, add a command.",
            $"ordo consumer {commandName} orders billing --limit 1 --ack",
            $"ordo consumer {commandName} orders billing -- ./bill.sh"
        )
        {
            topicName,
            name,
            handler,
            limit,
            acknowledge,
            fence,
        };
        command.Validators.Add(result =>
        {
            var acknowledges = result.GetValue(acknowledge) || result.GetResult(handler) is { Tokens.Count: > 0 };
            if (!acknowledges && result.GetResult(fence) is { Implicit: false })
            {
                result.AddError("--fence requires --ack or a command");
            }
        });
        command.SetAction(async parsed =>
        {
            var program = MessageCommand.Parse(parsed, handler);
            if (program is null && parsed.GetValue(acknowledge) && StandardOutput.IsPipe())
            {
                throw CommandException.Usage(
                    "--ack cannot write to a pipe, because its reader may never process the messages. Use "
                        + $"'ordo consumer {commandName} TOPIC NAME -- COMMAND', or redirect the output to a file."
                );
            }

            using var client = await parsed.ConnectAsync();
            var topic = GetTopic(client, parsed.GetRequiredValue(topicName), parsed.GetValue(fence));
            using var run = new TopicReadRun(parsed, topic, isWatching, parsed.GetValue(limit));
            var consumer = topic.GetConsumer(parsed.GetRequiredValue(name));

            // An operator can use 'fetch --ack' to skip a message while the application holds the lock.
            var isWorker = program is not null || (isWatching && parsed.GetValue(acknowledge));
            await using var ownLock =
                isWorker && parsed.GetValue(fence) is null
                    ? ConsumerLockWaiter.Create(client, topic.Name, consumer.Name, isWatching)
                    : null;
            await (
                program is null
                    ? run.FetchAsync(consumer, parsed.GetValue(acknowledge), ownLock)
                    : run.HandleAsync(consumer, program, ownLock)
            );
        });
        return command;
    }

    private static CliCommand CreateAcknowledgeCommand()
    {
        var ackId = new Argument<string>("ack-id")
        {
            Description = "The ackId that 'ordo consumer fetch --json' printed with the message.",
            HelpName = "ACK_ID",
        };
        var fence = new FenceOption();
        var command = new CliCommand(
            "acknowledge",
            "Acknowledges a message and the earlier ones. Ack IDs come from 'ordo consumer fetch --json'.",
            "ordo consumer acknowledge orders billing 1f3a9c.17"
        )
        {
            ackId,
            fence,
        };
        command.Aliases.Add("ack");
        return SetConsumerAction(
            command,
            async (parsed, consumer) =>
            {
                await consumer.AcknowledgeAsync(parsed.GetRequiredValue(ackId));
                parsed.PrintResult("acknowledged");
            },
            fence
        );
    }

    private static CliCommand CreateReplayCommand()
    {
        var from = CliOptions.IntegerOption(
            "--from-offset",
            "Where to start in the dead-letter topic. Earlier dead letters wait for a later replay. Default: the first "
                + "that has not been replayed.",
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
            "Deletes a consumer. A running application stops getting messages, and creates it anew at its next start.",
            "ordo consumer delete orders billing"
        );
        return SetConfirmedAction(command, async (parsed, consumer, current, confirmations) =>
        {
            confirmations.ConfirmConsumerDeletion(current);
            if (!await consumer.DeleteAsync())
            {
                throw NotFound(consumer);
            }

            parsed.PrintResult($"deleted {consumer.Name}");
        });
    }

    /// <summary>Like <see cref="SetConsumerAction"/>, for an action that may discard unread messages.</summary>
    private static CliCommand SetConfirmedAction(
        CliCommand command,
        Func<ParseResult, ITopicConsumer, ConsumerInfo, TopicConfirmations, Task> action
    )
    {
        var (topicName, name) = AddNameArguments(command);
        var yes = CommonOptions.Yes();
        command.Add(yes);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(parsed.GetRequiredValue(topicName));
            var consumer = topic.GetConsumer(parsed.GetRequiredValue(name));
            var current = await consumer.GetAsync() ?? throw NotFound(consumer);
            await action(parsed, consumer, current, new TopicConfirmations(client, topic, parsed.GetValue(yes)));
        });
        return command;
    }

    /// <summary>Adds the arguments that name a consumer, and runs an action on that consumer.</summary>
    private static CliCommand SetConsumerAction(
        CliCommand command,
        Func<ParseResult, ITopicConsumer, Task> action,
        FenceOption? fence = null
    )
    {
        var (topic, consumer) = AddNameArguments(command);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var handle = GetTopic(
                client,
                parsed.GetRequiredValue(topic),
                fence is null ? null : parsed.GetValue(fence)
            );
            await action(parsed, handle.GetConsumer(parsed.GetRequiredValue(consumer)));
        });
        return command;
    }

    private static (Argument<string> Topic, Argument<string> Consumer) AddNameArguments(CliCommand command)
    {
        var topic = CreateTopicArgument("The topic.");
        var consumer = NameArgument.ForConsumer("The consumer.");
        command.Arguments.Insert(0, topic);
        command.Arguments.Insert(1, consumer);
        return (topic, consumer);
    }

    private static ITopic GetTopic(OrdoClient client, string name, LockFence? fence) =>
        fence is null ? client.GetTopic(name) : client.GetTopic(name).WithFence(fence);

    private static Argument<string> CreateTopicArgument(string description) =>
        NameArgument.ForTopic(description, argumentName: "topic");

    private static RequestFailedException NotFound(ITopicConsumer consumer) =>
        new RequestFailedException(
            OrdoErrorCode.ConsumerNotFound,
            $"There is no consumer '{consumer.Name}' of this topic. See 'ordo consumer list'."
        );

    private static void Print(ParseResult parsed, ConsumerInfo consumer, string text) =>
        parsed.PrintResult(text, consumer.ToProto());
}
