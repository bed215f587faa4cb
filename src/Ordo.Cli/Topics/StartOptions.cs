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

    public Option<string> From { get; } =
        new("--from")
        {
            Description =
                "Start at an offset, at 'oldest', at 'end', or at a cursor that --json printed. Unlike an offset, a "
                + "cursor is rejected if the topic has since been recreated or restored from a backup.",
            HelpName = "OFFSET|CURSOR",
            CustomParser = CliOptions.CreateValidatingParser(static text =>
                ParseFrom(text) is null
                    ? $"Use an offset from 1 to {long.MaxValue}, oldest, end, or a cursor that --json printed."
                    : null
            ),
        };

    public Option<long?> Last { get; } =
        CliOptions.IntegerOption("--last", "Start with this many of the newest messages.", 0, long.MaxValue);

    public Option<string> Since { get; } =
        new("--since")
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

    /// <summary>Returns null if the user has set none of the options.</summary>
    /// <exception cref="CommandException">The user has set several.</exception>
    public TopicStart? Parse(ParseResult parsed) =>
        (parsed.GetValue(From), parsed.GetValue(Last), parsed.GetValue(Since)) switch
        {
            (var from, null, null) => ParseFrom(from),
            (null, { } count, null) => TopicStart.Last(count),
            (null, null, { } since) => TopicStart.Since(ParseTime(since)!.Value),
            _ => throw new CommandException(
                "Use only one of --from, --last and --since.",
                CommandException.UsageExitCode
            ),
        };

    private static TopicStart? ParseFrom(string? text) =>
        text switch
        {
            "oldest" => TopicStart.Oldest,
            "end" => TopicStart.End,
            _ => ParseCursor(text),
        };

    private static DateTimeOffset? ParseTime(string text)
    {
        if (DurationOption.TryParse(text) is { } ageMs)
        {
            var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, nowMs - ageMs));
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

    /// <summary>
    /// Parses an offset or a REST API cursor, and returns null for anything else. A cursor consists of the topic ID, a
    /// hyphen, and the last offset that was read.
    /// </summary>
    private static TopicCursor? ParseCursor(string? text)
    {
        return text?.Split('-').Select(ParseNumber).ToArray() switch
        {
            [> 0 and var offset] => new TopicCursor(offset),
            [> 0 and var topicId, >= 0 and < long.MaxValue and var last] => new TopicCursor(last + 1, (ulong)topicId),
            _ => null,
        };

        static long ParseNumber(string digits) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
    }
}
