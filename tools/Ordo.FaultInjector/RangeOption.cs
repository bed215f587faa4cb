using System.CommandLine;

namespace Ordo.FaultInjector;

internal static class RangeOption
{
    public static Option<int> Create(string name, string description, int? defaultValue, int min, int max) =>
        new(name)
        {
            Description = description,
            HelpName = $"{min}..{max}",
            DefaultValueFactory = defaultValue is null ? null : _ => defaultValue.Value,
            CustomParser = result =>
            {
                if (!int.TryParse(result.Tokens[0].Value, out var value) || value < min || value > max)
                {
                    result.AddError($"Invalid {name} '{result.Tokens[0].Value}'. Use a number from {min} to {max}.");
                }

                return value;
            },
        };
}
