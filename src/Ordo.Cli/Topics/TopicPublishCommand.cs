using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Topics;
using Ordo.Client;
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
        var name = NameArgument.ForTopic("The topic. It is created if it does not exist.");
        var text = new Argument<string?>("text")
        {
            Description =
                "The message. If you omit it, each line of standard input is published as one message, without the "
                + "line ending.",
            HelpName = "TEXT",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var key = new Option<string>("--key")
        {
            Description =
                "An idempotency key. Repeating the command with the same key within 7 days publishes nothing new. "
                + "When the messages come from standard input, each line is sent in a separate request with its own "
                + "key: KEY-1, KEY-2 and so on.",
            HelpName = "KEY",
            CustomParser = CliOptions.CreateValidatingParser(IdempotencyKeyRules.Validate),
        };
        var contentType = new Option<string>("--type")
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
        var expectOffset = CliOptions.IntegerOption(
            "--expect-offset",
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
            "ordo topic publish events --type application/json < events.jsonl",
            "ordo topic publish events \"Order 4711 is paid\" --key paid-4711 --header tenant=acme",
            "ordo topic publish events \"The third message\" --expect-offset 3"
        )
        {
            name,
            text,
            key,
            contentType,
            headers,
            expectOffset,
            fence,
        };
        command.SetAction(async parsed =>
        {
            var template = new NewMessage(default, parsed.GetValue(contentType) ?? "")
            {
                Headers = ParseHeaders(parsed.GetValue(headers) ?? []),
            };
            using var client = await parsed.ConnectAsync();
            var topic = client.GetTopic(parsed.GetRequiredValue(name));
            var publisher = new Publisher(
                parsed.GetValue(fence) is { } condition ? topic.WithFence(condition) : topic,
                template,
                parsed.GetValue(expectOffset),
                parsed.WantsJson
            );
            if (parsed.GetValue(text) is { } message)
            {
                var offsets = await publisher.PublishAsync([Encoding.UTF8.GetBytes(message)], parsed.GetValue(key));
                Console.Out.WriteLine(publisher.Format(offsets.First));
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
                throw new CommandException(
                    $"Invalid header '{pair}'. Use NAME=VALUE, and each name only once.",
                    CommandException.UsageExitCode
                );
            }
        }

        return MessageHeaders.Validate(headers) is { } error
            ? throw new CommandException(error, CommandException.UsageExitCode)
            : headers;
    }

    /// <param name="template">The content type and headers of every message.</param>
    private sealed class Publisher(ITopic topic, NewMessage template, long? firstExpectedOffset, bool json)
    {
        private long? _expectedOffset = firstExpectedOffset;
        private bool _isOutputClosed;

        public string Format(long offset) =>
            json ? new JsonObject { ["name"] = topic.Name, ["offset"] = offset }.ToJsonString() : $"{offset}";

        public async Task<IdRange> PublishAsync(IEnumerable<ReadOnlyMemory<byte>> messages, string? userKey)
        {
            var key = userKey ?? ClientErrors.NewIdempotencyKey();
            try
            {
                var offsets = await topic.PublishAsync(
                    [.. messages.Select(data => template with { Data = data })],
                    key,
                    expectedOffset: _expectedOffset
                );
                _expectedOffset += offsets.Count;
                return offsets;
            }
            catch (OrdoOutcomeUnknownException failure) when (userKey is null)
            {
                throw ClientErrors.WithGeneratedKey(failure, key);
            }
        }

        public async Task PublishLinesAsync(Stream input, string? key)
        {
            // With an idempotency key, publish each line on its own. The size of a batch depends on timing, so a
            // repeated run could otherwise use the same key for different lines.
            var batches = new LineBatchReader(input, key is null ? GetMaxBatchCount() : 1);
            var output = StandardOutput.OpenBuffered();
            for (long line = 1; batches.ReadBatch(out var lineCount) is var text && lineCount > 0; line += lineCount)
            {
                // Checking the first line is enough, because a line that is too long always gets a batch of its own.
                var messages = SplitLines(text);
                if (TopicRules.ValidateMessageSize(messages[0].Length) is { } error)
                {
                    throw new CommandException($"Line {line}: {error} All earlier lines were published.");
                }

                PrintOffsets(output, await PublishAsync(messages, key is null ? null : $"{key}-{line}"));
            }
        }

        /// <summary>Returns how many copies of the content type and headers fit into a batch beside its data.</summary>
        private int GetMaxBatchCount()
        {
            var bytesPerMessage = 1 + template.ContentType.Length + (int)MessageHeaders.GetSize(template.Headers);
            var spareBytes = TopicRules.MaxBatchBytes - TopicRules.MaxMessageBytes;
            return Math.Min(spareBytes / bytesPerMessage, TopicRules.MaxMessagesPerPublish);
        }

        /// <summary>Splits a text into lines without their endings. The last line may have no ending.</summary>
        private static List<ReadOnlyMemory<byte>> SplitLines(ReadOnlyMemory<byte> text)
        {
            var lines = new List<ReadOnlyMemory<byte>>();
            while (text.Span.IndexOf((byte)'\n') is >= 0 and var end)
            {
                var line = text[..end];
                lines.Add(line.Span.EndsWith("\r"u8) ? line[..^1] : line);
                text = text[(end + 1)..];
            }

            if (!text.IsEmpty)
            {
                lines.Add(text);
            }

            return lines;
        }

        /// <summary>Prints the offsets. Publishing continues even if standard output is closed.</summary>
        private void PrintOffsets(TextWriter output, IdRange offsets)
        {
            if (_isOutputClosed)
            {
                return;
            }

            try
            {
                foreach (var offset in offsets)
                {
                    output.WriteLine(Format(offset));
                }

                output.Flush();
            }
            catch (OutputClosedException)
            {
                _isOutputClosed = true;
            }
        }
    }
}
