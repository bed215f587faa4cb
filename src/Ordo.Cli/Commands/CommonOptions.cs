using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>Creates the options that several commands have.</summary>
internal static class CommonOptions
{
    /// <summary>Rejects an empty value, so that an unset variable in a script cannot select everything.</summary>
    public static Option<string> Text(string name, string helpName, string description) =>
        new(name)
        {
            Description = description,
            HelpName = helpName,
            CustomParser = CliOptions.CreateValidatingParser(text => text is "" ? $"{name} is empty" : null),
        };

    /// <summary>Creates the argument for an ID or an offset.</summary>
    public static Argument<long> PositiveInteger(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = name.ToUpperInvariant(),
            CustomParser = result => CliOptions.ParseInteger(result, name.ToUpperInvariant(), 1, long.MaxValue) ?? 0,
        };

    public static DurationOption KeyRetention(string description) => new("--key-retention", description, "1s", "30d");

    public static Option<DateOnly?> Date(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "DATE",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!PeriodRule.TryParseDate(text, out var date))
                {
                    result.AddError($"{name} must be a date such as 2026-12-31, not '{text}'");
                }

                return date;
            },
        };

    /// <summary>Accepts the names that the values have in the API.</summary>
    public static Option<T?> Choice<T>(string name, string description, params T[] values)
        where T : struct, Enum
    {
        var names = Array.ConvertAll(values, value => ApiJson.GetName(value));
        var option = new Option<T?>(name) { Description = description, CustomParser = Parse };
        option.CompletionSources.Clear();
        option.CompletionSources.Add(names);
        return option;

        T? Parse(ArgumentResult result)
        {
            var text = result.Tokens[0].Value;
            var index = Array.IndexOf(names, text);
            if (index >= 0)
            {
                return values[index];
            }

            result.AddError($"{name} must be {string.Join(", ", names[..^1])} or {names[^1]}, not '{text}'");
            return null;
        }
    }

    public static Option<ReadLevel?> ReadLevel() =>
        Choice(
            "--read-level",
            "A local read uses one member's state, which may be stale. Default: linearizable.",
            Enum.GetValues<ReadLevel>()
        );

    public static Option<string> Prefix() => Text("--prefix", "TEXT", "List only the names that start with this text.");

    public static Option<string> IdempotencyKey(string description) =>
        new("--idempotency-key", "--key")
        {
            Description = description,
            HelpName = "KEY",
            CustomParser = CliOptions.CreateValidatingParser(IdempotencyKeyRules.Validate),
        };

    public static Option<bool> MustExist(string kind) =>
        new("--must-exist") { Description = $"Fail if the {kind} does not exist." };

    public static Option<bool> Yes() =>
        new("--yes") { Description = "Do not ask for confirmation. Required in scripts." };
}
