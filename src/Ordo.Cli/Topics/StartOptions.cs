using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Topics;

/// <summary>The options that say where a read or a consumer starts.</summary>
internal sealed class StartOptions
{
    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd",
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
    ];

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

    private readonly Option<string> _since = new("--since")
    {
        Description =
            "Start with the messages since a time such as 2026-12-31T08:00:00Z, or of the last 10m, 2h or 7d. "
            + "A time without a zone is local.",
        HelpName = "TIME",
        CustomParser = CliOptions.CreateValidatingParser(static text =>
            ParseTime(text!) is null
                ? $"--since must be a time such as 2026-12-31T08:00:00Z or an age such as 10m, not '{text}'"
                : null
        ),
    };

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
            (_, _, { } since) => TopicStart.Since(ParseTime(since)!.Value),
            _ => TopicStart.Oldest,
        };

    private static DateTimeOffset? ParseTime(string text)
    {
        if (DurationOption.TryParse(text) is { } age)
        {
            var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, nowMs - (long)age.TotalMilliseconds));
        }

        var iso = text.Replace(' ', 'T');
        return DateTimeOffset.TryParseExact(
            iso,
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var time
        )
            ? time
            : null;
    }
}
