using System.CommandLine;
using System.Text;
using Ordo.Cli.Api;
using Ordo.Cli.Topics;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo topic publish NAME</c>: publishes a text, or each line of standard input, and prints the offsets.
/// </summary>
internal static class TopicPublishCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForTopic("The topic; it is created when there is none.");
        var text = new Argument<string?>("text")
        {
            Description =
                "The message. Without it, each line of standard input is one, without its end (\\n or \\r\\n).",
            HelpName = "TEXT",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var key = new Option<string>("--key")
        {
            Description =
                "The same key publishes once within 7 days, however often the call is repeated. Of standard input, line N has the key KEY-N, and each line a request of its own.",
            HelpName = "KEY",
            CustomParser = CliOptions.CreateValidatingParser(IdempotencyKeyRules.Validate),
        };
        var contentType = new Option<string>("--type")
        {
            Description = "What the messages are, such as application/json; nothing is said when it is not given.",
            HelpName = "TYPE",
            CustomParser = CliOptions.CreateValidatingParser(TopicRules.ValidateContentType),
        };
        var servers = ServerOption.Create();
        var command = new CliCommand(
            "publish",
            "Publishes a message, or one for each line of standard input, and prints its offset. Each counts once, although it is sent again when an answer is lost.",
            "ordo topic publish news \"The shop is open\"",
            "ordo topic publish news --type application/json < events.jsonl",
            "ordo topic publish news \"Order 4711 is paid\" --key paid-4711"
        )
        {
            name,
            text,
            key,
            contentType,
            servers,
        };
        command.SetAction(parsed =>
        {
            var publisher = new Publisher(
                parsed.CreateApiClient(servers),
                parsed.GetRequiredValue(name),
                parsed.GetValue(contentType) ?? ""
            );
            if (parsed.GetValue(text) is { } message)
            {
                Console.Out.WriteLine(publisher.Publish(Encoding.UTF8.GetBytes(message), parsed.GetValue(key)));
            }
            else
            {
                publisher.PublishLines(Console.OpenStandardInput(), parsed.GetValue(key));
            }
        });
        return command;
    }

    private sealed class Publisher(ApiClient client, string topic, string contentType)
    {
        private bool _isOutputClosed;

        public long Publish(ReadOnlyMemory<byte> bytes, string? key, string query = "") =>
            client
                .SendWithIdempotencyKey(
                    new ApiRequest("POST", $"/v1/topics/{topic}/messages{query}")
                    {
                        IdempotencyKey = key,
                        Body = new ApiBody(bytes, contentType),
                    },
                    out _
                )
                .GetRequiredInt64("offset");

        public void PublishLines(Stream input, string? key)
        {
            // What is sent together depends on the moment, so a key that is to mean the same another time can only be
            // that of one line.
            var batches = new LineBatchReader(input, key is null ? TopicRules.MaxMessagesPerPublish : 1);
            var output = StandardOutput.OpenBuffered(); // Each batch is flushed.
            for (long line = 1; batches.ReadBatch(out var lineCount) is var text && lineCount > 0; line += lineCount)
            {
                var message = TrimLineEnding(text);
                if (lineCount == 1 && TopicRules.ValidateMessageSize(message.Length) is { } error)
                {
                    throw new CommandException($"Line {line}: {error} The lines before it are published.");
                }

                var first =
                    lineCount > 1
                        ? Publish(text, null, "?lines=true")
                        : Publish(message, key is null ? null : $"{key}-{line}");
                PrintOffsets(output, first, lineCount);
            }
        }

        /// <summary>Nobody need read the offsets: that is no reason to leave out messages.</summary>
        private void PrintOffsets(TextWriter output, long first, int count)
        {
            try
            {
                for (var offset = first; offset < first + count && !_isOutputClosed; offset++)
                {
                    output.WriteLine(offset);
                }

                output.Flush();
            }
            catch (OutputClosedException)
            {
                _isOutputClosed = true;
            }
        }

        private static ReadOnlyMemory<byte> TrimLineEnding(ReadOnlyMemory<byte> line) =>
            line.Span.EndsWith("\r\n"u8) ? line[..^2]
            : line.Span.EndsWith("\n"u8) ? line[..^1]
            : line;
    }
}
