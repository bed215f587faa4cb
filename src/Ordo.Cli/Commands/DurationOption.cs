using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// Parses and formats durations such as <c>7d</c>. The parsed value is in milliseconds. It is null if the user omitted
/// the option.
/// </summary>
internal static class DurationOption
{
    private static readonly (string Suffix, string Name, long Ms)[] Units =
    [
        ("d", "day", 86_400_000),
        ("h", "hour", 3_600_000),
        ("m", "minute", 60_000),
        ("s", "second", 1000),
        ("ms", "millisecond", 1),
    ];

    private const long MaxAllowedMessageAgeMs = 36_500 * 86_400_000L; // A hundred years.

    public static Option<long?> ForIdempotencyKeyRetention(string description) =>
        Create("--key-retention", description, "1 second to 30 days", ms =>
            IdempotencyKeyRules.ValidateRetention(ms) is null
        );

    public static Option<long?> ForMaxMessageAge(string description) =>
        Create("--max-age", description, "1 second to 36500 days, or 0 for no limit", ms =>
            ms is 0 or (>= 1000 and <= MaxAllowedMessageAgeMs)
        );

    public static Option<long?> ForBackupInterval(string description) =>
        Create("--every", description, "1 second to 30 days", ms => ms is >= 1000 and <= 30 * 86_400_000L);

    public static Option<long?> ForLeaseTtl(string description) =>
        Create("--ttl", description, "1 second to 1 hour", ms => LeaseRules.ValidateTtl(ms) is null, "30s, 5m");

    public static Option<long?> ForLockWait(string description) =>
        Create("--wait", description, "0 to 30 days", ms => ms <= 30 * 86_400_000L, "30s, 5m");

    public static Option<long?> ForHoldAtLeast(string description) =>
        Create(
            "--hold-at-least",
            description,
            "0 to 30 days",
            ms => LockRules.ValidateHoldAtLeast(ms) is null,
            "30s, 5m"
        );

    public static Option<long?> ForNodeTtl(string description) =>
        Create("--ttl", description, "1 second to 12725 days", ms => ms is >= 1000 and <= TreeRules.MaxTtlMs);

    public static Option<long?> ForTimeout(string description)
    {
        var option = Create(
            "--timeout",
            description,
            "200 ms to 10 minutes",
            ms => ms is >= 200 and <= 600_000,
            "500ms, 30s"
        );
        option.Recursive = true;
        return option;
    }

    public static TimeSpan? ToTimeSpan(long? milliseconds) =>
        milliseconds is { } value ? TimeSpan.FromMilliseconds(value) : null;

    private static Option<long?> Create(
        string name,
        string description,
        string allowedRange,
        Func<long, bool> isAllowed,
        string examples = "7d, 12h, 30m"
    ) =>
        new(name)
        {
            Description = $"{description} [such as {examples}, or seconds; {allowedRange}]",
            HelpName = "TIME",
            CustomParser = result => Parse(result, name, allowedRange, isAllowed, examples),
        };

    /// <summary>Formats a duration in the largest unit that needs no fraction, such as <c>36 hours</c>.</summary>
    public static string Format(long milliseconds)
    {
        var (_, unitName, ms) = Array.Find(Units, unit => milliseconds % unit.Ms == 0);
        return milliseconds == ms ? $"1 {unitName}" : $"{milliseconds / ms} {unitName}s";
    }

    /// <summary>Returns the milliseconds of a duration, or null if the text is not one.</summary>
    public static long? TryParse(string text)
    {
        var unit = Array.FindLast(Units, unit => text.EndsWith(unit.Suffix, StringComparison.Ordinal));
        var (number, ms) = unit.Ms > 0 ? (text[..^unit.Suffix.Length], unit.Ms) : (text, 1000);
        return int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count * ms : null;
    }

    private static long? Parse(
        ArgumentResult result,
        string name,
        string allowedRange,
        Func<long, bool> isAllowed,
        string examples
    )
    {
        var text = result.Tokens[0].Value;
        if (TryParse(text) is { } ms && isAllowed(ms))
        {
            return ms;
        }

        result.AddError($"{name} must be {allowedRange}, such as {examples} or 90 (seconds), not '{text}'");
        return null;
    }
}
