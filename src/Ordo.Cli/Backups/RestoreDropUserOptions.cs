using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>
/// The options <c>--drop-user</c> and <c>--drop-all-users</c>, which prevent users from being restored from a backup.
/// </summary>
internal sealed class RestoreDropUserOptions
{
    /// <summary>
    /// The name of the admin that <c>--drop-all-users</c> creates. One user is needed, because a cluster without users
    /// is open to everyone.
    /// </summary>
    public const string NewAdminName = "restore-admin";

    /// <summary>
    /// The name of a temporary admin without a token. If the backup already has the user <see cref="NewAdminName"/>,
    /// the restore deletes that user and creates it again. The cluster must always have an admin, so the temporary
    /// admin exists between the two steps.
    /// </summary>
    private const string InterimAdminName = "restore-interim-admin";

    private const int TokenLength = 40;

    private readonly Option<string[]> _dropUserOption = new("--drop-user")
    {
        Description = "Do not restore this user, for example because it was deleted after the backup. Can be repeated.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<bool> _dropAllUsersOption = new("--drop-all-users")
    {
        Description = $"Do not restore any user. Creates the admin '{NewAdminName}' instead, and prints its token.",
    };

    public void AddTo(CliCommand command)
    {
        command.Add(_dropUserOption);
        command.Add(_dropAllUsersOption);
    }

    /// <exception cref="CommandException">The options contradict each other, or a name is invalid.</exception>
    public UserChanges Parse(ParseResult parsed)
    {
        var names = (parsed.GetValue(_dropUserOption) ?? []).Distinct().ToList();
        var dropAll = parsed.GetValue(_dropAllUsersOption);
        if (dropAll && names.Count > 0)
        {
            throw CommandException.Usage("Give --drop-user or --drop-all-users, not both.");
        }

        if (
            names
                .Select(name => ResourceNameRules.Validate(name, subject: "user"))
                .FirstOrDefault(e => e is not null) is
            { } error
        )
        {
            throw CommandException.Usage(error);
        }

        return new UserChanges(
            names,
            dropAll ? RandomNumberGenerator.GetHexString(TokenLength, lowercase: true) : null
        );
    }

    /// <param name="DroppedUserNames">The users that the operator excluded from the restore.</param>
    /// <param name="NewAdminToken">The token of the admin that replaces all users. Null if users are kept.</param>
    internal sealed record UserChanges(IReadOnlyList<string> DroppedUserNames, string? NewAdminToken)
    {
        /// <summary>
        /// Deletes the selected users from the backup's state, and adds the new admin if there is one.
        /// </summary>
        /// <remarks>
        /// This method also revokes names that are not in the backup. A user who was created after the backup may still
        /// hold certificates. Those certificates must not authenticate a future user with the same name.
        /// </remarks>
        /// <returns>The names of the excluded users that do not exist in the backup.</returns>
        public IReadOnlyList<string> ApplyTo(OrdoState backup, DateTimeOffset now)
        {
            var users = backup.AccessControl.Users;
            if (NewAdminToken is not null)
            {
                backup.RecordUserRevocation(name: null, now.ToUnixTimeMilliseconds());
                ClusterRestore.ApplyUserChanges(backup, CreateReplaceAllUsersCommands(users, NewAdminToken), now);
                return [];
            }

            var unknown = DroppedUserNames.Except(users.Select(user => user.Name)).ToList();
            unknown.ForEach(name => backup.RecordUserRevocation(name, now.ToUnixTimeMilliseconds()));
            ClusterRestore.ApplyUserChanges(
                backup,
                DroppedUserNames.Except(unknown).Select(CreateDropUserCommand),
                now
            );
            return unknown;
        }

        /// <summary>Returns the commands that replace all users with the new admin.</summary>
        private static List<UserCommand> CreateReplaceAllUsersCommands(IReadOnlyList<AccessUser> users, string token)
        {
            // An admin must exist at every step, so one old admin is kept until the new admin has been added. All other
            // users are deleted first, so that adding the new admin cannot exceed the limit on users.
            var digest = SHA256.HashData(Encoding.UTF8.GetBytes(token));
            var lastAdmin = users.FirstOrDefault(user => user.IsClusterAdmin)?.Name;
            var commands = users
                .Select(user => user.Name)
                .Where(name => name != lastAdmin)
                .Select(CreateDropUserCommand)
                .ToList<UserCommand>();
            if (lastAdmin == NewAdminName)
            {
                // An earlier restore already created a user with the new admin's name. Delete that user and create it
                // again, because only replacing its token would leave its client certificates valid.
                commands.Add(CreateAddAdminCommand(InterimAdminName, digest: default));
                commands.Add(CreateDropUserCommand(NewAdminName));
                lastAdmin = InterimAdminName;
            }

            commands.Add(CreateAddAdminCommand(NewAdminName, digest));
            if (lastAdmin is not null)
            {
                commands.Add(CreateDropUserCommand(lastAdmin));
            }

            return commands;
        }

        private static CreateUserCommand CreateAddAdminCommand(string name, ReadOnlyMemory<byte> digest) =>
            new(name, digest, [new AccessRule(Permission.Admin, "")]);

        private static DeleteUserCommand CreateDropUserCommand(string name) => new(name);
    }
}
