using System.CommandLine;
using System.Text;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Topics;

/// <summary>
/// <c>ordo topic publish NAME</c>: publishes a text, a file or each line of standard input, and prints the offsets.
/// </summary>
internal static class TopicPublishCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForTopic("The topic. It is created if it does not exist.");
        var text = new Argument<string?>("text")
        {
            Description =
                "The message. Without it and --file, each line of standard input is published as one message, without "
                + "the line ending.",
            HelpName = "TEXT",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var file = RawData.CreateFileOption("the exact bytes of one message");
        var key = CommonOptions.IdempotencyKey(
            "An idempotency key. Repeating the command with the same key publishes nothing new during the "
                + "topic's key retention, which is 7 days by default. "
                + "When the messages come from standard input, each line is sent in a separate request with its own "
                + "key: KEY-1, KEY-2 and so on."
        );
        var mustExist = CommonOptions.MustExist("topic");
        var contentType = new Option<string>("--content-type")
        {
            Description = "The content type of the messages, such as application/json. Default: none.",
            HelpName = "TYPE",
            CustomParser = CliOptions.CreateValidatingParser(TopicRules.ValidateContentType),
        };
        var headers = new Option<string[]>("--header")
        {
            Description = "A header of the messages. Repeat the option for further headers.",
            HelpName = "NAME=VALUE",
        };
        var expectedOffset = CliOptions.IntegerOption(
            "--expected-offset",
            "Publish the message only if it would get this offset in the topic. When the messages come from "
                + "standard input, the first line must get this offset, and each later line must get the next "
                + "offset.",
            1,
            long.MaxValue
        );
        var fence = new FenceOption();
        var command = new CliCommand(
            "publish",
            "Publishes the given message, or each line of standard input as a separate message, and prints "
                + "the offsets. If a response is lost, the command retries automatically and does not publish a "
                + "duplicate.",
            "ordo topic publish events \"The shop is open\"",
            "ordo topic publish events --content-type application/json < events.jsonl",
            "ordo topic publish scans --file scan.pdf --content-type application/pdf",
            "ordo topic publish events \"Order 4711 is paid\" --key paid-4711 --header tenant=acme",
            "ordo topic publish events \"The third message\" --expected-offset 3"
        )
        {
            name,
            text,
            file,
            key,
            contentType,
            headers,
            expectedOffset,
            mustExist,
            fence,
        };
        command.SetAction(async parsed =>
        {
            var message = (parsed.GetValue(text), parsed.GetValue(file)) switch
            {
                (null, null) => (ReadOnlyMemory<byte>?)null,
                ({ } given, null) => Encoding.UTF8.GetBytes(given),
                (null, { } path) => RawData.ReadFile(
                    path,
                    TopicRules.MaxMessageBytes,
                    "1 MB, which is the limit for a message"
                ),
                _ => throw CommandException.Usage("Specify TEXT or --file, but not both."),
            };
            var template = new NewMessage(default, parsed.GetValue(contentType) ?? "")
            {
                Headers = ParseHeaders(parsed.GetValue(headers) ?? []),
            };
            await using var client = await parsed.ConnectAsync(useSession: parsed.GetValue(key) is null);
            var topic = client.GetTopic(parsed.GetRequiredValue(name), parsed.GetValue(mustExist));
            var publisher = new Publisher(
                parsed,
                parsed.GetValue(fence) is { } condition ? topic.WithFence(condition) : topic,
                template,
                parsed.GetValue(expectedOffset)
            );
            if (message is { } data)
            {
                await publisher.PublishAsync([data], parsed.GetValue(key));
            }
            else
            {
                await publisher.PublishLinesAsync(Console.OpenStandardInput(), parsed.GetValue(key));
            }
        });
        return command;
    }

    private static Dictionary<string, string> ParseHeaders(string[] pairs)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in pairs)
        {
            if (pair.Split('=', 2) is not [var name, var value] || !headers.TryAdd(name, value))
            {
                throw CommandException.Usage($"Invalid header '{pair}'. Use NAME=VALUE, and each name only once.");
            }
        }

        return MessageHeaders.Validate(headers) is { } error ? throw CommandException.Usage(error) : headers;
    }
}
