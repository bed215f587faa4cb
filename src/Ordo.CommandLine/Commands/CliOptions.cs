using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Ordo.CommandLine;

/// <summary>Options that several verbs share, each with its limits in the line that refuses a wrong value.</summary>
public static class CliOptions
{
    public static Option<bool> JsonOption() =>
        new("--json") { Description = "Print JSON, and nothing else, on standard output." };

    /// <summary>An option that takes a whole number; null when it is not given.</summary>
    /// <param name="description">What it is for and what holds without it, as sentences; the limits are added.</param>
    public static Option<long?> IntegerOption(string name, string description, long min, long max) =>
        new(name)
        {
            Description = $"{description} [{FormatRange(min, max)}]",
            HelpName = "N",
            CustomParser = result => ParseInteger(result, name, min, max),
        };

    /// <summary>A whole number behind the verb.</summary>
    /// <param name="description">What it is, as a sentence; the limits are added.</param>
    public static Argument<int> IntegerArgument(string name, string description, int min, int max) =>
        new(name)
        {
            Description = $"{description} [{FormatRange(min, max)}]",
            HelpName = name,
            CustomParser = result => (int)(ParseInteger(result, name, min, max) ?? 0),
        };

    public static Argument<int> PortArgument(string description, string name = "PORT") =>
        IntegerArgument(name, description, 1, HostAndPort.MaxPort);

    /// <summary>Somebody's address behind the verb.</summary>
    public static Argument<HostAndPort> AddressArgument(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result => ParseAddress(result, result.Tokens[0].Value, $"the {name}"),
        };

    /// <summary>An option that takes somebody's address; null when it is not given.</summary>
    public static Option<HostAndPort?> AddressOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result => ParseAddress(result, result.Tokens[0].Value, name),
        };

    /// <summary>An option that takes a time in seconds, such as 0.5; null when it is not given.</summary>
    public static Option<TimeSpan?> SecondsOption(string name, string description, double min, double max) =>
        new(name)
        {
            Description = $"{description} [{min} to {max} seconds]",
            HelpName = "S",
            CustomParser = result => ParseSeconds(result, name, min, max),
        };

    /// <summary>
    /// A parser for values that have a rule: the check gives null, or one line that says what is allowed.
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

    /// <summary>Reads a whole number within limits; null when it is none, and then the error is told.</summary>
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

        result.AddError($"{name} must be {FormatRange(min, max)}, not '{text}'");
        return null;
    }

    /// <summary>Reads an address; null when it is none, and then the error is told.</summary>
    /// <param name="defaultHost">The host that a port alone belongs to; null where an address has both.</param>
    public static HostAndPort? ParseAddress(ArgumentResult result, string text, string name, string? defaultHost = null)
    {
        var isPort = defaultHost is not null && text.Length > 0 && text.All(char.IsAsciiDigit);
        if (HostAndPort.TryParse(isPort ? $"{defaultHost}:{text}" : text, out var address))
        {
            return address;
        }

        result.AddError(
            $"{name} must be HOST:PORT{(defaultHost is null ? "" : " or a port")}, the port from 1 to {HostAndPort.MaxPort}, not '{text}'"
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
