using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Asks <see cref="TreeAccess"/> before a request costs anything.</summary>
/// <remarks>
/// Access may have been granted through another member a moment ago, so this member catches up before it denies.
/// </remarks>
internal static class TreeAuthorization
{
    /// <summary>Returns what a caller may do now, or null if the caller has to authenticate.</summary>
    public static TreeAccess? GetAccess(Caller caller, AclIdentity identity)
    {
        // TreeAccess does not restrict a null user.
        var user = caller.User;
        return user is null && caller.MustAuthenticate ? null : new TreeAccess(user, identity);
    }

    public static ValueTask<OperationError?> AuthorizeReadAsync(Caller caller, string path) =>
        AuthorizeAsync(caller, access => access.MayRead(path) ? null : CreateDenial(path));

    public static async ValueTask<OperationError?> AuthorizeUpdateAsync(
        Command command,
        SessionRequest? session,
        OperationCall call
    )
    {
        var denial = await AuthorizeAsync(call.Caller, access => FindDenial(access, call.Member.TreeFeed.Current.Tree));
        if (denial?.Code != OrdoErrorCode.NodeAccessDenied || session is null)
        {
            return denial;
        }

        // A repeated request must get its stored result, even if it has changed the ACL itself. A local read is enough,
        // because it sees every command that has led to the denial.
        var id = session.ToRequestId();
        var principal = call.Caller.Principal;
        var stored = await call.Member.ReadAsync<CommandResult?>(
            state => state.TryFindStoredResult(id, command, principal, out var result) ? result : null,
            local: true,
            call.Timeout
        );
        return stored switch
        {
            { Failure: { } failure } => OperationError.From(failure),
            { Value: null } => denial,
            { Value: { Status: not CommandStatus.Ok } result } => CommandErrors.FromResult(result, command),
            _ => await AuthorizeAsync(call.Caller, access => FindDenial(access, tree: null)),
        };

        OperationError? FindDenial(TreeAccess access, TreeVersion? tree) =>
            access.FindDenial(((UpdateTreeCommand)command).Operations, tree) is { } result
                ? CommandErrors.FromResult(result, command)
                : null;
    }

    private static OperationError CreateDenial(string path) =>
        TreeErrors.FromRead(CommandStatus.NodeAccessDenied, path);

    private static async ValueTask<OperationError?> AuthorizeAsync(
        Caller caller,
        Func<TreeAccess, OperationError?> findDenial
    )
    {
        return Check() is null ? null : await caller.CatchUpSharedAsync() ?? Check();

        OperationError? Check() =>
            GetAccess(caller, AclIdentity.Anyone) is { } access ? findDenial(access) : AccessErrors.Unauthenticated;
    }
}
