using System.CommandLine;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>A verb <c>rm</c>: it removes what has a name for good, so it wants to be sure.</summary>
internal static class RemovalVerb
{
    /// <param name="kind">What is removed, as its path says it, without the plural.</param>
    /// <param name="parts">What goes with it.</param>
    public static Verb Create(string kind, string parts, Argument<string> name, string description, string example)
    {
        var yes = new Option<bool>("--yes")
        {
            Description = "Remove it without being asked for its name once more; scripts need it.",
        };
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb("rm", description, example, $"{example} --yes") { name, yes, servers, json };
        verb.Validators.Add(result =>
        {
            if (Console.IsInputRedirected && !result.GetValue(yes))
            {
                result.AddError($"removing a {kind} in a script needs --yes; nothing was removed");
            }
        });
        verb.SetAction(parsed =>
        {
            var removed = parsed.GetRequiredValue(name);
            if (!parsed.GetValue(yes))
            {
                Confirm($"the {kind} '{removed}' and {parts}", removed);
            }

            var answer = parsed.Client(servers).Send(new ApiRequest("DELETE", $"/v1/{kind}s/{removed}"));
            answer.Tell(parsed.GetValue(json), $"removed {removed}");
        });
        return verb;
    }

    /// <summary>Has the user type the name once more; another one is a failure.</summary>
    private static void Confirm(string what, string name)
    {
        Console.Error.Write($"This removes {what} for good. Type its name once more: ");
        if (StandardInput.Reader.ReadLine()?.Trim() != name)
        {
            throw new CommandException($"That is not '{name}': nothing was removed.");
        }
    }
}
