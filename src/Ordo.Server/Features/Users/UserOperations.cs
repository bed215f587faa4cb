using System.Security.Cryptography;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Manages users and their permissions. A member receives only the hash of a new token.</summary>
internal static class UserOperations
{
    public static readonly CommandOperation<CreateUserRequest, User> Create = new()
    {
        Validate = request => request.HasTokenSha256 ? ValidateHash(request.TokenSha256) : null,
        ToCommand = request => new CreateUserCommand(
            request.Name,
            ParseHash(request.TokenSha256),
            ToRules(request.Permissions ?? new()),
            request.HasQuotaPercent ? ToInt32(request.QuotaPercent) : null
        ),
        ToReply = (request, result) =>
            new User
            {
                Name = request.Name,
                Permissions = new(),
                AlreadyExisted = result.GetPayload<CreatedUser>().AlreadyExisted,
            },
        CompleteReply = (request, reply, state, _) =>
            Find(request.Name, state).Value is { } user
                ? new User(user) { AlreadyExisted = reply.AlreadyExisted }
                : reply,
        HasPriority = true,
    };

    public static readonly ReadOperation<GetUserRequest, User> Get = new(Permission.Admin)
    {
        Validate = request => ResourceNameRules.Validate(request.Name, "user"),
        Read = (request, state, _) => Find(request.Name, state),
        HasPriority = true,
    };

    /// <summary>Answers from the member's own user list, so that an operator can sign in during an outage.</summary>
    public static readonly ActionOperation<GetCurrentUserRequest, GetCurrentUserResponse> GetCurrent = new(
        Permission.None
    )
    {
        IsAlwaysLocal = true,
        Run = (_, call) => Task.FromResult(DescribeCaller(call.Caller)),
        HasPriority = true,
    };

    public static readonly ReadOperation<ListUsersRequest, ListUsersResponse> List = new(Permission.Admin)
    {
        Validate = request => Page.ValidateLimit(request.HasLimit, request.Limit),
        Read = (request, state, _) => ReadPage(request, state),
        HasPriority = true,
    };

    public static readonly CommandOperation<UpdateUserRequest, User> Update = new()
    {
        Validate = ValidateUpdate,
        ToCommand = request => new UpdateUserCommand(
            request.Name,
            ParseHash(request.TokenSha256),
            request.Permissions is null ? null : ToRules(request.Permissions),
            request.HasQuotaPercent ? ToInt32(request.QuotaPercent) : null
        )
        {
            KeepsOldTokens =
                request.OldTokens == OldTokenAction.Unspecified ? null : request.OldTokens == OldTokenAction.Keep,
            Bind = ToBinding(request.Bind),
            Unbind = ToBinding(request.Unbind),
            ExpectedRules = request.ExpectedPermissions is null ? null : ToRules(request.ExpectedPermissions),
        },
        ToReply = (request, _) => new User { Name = request.Name, Permissions = new() },
        CompleteReply = (request, _, state, _) => Find(request.Name, state),
        AddWarning = AddIssuerWarningAsync,
        HasPriority = true,
    };

