using System.CommandLine;
using Ordo.Protocol;

namespace Ordo.Cli.Commands;

/// <summary>An option for a duration such as <c>7d</c>. Its value is null if the user omits it.</summary>
internal sealed class DurationOption : Option<TimeSpan?>
{
    public DurationOption(string name, string description, string min, string max)
        : base(name)
    {
        Description = $"{description} [{min} to {max}]";
        HelpName = "TIME";
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var duration = TryParse(text);
            if (duration is null || duration < TryParse(min) || duration > TryParse(max))
            {
                result.AddError($"{name} must be {min} to {max}, in ms, s, m, h or d, not '{text}'");
            }

            return duration;
        };
    }

    /// <summary>Parses a duration of the API, or a number of seconds. Returns null if the text is invalid.</summary>
    public static TimeSpan? TryParse(string text) =>
        DurationParser.Parse(text is [.., >= '0' and <= '9'] ? $"{text}s" : text)?.ToTimeSpan();
}
