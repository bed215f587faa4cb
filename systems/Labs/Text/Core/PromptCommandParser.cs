using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Text.Core;

/// <summary>
/// Parses the input of the gRPC client. A text argument is everything after the space that follows the command name.
/// Numbers are separated by any white space.
/// </summary>
internal static class PromptCommandParser
{
    private const string UsageMessage =
        "Unknown command. Use reverse <text>, split <text>, isprime <number> … or exit.";
    private const string MissingNumberMessage = "Missing number. Use isprime <number> …";

    /// <summary>Parses a line. Malformed input returns <see cref="PromptCommand.Invalid"/>.</summary>
    public static PromptCommand Parse(string line)
    {
        var trimmed = line.TrimStart();
        var spaceIndex = trimmed.IndexOf(' ', StringComparison.Ordinal);
        var (name, rest) =
            spaceIndex < 0 ? (trimmed.TrimEnd(), "") : (trimmed[..spaceIndex], trimmed[(spaceIndex + 1)..]);
        return name switch
        {
            "" => new PromptCommand.Empty(),
            "reverse" => new PromptCommand.Reverse(rest),
            "split" => new PromptCommand.Split(rest),
            "isprime" => ParseIsPrimeCommand(rest),
            "exit" => new PromptCommand.Exit(),
            _ => new PromptCommand.Invalid(UsageMessage),
        };
    }

    private static PromptCommand ParseIsPrimeCommand(string text)
    {
        var numbers = new List<int>();
        foreach (var token in text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (!IntegerParser.TryParse(token, out int number))
            {
                return new PromptCommand.Invalid($"'{token}' is not an integer from {int.MinValue} to {int.MaxValue}.");
            }

            numbers.Add(number);
        }

        return numbers.Count > 0 ? new PromptCommand.IsPrime(numbers) : new PromptCommand.Invalid(MissingNumberMessage);
    }
}
