using System.ComponentModel;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that manage users and their permissions.</summary>
internal static class AccessEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/access", ListAsync)
            .Calls(AccessOperations.ListUsers)
            .WithName("listUsers")
            .WithSummary("List the users and their permissions");
        routes
            .MapPut("/v1/access/{user}", GrantAsync)
            .Calls(AccessOperations.Grant)
            .WithName("setUser")
            .WithSummary("Create a user, or replace its permissions")
            .WithDescription(
                "The first user that you create must have the admin permission on all names. "
                    + "To grant it, include an empty string in `admin`. That field lists name prefixes, and an "
                    + "empty prefix matches every name."
            );
        routes
            .MapDelete("/v1/access/{user}", RevokeAsync)
            .Calls(AccessOperations.Revoke)
            .WithName("removeUser")
            .WithSummary("Revoke a user");
        routes
            .MapGet("/v1/whoami", GetCurrentUserAsync)
            .Calls(AccessOperations.GetCurrentUser)
            .WithName("getCurrentUser")
            .WithSummary("Get your own user and permissions, even without a quorum");
    }

    private static Task<JsonResult<CurrentUserResponse>> GetCurrentUserAsync(RestCall call) =>
        call.RunAsync(AccessOperations.GetCurrentUser, new(), reply => new CurrentUserResponse(
            reply.User is null ? null : UserResponse.From(reply.User)
        ));

    private static Task<JsonResult<UserListResponse>> ListAsync(RestCall call) =>
        call.RunAsync(AccessOperations.ListUsers, new() { Level = call.ReadLevel }, reply => new UserListResponse(
            reply.Users.Select(UserResponse.From)
        ));

    private static Task<JsonResult<UserResponse>> GrantAsync(
        [Description("The name of the user.")] string user,
        JsonBody<GrantBody> body,
        SessionHeaders session,
        RestCall call
    ) => call.RunAsync(AccessOperations.Grant, body.Value.ToRequest(user, session.Request), UserResponse.From);

    private static Task<NoContentResult> RevokeAsync(
        [Description("The name of the user.")] string user,
        SessionHeaders session,
        RestCall call
    ) => call.RunAsync(AccessOperations.Revoke, new() { Name = user, Session = session.Request });
}

[Description(
    "The permissions of a user. Each permission lists prefixes, and applies to the sequences, topics and locks "
        + "whose names start with one of those prefixes. A path such as /app applies to that node of the tree and "
        + "its descendants. An empty prefix matches all names and paths. In `write`, orders/billing selects one "
        + "consumer of the topic orders, and orders/ selects all of them."
)]
internal sealed record GrantBody(
    [property: Description("The SHA-256 hash of the user's token, as 64 hexadecimal digits.")]
        string? TokenSha256 = null,
    string[]? Read = null,
    string[]? Write = null,
    string[]? Admin = null,
    [property:
        IntegerRange(1, 100),
        Description("Limits the user to this percentage of the memory budget and of each maximum count.")
    ]
        long? QuotaPercent = null
)
{
    public GrantRequest ToRequest(string name, SessionRequest? session) =>
        new()
        {
            Name = name,
            TokenSha256 = ParseHash(TokenSha256 ?? ""),
            Grants = new Grants
            {
                Read = { Read ?? [] },
                Write = { Write ?? [] },
                Admin = { Admin ?? [] },
            },
            QuotaPercent = (uint)(QuotaPercent ?? 0),
            Session = session,
        };

    /// <remarks>The message does not quote the value, which could be a token that was sent by mistake.</remarks>
    private static ByteString ParseHash(string text) =>
        text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit)
            ? ByteString.CopyFrom(Convert.FromHexString(text))
            : throw BindingException.Invalid("Invalid tokenSha256. Use 64 hexadecimal digits.");
}

[Description(
    "A user and its permissions. Each permission lists prefixes, and applies to the sequences, topics and locks "
        + "whose names start with one of those prefixes. A path such as /app applies to that subtree."
)]
internal sealed record UserResponse(
    string Name,
    bool HasToken,
    IEnumerable<string> Read,
    IEnumerable<string> Write,
    IEnumerable<string> Admin,
    uint QuotaPercent
)
{
    public static UserResponse From(User user) =>
        new(user.Name, user.HasToken, user.Grants.Read, user.Grants.Write, user.Grants.Admin, user.QuotaPercent);
}

[Description(
    "The users of the cluster. If there are none, access control is off and every client has all permissions."
)]
internal sealed record UserListResponse(IEnumerable<UserResponse> Users);

[Description("The caller. `user` is null if the cluster has no users, in which case every client may do everything.")]
internal sealed record CurrentUserResponse(UserResponse? User);

[JsonSerializable(typeof(CurrentUserResponse))]
[JsonSerializable(typeof(GrantBody))]
[JsonSerializable(typeof(UserListResponse))]
internal sealed partial class AccessJsonContext : JsonSerializerContext;
