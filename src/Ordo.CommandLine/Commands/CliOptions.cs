using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Ordo.CommandLine;

/// <summary>Creates common options and arguments. Their error messages state the allowed values.</summary>
public static class CliOptions
{
    public static Option<bool> JsonOption() =>
        new("--json") { Description = "Print JSON, and nothing else, on standard output." };

    /// <summary>Creates an integer option, whose value is null if the user omits the option.</summary>
    /// <param name="description">The help text, including any default. This method appends the allowed range.</param>
    public static Option<long?> IntegerOption(string name, string description, long min, long max) =>
        new(name)
        {
            Description = $"{description} [{FormatRange(min, max)}]",
            HelpName = "N",
            CustomParser = result => ParseInteger(result, name, min, max),
        };

    /// <summary>Creates a positional integer argument.</summary>
    /// <param name="description">The help text. This method appends the allowed range.</param>
    public static Argument<int> IntegerArgument(string name, string description, int min, int max) =>
        new(name)
        {
            Description = $"{description} [{FormatRange(min, max)}]",
            HelpName = name,
            CustomParser = result => (int)(ParseInteger(result, name, min, max) ?? 0),
        };

    public static Argument<int> PortArgument(string description, string name = "PORT") =>
        IntegerArgument(name, description, 1, HostAndPort.MaxPort);

    /// <summary>Creates a positional <c>HOST:PORT</c> argument.</summary>
    public static Argument<HostAndPort> AddressArgument(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result => ParseAddress(result, result.Tokens[0].Value, $"the {name}"),
        };

    /// <summary>Creates a <c>HOST:PORT</c> option, whose value is null if the user omits the option.</summary>
    public static Option<HostAndPort?> AddressOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result => ParseAddress(result, result.Tokens[0].Value, name),
        };

    /// <summary>
    /// Creates an option for a number of seconds, such as 0.5. Its value is null if the user omits the option.
    /// </summary>
    public static Option<TimeSpan?> SecondsOption(string name, string description, double min, double max) =>
        new(name)
        {
            Description = $"{description} [{min} to {max} seconds]",
            HelpName = "S",
            CustomParser = result => ParseSeconds(result, name, min, max),
        };

    /// <summary>
    /// Creates a parser that checks a value with <paramref name="validate"/>. That function returns an error message,
    /// or null if the value is valid.
    /// </summary>
    public static Func<ArgumentResult, string?> CreateValidatingParser(Func<string?, string?> validate) =>
        result =>
        {
            var value = result.Tokens[0].Value;
            if (validate(value) is { } error)
            {
                result.AddError(error);
            }

            return value;
        };

    private static string FormatRange(long min, long max) =>
        max == long.MaxValue ? $"{min} or more" : $"{min} to {max}";

    /// <summary>Parses an integer in a range. For an invalid value, it adds an error and returns null.</summary>
    public static long? ParseInteger(ArgumentResult result, string name, long min, long max)
    {
        var text = result.Tokens[0].Value;
        if (
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min
            && number <= max
        )
        {
            return number;
        }

        var hasUnit = text is [>= '0' and <= '9', .., var last] && char.IsLetter(last);
        var expected = hasUnit ? "a whole number without a unit" : FormatRange(min, max);
        result.AddError($"{name} must be {expected}, not '{text}'");
        return null;
    }

    /// <summary>Parses an address. For an invalid value, it adds an error and returns null.</summary>
    /// <param name="defaultHost">The host to use if the text is only a port, or null to require a host.</param>
    public static HostAndPort? ParseAddress(ArgumentResult result, string text, string name, string? defaultHost = null)
    {
        var isPort = defaultHost is not null && text.Length > 0 && text.All(char.IsAsciiDigit);
        if (HostAndPort.TryParse(isPort ? $"{defaultHost}:{text}" : text, out var address))
        {
            return address;
        }

        result.AddError(
            $"{name} must be HOST:PORT{(defaultHost is null ? "" : " or a port")} "
                + $"(with a port from 1 to {HostAndPort.MaxPort}), not '{text}'"
        );
        return null;
    }

    private static TimeSpan? ParseSeconds(ArgumentResult result, string name, double min, double max)
    {
        var text = result.Tokens[0].Value;
        if (
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && number >= min
            && number <= max
        )
        {
            return TimeSpan.FromSeconds(number);
        }

        result.AddError($"{name} must be {min} to {max} seconds, not '{text}'");
        return null;
    }
}
