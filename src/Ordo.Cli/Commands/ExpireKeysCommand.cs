using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo seq expire-keys</c> and <c>ordo topic expire-keys</c>.</summary>
internal static class ExpireKeysCommand
{
    /// <param name="consequence">What a retry does afterward, such as "gets new IDs".</param>
    public static CliCommand Create(
        Argument<string> name,
        string consequence,
        string example,
        Func<OrdoClient, string, Task> expire
    )
    {
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "expire-keys",
            $"Expires idempotency keys early to free disk space. A retry of an earlier request then {consequence}.",
            example
        )
        {
            name,
            yes,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(name);
            if (!parsed.GetValue(yes))
            {
                var description = $"the idempotency keys of '{target}' (a retry then {consequence})";
                Confirmation.ConfirmDeletion(description, "name", target);
            }

            using var client = await parsed.ConnectAsync();
            await expire(client, target);
            parsed.PrintResult($"expired the idempotency keys of {target}");
        });
        return command;
    }
}
