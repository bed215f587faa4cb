using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary>The options that say where a read or a consumer starts.</summary>
internal sealed class StartOptions
{
    private readonly Option<long?> _offset = CliOptions.IntegerOption(
        "--offset",
        "Start at this offset.",
        1,
        long.MaxValue
    );

    private readonly Option<long?> _topicId = CliOptions.IntegerOption(
        "--topic-id",
        "With --offset: fail unless the topic has this ID, which changes when it is recreated or restored.",
        1,
        long.MaxValue
    );

    private readonly Option<bool> _oldest = new("--oldest") { Description = "Start at the oldest retained message." };

    private readonly Option<long?> _last = CliOptions.IntegerOption(
        "--last",
        "Start with this many of the newest messages. With 0, start at the end.",
        0,
        long.MaxValue
    );

    private readonly SinceOption _since = new("Start with the messages");

    /// <summary>Adds the options to a command.</summary>
    public StartOptions(CliCommand command, bool isRequired = false)
    {
        Option[] positions = [_offset, _last, _since, _oldest];
        foreach (var (index, position) in positions.Index())
        {
            command.Add(position);
            command.RejectCombination(position, positions[(index + 1)..]);
        }

        command.Add(_topicId);
        command.RequireFor(_offset, _topicId);
        if (isRequired)
        {
            command.RequireOneOf(positions);
        }
    }

    public TopicStart Parse(ParseResult parsed) =>
        (parsed.GetValue(_offset), parsed.GetValue(_last), parsed.GetValue(_since)) switch
        {
            ({ } offset, _, _) => new TopicCursor(offset, parsed.GetValue(_topicId)),
            (_, { } count, _) => TopicStart.Last(count),
            (_, _, { } since) => TopicStart.Since(since),
            _ => TopicStart.Oldest,
        };
}
