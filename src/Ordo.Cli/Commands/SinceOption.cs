using System.CommandLine;
using System.Globalization;

namespace Ordo.Cli.Commands;

/// <summary>The option <c>--since</c>, which accepts a time or an age.</summary>
internal sealed class SinceOption : Option<DateTimeOffset?>
{
    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd",
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
    ];

    /// <param name="purpose">The start of the help text, such as "Start with the messages".</param>
    public SinceOption(string purpose)
        : base("--since")
    {
        Description =
            $"{purpose} since a time such as 2026-12-31T08:00:00Z, or of the last 10m, 2h or 7d. "
            + "A time without a zone is local.";
        HelpName = "TIME";
        CustomParser = static result =>
        {
            var text = result.Tokens[0].Value;
            var time = ParseTime(text);
            if (time is null)
            {
                result.AddError(
                    $"--since must be a time such as 2026-12-31T08:00:00Z or an age such as 10m, not '{text}'"
                );
            }

            return time;
        };
    }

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
