using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary><c>ordo topic read</c> and <c>watch</c>: print the messages of a topic, one per line.</summary>
internal static class TopicReadCommands
{
    public static CliCommand CreateReadCommand()
    {
        var command = new CliCommand(
            "read",
            "Prints one line per message: its offset, a tab and its text. Binary data is printed in base64. With "
                + "--json, each line is a whole message with its headers. By default, reading starts at the oldest "
                + "retained message.",
            "ordo topic read events",
            "ordo topic read events --since 2h --limit 100",
            "ordo topic read scans --offset 7 --raw > scan.pdf"
        );
        return WithReadAction(command, isWatching: false);
    }

    public static CliCommand CreateWatchCommand()
    {
        var command = new CliCommand(
            "watch",
            "Prints messages like 'read', and keeps printing new ones until Ctrl-C. If the topic does not exist, the "
                + "command waits for it.",
            "ordo topic watch events --last 10"
        );
        return WithReadAction(command, isWatching: true);
    }

    public static Option<long?> CreateLimitOption() =>
        CliOptions.IntegerOption("--limit", "Stop after this many messages.", 1, long.MaxValue);

    private static CliCommand WithReadAction(CliCommand command, bool isWatching)
    {
        var name = NameArgument.ForTopic("The topic.");
        var start = new StartOptions(command);
        var limit = CreateLimitOption();
        var mustExist = CommonOptions.MustExist("topic");
        var raw = new Option<bool>("--raw")
        {
            Description = "Print only the data of the first message. A file or a pipe receives the exact bytes.",
        };
        command.Add(name);
        command.Add(limit);
        if (isWatching)
        {
            command.Add(mustExist);
        }
        else
        {
            command.Add(raw);
            command.RejectCombination(raw, limit);
        }

        command.SetAction(async parsed =>
        {
            var isRaw = parsed.GetValue(raw);
            if (isRaw && parsed.WantsJson)
            {
                throw CommandException.Usage("Specify --raw or --json, but not both.");
            }

            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(parsed.GetRequiredValue(name));
            using var run = new TopicReadRun(parsed, topic, isWatching, parsed.GetValue(limit));
            if (isRaw)
            {
                await run.PrintFirstDataAsync(start.Parse(parsed));
            }
            else
            {
                await run.ReadAsync(start.Parse(parsed), mustExist: !isWatching || parsed.GetValue(mustExist));
            }
        });
        return command;
    }
}
