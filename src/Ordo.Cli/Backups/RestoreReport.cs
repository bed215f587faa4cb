using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>Reports what a restore may have undone, and the operator's next step.</summary>
internal static class RestoreReport
{
    /// <param name="output">Where to write.</param>
    /// <param name="state">The state with which the new cluster starts.</param>
    /// <param name="nextStep">How to start the new cluster.</param>
    /// <param name="newAdminToken">The token of the admin that replaced all users, or null.</param>
    public static void Write(TextWriter output, OrdoState state, string nextStep, string? newAdminToken)
    {
        output.WriteLine("All later changes are lost. Every sequence is suspended until you run 'ordo seq resume'.");
        WriteUsers(output, state.AccessControl.Users, newAdminToken);
        output.WriteLine($"Next step: {nextStep}");
    }

    private static void WriteUsers(TextWriter output, IReadOnlyList<AccessUser> users, string? newAdminToken)
    {
        if (newAdminToken is not null)
        {
            output.WriteLine(
                $"All users were dropped. The token of the new user '{RestoreDropUserOptions.NewAdminName}' "
                    + "is shown only once:"
            );
            output.WriteLine($"  {newAdminToken}");
            output.WriteLine(
                "Certificates from before this restore no longer identify any user. Issue new client certificates."
            );
            return;
        }

        if (users.Count == 0)
        {
            output.WriteLine("The backup has no users, so the cluster is open to everyone.");
            return;
        }

        var names = string.Join(", ", users.Select(user => user.Name));
        output.WriteLine($"These users return with their old tokens: {names}.");
        output.WriteLine("If a user was deleted after the backup, first restore again with --drop-user NAME.");
    }
}
