using System.CommandLine;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>A verb <c>rm</c>: it removes what has a name for good, so it wants to be sure.</summary>
internal static class RemoveSequenceOrTopicCommand
{
    /// <param name="kind">What is removed, as its path says it, without the plural.</param>
    /// <param name="contents">What goes with it.</param>
    public static CliCommand Create(
        string kind,
        string contents,
        Argument<string> name,
        string description,
        string example
    )
    {
        var yes = new Option<bool>("--yes")
        {
            Description = "Remove it without being asked for its name once more; scripts need it.",
        };
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("rm", description, example, $"{example} --yes") { name, yes, servers, json };
        command.Validators.Add(result =>
        {
            if (Console.IsInputRedirected && !result.GetValue(yes))
            {
                result.AddError($"removing a {kind} in a script needs --yes; nothing was removed");
            }
        });
        command.SetAction(parsed =>
        {
            var targetName = parsed.GetRequiredValue(name);
            if (!parsed.GetValue(yes))
            {
                ConfirmRemoval($"the {kind} '{targetName}' and {contents}", targetName);
            }

            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("DELETE", $"/v1/{kind}s/{targetName}"));
            response.PrintAsJsonOrText(parsed.GetValue(json), $"removed {targetName}");
        });
        return command;
    }

    /// <summary>Has the user type the name once more; another one is a failure.</summary>
    private static void ConfirmRemoval(string description, string name)
    {
        Console.Error.Write($"This removes {description} for good. Type its name once more: ");
        if (StandardInput.Reader.ReadLine()?.Trim() != name)
        {
            throw new CommandException($"That is not '{name}': nothing was removed.");
        }
    }
}
