using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>What a command is for. A user's commands of one class do not wait behind those of another class.</summary>
internal enum CommandClass
{
    /// <summary>Any command that is in no other class.</summary>
    Ordinary,

    /// <summary>A command that keeps a lease alive.</summary>
    Renewal,

    /// <summary>A command that needs the admin permission, and that a cluster admin has sent.</summary>
    Administration,

    /// <summary>A command with which a member cleans up after the user, such as the expiry of a lease.</summary>
    Cleanup,

    /// <summary>
    /// A command with which a member changes the feature level or the budgets. Later commands may depend on that
    /// change, so they must not overtake it.
    /// </summary>
    Prerequisite,
}

/// <summary>
/// The unit of fair sharing, which is one user's commands of one class. Each source gets a fair share of the time for
/// applying commands, and of the space in the log.
/// </summary>
/// <param name="UserId">
/// The <see cref="AccessUser.Id"/>, which is the same for a token and a certificate. All callers without a valid
/// credential share one ID, and the member and the program that embeds it share another.
/// </param>
internal readonly record struct CommandSource(ulong UserId, CommandClass Class)
{
    private const ulong AnonymousUserId = 0;
    private const ulong SystemUserId = ulong.MaxValue;

    public static CommandSource Of(SubmitCommandInput input, OrdoState state)
    {
        var command = input.Command;
        if (input.Principal == Principal.System)
        {
            if (command is RaiseFeatureLevelCommand or SetBudgetsCommand)
            {
                return new CommandSource(SystemUserId, CommandClass.Prerequisite);
            }

            if (command.FindCleanupUserId(state) is { } userId)
            {
                return new CommandSource(userId, CommandClass.Cleanup);
            }
        }

        return Of(input.Principal, command.RequiredPermission, command.IsRenewal, state);
    }

    /// <summary>
    /// Returns the source of a command that is already in the log. This overload does not decode the command's fields,
    /// so it cannot recognize cleanups and prerequisites. They count as the member's own commands.
    /// </summary>
    public static CommandSource Of(ReadOnlySpan<byte> encodedCommand, OrdoState state)
    {
        var (sender, permission, isRenewal) = CommandCodec.Classify(encodedCommand, state.Modules);
        return Of(sender, permission, isRenewal, state);
    }

    private static CommandSource Of(Principal sender, Permission permission, bool isRenewal, OrdoState state)
    {
        var userId = sender == Principal.System ? SystemUserId : state.FindUser(sender)?.Id ?? AnonymousUserId;
        if (permission == Permission.Admin && state.AccessControl.IsAllowed(sender, Permission.Admin, ""))
        {
            return new CommandSource(userId, CommandClass.Administration);
        }

        return new CommandSource(userId, isRenewal ? CommandClass.Renewal : CommandClass.Ordinary);
    }
}
