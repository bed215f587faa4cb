using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>Reports what a restore may have undone.</summary>
internal static class RestoreReport
{
    /// <param name="output">Where to write.</param>
    /// <param name="state">The state with which the new cluster starts.</param>
    /// <param name="newAdminToken">The token of the admin that replaced all users, or null.</param>
    /// <param name="hasAdminToken">Whether the members have the setting access:adminToken.</param>
    public static void Write(TextWriter output, OrdoState state, string? newAdminToken, bool hasAdminToken)
    {
        output.WriteLine("All later changes are lost. Every sequence is suspended until you run 'ordo seq resume'.");
        WriteUsers(output, state.AccessControl.Users, newAdminToken, hasAdminToken);
    }

    /// <summary>Says who can use a cluster whose state has no users.</summary>
    public static string DescribeAccessWithoutUsers(bool hasAdminToken) =>
        hasAdminToken
            ? "The state has no users, so the members accept only the token of the setting access:adminToken."
            : "The state has no users, so the cluster is open to everyone who can reach it.";

    /// <summary>Lists everything that can sign in, with one item for each user and each bound identity.</summary>
    public static IEnumerable<string> ListCredentials(IEnumerable<AccessUser> users)
    {
        foreach (var user in users)
        {
            var tokens = (user.OldTokens.Count + (user.TokenHash.IsEmpty ? 0 : 1)) switch
            {
                0 => "",
                1 => "1 token and ",
                var count => $"{count} tokens and ",
            };
            yield return $"{user.Name} with {tokens}any client certificates";
            foreach (var identity in user.Identities)
            {
                yield return $"{user.Name} with the identity ({identity.Binding})";
            }
        }
    }

    private static void WriteUsers(
        TextWriter output,
        IReadOnlyList<AccessUser> users,
        string? newAdminToken,
        bool hasAdminToken
    )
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
            output.WriteLine(DescribeAccessWithoutUsers(hasAdminToken));
            return;
        }

        output.WriteLine("These users return with their earlier credentials, even those that were revoked later:");
        foreach (var line in ListCredentials(users))
        {
            output.WriteLine($"  {line}");
        }

        output.WriteLine(
            "As soon as the cluster runs, and before you start the applications, revoke those that must not sign in. "
                + "Use 'ordo user delete', 'ordo user unbind' or 'ordo user update --new-token'."
        );
    }
}