    public static readonly CommandOperation<DeleteUserRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteUserCommand(request.Name),
        HasPriority = true,
    };

    /// <summary>How long a new binding waits for its issuer. It must be below a client's stall timeout.</summary>
    private static readonly TimeSpan MaxIssuerWait = TimeSpan.FromSeconds(1.5);

    /// <remarks>A failure does not reject the binding, because the issuer may only be down for a moment.</remarks>
    private static async Task AddIssuerWarningAsync(UpdateUserRequest request, User reply, OperationCall call)
    {
        if (request.Bind is not { Issuer: var issuer } || call.Host.Jwts is not { } jwts)
        {
            return;
        }

        // The reply must still arrive before the client's deadline.
        var timeout = TimeSpan.FromTicks(Math.Min(MaxIssuerWait.Ticks, call.Timeout.Ticks / 2));
        if (await jwts.CheckIssuerAsync(issuer, timeout) is { } reason)
        {
            reply.IssuerWarning = $"The identity is bound, but the member could not fetch the issuer's keys. {reason}";
        }
    }

    private static string? ValidateUpdate(UpdateUserRequest request)
    {
        if (!Enum.IsDefined(request.OldTokens))
        {
            return "Invalid oldTokens. Use keep or revoke.";
        }

        if (request.Bind is { Issuer: var issuer } && !IssuerClient.IsValidIssuer(issuer))
        {
            return $"Invalid issuer {ClientInputText.QuoteAndTruncate(issuer)}. "
                + "Use the https URL in the tokens' claim 'iss'.";
        }

        return request.HasTokenSha256 ? ValidateHash(request.TokenSha256) : null;
    }

    private static IdentityBinding? ToBinding(UserIdentity? identity) =>
        identity is null ? null : new(identity.Issuer, identity.Audience, identity.Claim, identity.Value);

    private static UserIdentity ToIdentity(IdentityBinding binding) =>
        new()
        {
            Issuer = binding.Issuer,
            Audience = binding.Audience,
            Claim = binding.Claim,
            Value = binding.Value,
        };

    /// <remarks>The message does not quote the value, which could be a token that was sent by mistake.</remarks>
    private static string? ValidateHash(string text) =>
        ParseHash(text) is [] ? "Invalid tokenSha256. Use 64 hexadecimal digits." : null;

    /// <summary>Returns no bytes if the text is empty or invalid.</summary>
    private static byte[] ParseHash(string text) =>
        text.Length == 2 * SHA256.HashSizeInBytes && text.All(char.IsAsciiHexDigit) ? Convert.FromHexString(text) : [];

    private static OperationResult<User> Find(string name, IStateView state) =>
        state.AccessControl.Users.FirstOrDefault(user => user.Name == name) is { } found
            ? ToUser(found)
            : UserErrors.UserNotFound(name);

    private static ListUsersResponse ReadPage(ListUsersRequest request, IStateView state)
    {
        var users = state.AccessControl.Users.Where(user => string.CompareOrdinal(user.Name, request.After) > 0);
        var page = Page.Take(users.Select(ToUser), request.Limit, user => user.Name);
        return new ListUsersResponse { Users = { page.Items }, NextAfter = page.NextAfter }.WithoutEmptyFields();
    }

    private static OperationResult<GetCurrentUserResponse> DescribeCaller(Caller caller) =>
        caller.User switch
        {
            { } user => new GetCurrentUserResponse { User = ToUser(user) },
            null when caller.MustAuthenticate => AccessErrors.Unauthenticated,
            null => new GetCurrentUserResponse(),
        };

    private static List<AccessRule> ToRules(UserPermissions permissions) =>
        [
            .. permissions.Read.Select(prefix => new AccessRule(Permission.Read, prefix)),
            .. permissions.Write.Select(prefix => new AccessRule(Permission.Write, prefix)),
            .. permissions.Admin.Select(prefix => new AccessRule(Permission.Admin, prefix)),
            .. permissions.Backup ? [new AccessRule(Permission.Backup, "")] : Array.Empty<AccessRule>(),
        ];

    private static User ToUser(AccessUser user) =>
        new()
        {
            Name = user.Name,
            HasToken = !user.TokenHash.IsEmpty,
            Permissions = new()
            {
                Read = { GetPrefixes(user, Permission.Read) },
                Write = { GetPrefixes(user, Permission.Write) },
                Admin = { GetPrefixes(user, Permission.Admin) },
                Backup = GetPrefixes(user, Permission.Backup).Any(),
            },
            QuotaPercent = (uint)user.EffectiveQuotaPercent,
            OldTokenCount = (uint)user.OldTokens.Count,
            Identities = { user.Identities.Select(identity => ToIdentity(identity.Binding)) },
        };

    private static IEnumerable<string> GetPrefixes(AccessUser user, Permission permission) =>
        user.Rules.Where(rule => rule.Permission == permission).Select(rule => rule.NamePrefix);
}
