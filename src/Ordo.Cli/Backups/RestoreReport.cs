using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>Reports what a restore may have undone, and what the operator still has to do.</summary>
internal static class RestoreReport
{
    /// <param name="output">Where to write.</param>
    /// <param name="state">The state with which the new cluster starts.</param>
    /// <param name="newAdminToken">The token of the admin that replaced all users, or null.</param>
    public static void Write(TextWriter output, OrdoState state, string? newAdminToken)
    {
        output.WriteLine();
        output.WriteLine(
            """
            The restore has undone every change that was made after the backup. Repeat those that still matter:
              users that were created or deleted, replaced tokens, and changed permissions
              sequences and topics that were created, deleted or reconfigured, including format changes
              numbers that were voided or archived, and periods that were closed or reopened
              published and skipped messages, checkpoints, and consumer offsets
            Idempotency keys that were first used after the backup are unknown, so a retry gets a new number.
            Restart applications that use the client library, because this is a new cluster with a new ID.
            """
        );
        output.WriteLine();
        WriteUsers(output, state.AccessControl.Users, newAdminToken);
        output.WriteLine();
        output.WriteLine(
            $"""
            Every sequence is suspended: {state.Sequences.SuspendedCount:N0} in the backup, and all new names.
              1. Stop your applications, and export the numbers that they use as CSV rows of sequence,number.
              2. If you use locks, wait until their longest TTL has passed since the old cluster stopped.
                 Start all members. With Raft, wait until 'ordo cluster status' shows every member as a voter.
              3. Run 'ordo seq resume --used FILE --all --dry-run', and explain every warning and omitted sequence.
                 Then run 'ordo seq resume --used FILE --all --yes'.
              4. Start your applications.
            """
        );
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

        output.WriteLine(
            "The restored cluster does not know which users were deleted after the backup. If you create a user "
                + "with the name of a deleted user, the deleted user's certificates work again. To prevent that, "
                + "run the restore again with an empty directory and --drop-user NAME. If no user was deleted "
                + "after the backup, no action is needed."
        );
        if (users.Count == 0)
        {
            output.WriteLine(
                "The backup has no users, so the cluster is open to everyone. To create an admin, run: "
                    + "ordo user create root --admin ''"
            );
            return;
        }

        output.WriteLine("These users are restored with their old tokens, even if they were deleted after the backup:");
        foreach (var user in users)
        {
            var permissions = user.Rules.Select(rule =>
                $"{rule.Permission.ToString().ToLowerInvariant()} '{rule.NamePrefix}'"
            );
            output.WriteLine($"  {user.Name}: {string.Join(", ", permissions)}");
        }

        output.WriteLine(
            "To drop any of these users, run the restore again with an empty directory and --drop-user "
                + "NAME or --drop-all-users. Do this before the cluster starts, so that their old tokens are "
                + "never accepted."
        );
    }
}
