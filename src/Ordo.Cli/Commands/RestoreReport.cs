using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>Reports what a restore may have undone, and what the operator still has to do.</summary>
internal static class RestoreReport
{
    private const int MaxRestoreFencesListed = 50;

    /// <param name="output">Where to write.</param>
    /// <param name="state">The state with which the new cluster starts.</param>
    /// <param name="newAdminToken">The token of the admin that replaced all users, or null.</param>
    public static void Write(TextWriter output, OrdoState state, string? newAdminToken)
    {
        output.WriteLine();
        output.WriteLine(
            """
            The restore has undone every change that was made after the backup. Repeat those that still matter:
              users that were added or revoked, replaced tokens, and changed permissions
              sequences and topics that were created, removed or reconfigured, including format changes
              numbers that were voided or archived, and periods that were closed or reopened
              published and skipped messages, checkpoints, and consumer offsets
            Idempotency keys that were first used after the backup are unknown, so a retry gets a new number.
            Restart applications that use the client library, because this is a new cluster with a new ID.
            """
        );
        output.WriteLine();
        WriteUsers(output, state.AccessControl.Users, newAdminToken);
        WriteRestoreFences(output, state);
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
                "Certificates from before this restore no longer identify any user. Issue new client " + "certificates."
            );
            return;
        }

        output.WriteLine(
            "The restored cluster does not know which users were revoked after the backup. If you create a user "
                + "with the name of a revoked user, the revoked user's certificates work again. To prevent that, "
                + "run the restore again with an empty directory and --drop-user NAME. If no user was revoked "
                + "after the backup, no action is needed."
        );
        if (users.Count == 0)
        {
            output.WriteLine(
                "The backup has no users, so the cluster is open to everyone unless you configure an admin "
                    + "with the setting access:admin."
            );
            return;
        }

        output.WriteLine("These users are restored with their old tokens, even if they were revoked after the backup:");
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

    private static void WriteRestoreFences(TextWriter output, OrdoState state)
    {
        var fences = state.Sequences.ListActiveRestoreFences();
        if (fences.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine(
            "The restore blocked the following sequences and periods to avoid duplicates. "
                + "They issue no numbers until you specify the last number that each one used:"
        );
        foreach (var fence in fences.Take(MaxRestoreFencesListed))
        {
            var suffix = fence.State == RestoreFenceState.Inherited ? " (still blocked by an earlier restore)" : "";
            output.WriteLine($"  {FormatRestoreFence(fence, state)}{suffix}");
        }

        if (fences.Count > MaxRestoreFencesListed)
        {
            output.WriteLine($"  and {fences.Count - MaxRestoreFencesListed} more");
        }

        output.WriteLine(
            "You do not need to repeat the restore. Start the cluster, and run 'ordo seq release --above "
                + "NAME=NUMBER' with the last issued number of each sequence. See 'ordo seq release --help' for "
                + "the other options."
        );
    }

    private static string FormatRestoreFence(RestoreFence fence, OrdoState state)
    {
        if (fence.SequenceName.Length == 0)
        {
            return "every sequence name that is not in the backup";
        }

        if (state.Registers.DescribeRegister(fence.SequenceName) is not { } register)
        {
            return state.Sequences.TryGet(fence.SequenceName, out _)
                ? fence.SequenceName
                : $"{fence.SequenceName} (removed)";
        }

        var series = fence.Series.Length > 0 ? $", series {fence.Series}" : "";
        var hasSeries = NumberFormat.Parse(register.Formats[0].Format, register.PeriodRule).HasSeries;
        var scope = hasSeries ? "period and series" : "period";
        return fence.PeriodStartDate is { } period
            ? $"{fence.SequenceName}: period {register.PeriodRule.GetPeriodName(period)}{series}"
            : $"{fence.SequenceName}: every {scope} that is not in the backup";
    }
}
