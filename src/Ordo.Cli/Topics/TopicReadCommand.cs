using System.CommandLine;
using Ordo.Cli.Topics;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo topic read NAME</c>: prints the messages of a topic, one per line.</summary>
internal static class TopicReadCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForTopic("The topic.");
        var startOptions = new StartOptions();
        var limit = CliOptions.IntegerOption("--limit", "Stop after this many messages.", 1, long.MaxValue);
        var follow = new Option<bool>("--follow")
        {
            Description = "Keep printing new messages until Ctrl-C. If the topic does not exist, wait for it.",
        };
        var consumer = new Option<string>("--consumer")
        {
            Description =
                "Print the messages that this consumer has not acknowledged. A missing consumer is created. Reading "
                + "acknowledges nothing, so use --ack or 'ordo consumer ack'.",
            HelpName = "NAME",
            CustomParser = CliOptions.CreateValidatingParser(NameArgument.ValidateConsumerName),
        };
        var acknowledge = new Option<bool>("--ack")
        {
            Description =
                "Acknowledge the consumer's messages once they are written to standard output, even if no program "
                + "reads them. To take only some, use --limit instead of 'head'.",
        };
        var command = new CliCommand(
            "read",
            "Prints one line per message: its offset, a tab and its text. Binary data is printed in base64. With "
                + "--json, each line is a JSON object that has the message in the field 'data' (text) or 'base64' "
                + "(binary data), and its headers. By default, reading starts at the oldest retained message.",
            "ordo topic read events",
            "ordo topic read events --last 10 --follow",
            "ordo topic read events --since 2h --limit 100",
            "ordo topic read events --consumer mailer --limit 1 --ack"
        )
        {
            name,
            startOptions.From,
            startOptions.Last,
            startOptions.Since,
            limit,
            follow,
            consumer,
            acknowledge,
        };
        command.SetAction(async parsed =>
        {
            var start = startOptions.Parse(parsed);
            var consumerName = parsed.GetValue(consumer);
            if (parsed.GetValue(acknowledge) && consumerName is null)
            {
                throw new CommandException("--ack needs --consumer.", CommandException.UsageExitCode);
            }

            using var client = await parsed.ConnectAsync();
            using var output = StandardOutput.OpenBuffered();
            var topic = client.GetTopic(parsed.GetRequiredValue(name));
            var run = new TopicReadRun(
                topic,
                output,
                parsed.GetValue(follow),
                parsed.GetValue(limit) ?? long.MaxValue,
                parsed.WantsJson
            );
            if (consumerName is null)
            {
                await run.ReadAsync(start ?? TopicStart.Oldest);
            }
            else
            {
                await run.FetchAsync(topic.GetConsumer(consumerName), start, parsed.GetValue(acknowledge));
            }
        });
        return command;
    }
}
