using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>Asks the user to confirm a removal by typing what is removed.</summary>
internal static class RemovalPrompt
{
    /// <param name="label">What the user must type, such as "name".</param>
    /// <exception cref="CommandException">The user did not type the expected text.</exception>
    public static void Confirm(string description, string label, string expected)
    {
        Console.Error.Write($"This permanently removes {description}. Type its {label} to confirm: ");
        if (StandardInput.Reader.ReadLine()?.Trim() != expected.Trim())
        {
            throw new CommandException($"The {label} does not match '{expected}', so nothing was removed.");
        }
    }
}
