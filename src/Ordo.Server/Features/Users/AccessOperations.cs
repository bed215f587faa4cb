using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>Manages users and their permissions. A member receives only the hash of a new token.</summary>
internal static class AccessOperations
{
    /// <summary>Answers from the member's own user list, so that an operator can sign in during an outage.</summary>
    public static readonly ActionOperation<GetCurrentUserRequest, GetCurrentUserReply> GetCurrentUser = new(
        AccessControl.Descriptor,
        nameof(GetCurrentUser),
        Permission.None
    )
    {
        Target = _ => "",
        Level = _ => ReadLevel.Local,
        Run = (_, call) => Task.FromResult(DescribeCaller(call.Caller)),
    };

    public static readonly ReadOperation<ListUsersRequest, ListUsersReply> ListUsers = new(
        AccessControl.Descriptor,
        nameof(ListUsers),
        Permission.Admin
    )
    {
        Target = _ => "",
        Level = request => request.Level,
        Read = (_, state) => new ListUsersReply { Users = { state.AccessControl.Users.Select(ToUser) } },
    };

    public static readonly CommandOperation<GrantRequest, User> Grant = new(AccessControl.Descriptor, nameof(Grant))
    {
        // Reject a grant without permissions, because the state machine would treat it as removing the user.
        Validate = request =>
            ToRules(request.Grants).Count == 0
                ? "The request does not list any permission for the user. Grant read, write or admin on "
                    + "at least one prefix of sequence, topic and lock names, or on a path in the tree."
                : null,
        ToCommand = request => new SetAccessCommand(request.Name, request.TokenSha256.Memory, ToRules(request.Grants))
        {
            QuotaPercent = ToInt32(request.QuotaPercent),
        },
        Session = request => request.Session,
        CompleteReply = (request, _, state, _) =>
            ToUser(
                state.AccessControl.Users.FirstOrDefault(user => user.Name == request.Name)
                    ?? new AccessUser(request.Name, default, []) // Another admin has just revoked the user.
            ),
        Errors = [LastAdmin, UserLimitExceeded],
    };

    public static readonly CommandOperation<RevokeRequest, RevokeReply> Revoke = new(
        AccessControl.Descriptor,
        nameof(Revoke)
    )
    {
        ToCommand = request => new SetAccessCommand(request.Name, TokenHash: default, Rules: []),
        Session = request => request.Session,
        Errors = [UserNotFound, LastAdmin],
    };

    private static OperationResult<GetCurrentUserReply> DescribeCaller(Caller caller) =>
        caller.User switch
        {
            { } user => new GetCurrentUserReply { User = ToUser(user) },
            null when caller.MustAuthenticate => Caller.UnauthenticatedError,
            null => new GetCurrentUserReply(),
        };

    private static List<AccessRule> ToRules(Grants? grants) =>
        grants is null
            ? []
            :
            [
                .. grants.Read.Select(prefix => new AccessRule(Permission.Read, prefix)),
                .. grants.Write.Select(prefix => new AccessRule(Permission.Write, prefix)),
                .. grants.Admin.Select(prefix => new AccessRule(Permission.Admin, prefix)),
            ];

    private static User ToUser(AccessUser user) =>
        new()
        {
            Name = user.Name,
            HasToken = !user.TokenHash.IsEmpty,
            Grants = new Grants
            {
                Read = { GetPrefixes(user, Permission.Read) },
                Write = { GetPrefixes(user, Permission.Write) },
                Admin = { GetPrefixes(user, Permission.Admin) },
            },
            QuotaPercent = (uint)user.EffectiveQuotaPercent,
        };

    private static IEnumerable<string> GetPrefixes(AccessUser user, Permission permission) =>
        user.Rules.Where(rule => rule.Permission == permission).Select(rule => rule.NamePrefix);
}
