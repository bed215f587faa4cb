using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>Defines the rules between a command's options.</summary>
internal static class OptionRules
{
    public static void RejectCombination(this CliCommand command, Option option, params Option[] others) =>
        command.Validators.Add(result =>
        {
            if (result.Has(option) && Array.Find(others, result.Has) is { } other)
            {
                result.AddError($"{option.Name} cannot be combined with {other.Name}");
            }
        });

    /// <summary>Allows the dependent options only together with the required one.</summary>
    public static void RequireFor(this CliCommand command, Option required, params Option[] dependents) =>
        command.Validators.Add(result =>
        {
            if (!result.Has(required) && Array.Find(dependents, result.Has) is { } dependent)
            {
                result.AddError($"{dependent.Name} requires {required.Name}");
            }
        });

    /// <summary>Requires at least one of the options.</summary>
    public static void RequireOneOf(this CliCommand command, params Option[] options) =>
        command.Validators.Add(result =>
        {
            if (!options.Any(result.Has))
            {
                result.AddError(
                    $"specify {string.Join(", ", options[..^1].Select(option => option.Name))} or {options[^1].Name}"
                );
            }
        });

    /// <summary>Returns whether the user has given an option. A flag that is set to false does not count.</summary>
    public static bool Has(this SymbolResult result, Option option) =>
        option is Option<bool> flag ? result.GetValue(flag) : result.GetResult(option) is { Implicit: false };
}
