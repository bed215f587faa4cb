using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>Asks the user to confirm what cannot be undone.</summary>
internal static class Confirmation
{
    /// <param name="description">What is deleted, such as "the topic 'events' and its messages".</param>
    /// <param name="isInputUsed">Whether standard input had data, so that only the terminal can answer.</param>
    /// <exception cref="CommandException">There is no terminal, or the user did not confirm.</exception>
    public static void ConfirmDeletion(string description, string label, string expected, bool isInputUsed = false)
    {
        using var terminal = isInputUsed && Console.IsInputRedirected ? TryOpenTerminal() : null;
        if (Console.IsInputRedirected && terminal is null)
        {
            throw CommandException.Usage($"In a script, deleting {description} needs --yes. Nothing was deleted.");
        }

        Confirm($"This permanently deletes {description}.", label, expected, terminal);
    }

    /// <exception cref="CommandException">There is no terminal, or the user did not confirm.</exception>
    public static void ConfirmPlan()
    {
        if (Console.IsInputRedirected)
        {
            throw CommandException.Usage("Nothing was changed. To confirm the plan without a terminal, add --yes.");
        }

        StandardError.Writer.Write("Apply this plan? It cannot be undone. [y/N] ");
        if (StandardInput.Reader.ReadLine()?.Trim().ToLowerInvariant() is not ("y" or "yes"))
        {
            throw new CommandException("The plan was not confirmed, so nothing was changed.");
        }
    }

    /// <param name="label">What the user must type, such as "name".</param>
    /// <exception cref="CommandException">The user did not type the expected text.</exception>
    public static void Confirm(string warning, string label, string expected, TextReader? input = null)
    {
        StandardError.Writer.Write($"{warning} Type its {label} to confirm: ");
        if ((input ?? StandardInput.Reader).ReadLine()?.Trim() != expected.Trim())
        {
            throw new CommandException($"The {label} does not match '{expected}', so nothing was changed.");
        }
    }

    /// <summary>Returns null if the question would not be visible, or the process has no terminal.</summary>
    private static StreamReader? TryOpenTerminal()
    {
        try
        {
            return Console.IsErrorRedirected ? null : File.OpenText("/dev/tty");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
