using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>The <c>rm</c> subcommands. Removal cannot be undone, so they ask for confirmation.</summary>
internal static class RemoveSequenceOrTopicCommand
{
    /// <param name="kind">"sequence" or "topic".</param>
    /// <param name="contents">
    /// The text in the confirmation prompt that says what else is removed, such as "its messages".
    /// </param>
    /// <param name="remove">
    /// Removes the sequence or topic with the given name, and returns false if it does not exist.
    /// </param>
    public static CliCommand Create(
        string kind,
        string contents,
        Argument<string> name,
        string description,
        string example,
        Func<OrdoClient, string, Task<bool>> remove
    )
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation. Required in scripts." };
        var command = new CliCommand("rm", description, example, $"{example} --yes") { name, yes };
        command.Validators.Add(result =>
        {
            if (Console.IsInputRedirected && !result.GetValue(yes))
            {
                result.AddError($"removing a {kind} in a script needs --yes; nothing was removed");
            }
        });
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(name);
            if (!parsed.GetValue(yes))
            {
                RemovalPrompt.Confirm($"the {kind} '{target}' and {contents}", "name", target);
            }

            using var client = await parsed.ConnectAsync();
            if (!await remove(client, target))
            {
                throw ClientErrors.NotFound(kind, target);
            }

            parsed.PrintResult($"removed {target}");
        });
        return command;
    }
}
