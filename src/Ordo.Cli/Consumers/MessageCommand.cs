using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Ordo.Cli.Commands;
using Ordo.Cli.Processes;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Consumers;

/// <summary>A user's program that handles one message in each run.</summary>
internal sealed class MessageCommand(string[] commandLine, bool wantsJson)
{
    public const string OffsetVariable = "ORDO_OFFSET";
    public const string TopicIdVariable = "ORDO_TOPIC_ID";

    /// <summary>Returns null without a command. The parser alone would take a misspelled option for one.</summary>
    public static MessageCommand? Parse(ParseResult parsed, Argument<string[]> argument)
    {
        var words = parsed.GetValue(argument) ?? [];
        if (words.Length == 0)
        {
            return null;
        }

        var countAfterSeparator = parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).Count();
        if (words.Length != countAfterSeparator || words[0].Length == 0)
        {
            throw CommandException.Usage(
                $"Unexpected argument '{words[0]}'. Put the topic and the consumer before --, and a command after it."
            );
        }

        ProgramLauncher.EnsureUtf8(words);
        return new MessageCommand(words, parsed.WantsJson);
    }

    /// <exception cref="CommandException">The program could not be started, or has failed.</exception>
    public async Task RunAsync(TopicMessage message)
    {
        var input = wantsJson ? Encoding.UTF8.GetBytes(JsonOutput.Format(message.ToProto()) + "\n") : message.Data;
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [OffsetVariable] = $"{message.Offset}",
            [TopicIdVariable] = $"{message.TopicId}",
        };
        var exitCode = await ProgramLauncher.RunWithInputAsync(commandLine, variables, input);
        if (exitCode != 0)
        {
            throw new CommandException(
                $"'{commandLine[0]}' exited with code {exitCode}, so the message at offset {message.Offset} was not "
                    + "acknowledged. The next run starts with it."
            );
        }
    }
}
