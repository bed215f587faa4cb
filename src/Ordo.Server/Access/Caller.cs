using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>The client behind one request or stream, identified by its token or else by its certificate.</summary>
/// <remarks>
/// Every check uses the users that the member has applied at that moment, so a revocation also affects requests that
/// are in progress. Those users can be outdated. Commands therefore carry a <see cref="Principal"/>, which is
/// authorized when they are applied. Other operations use <see cref="ReadStateAndAuthorizeAsync"/> or <see cref="CatchUpAndCheckPermissionAsync"/>.
/// </remarks>
internal sealed class Caller
{
    private const string BearerScheme = "Bearer ";
    private const string CommonNameOid = "2.5.4.3"; // RFC 4519, section 2.3.

    private readonly AuthenticationMiddleware _authenticationMiddleware;
    private readonly byte[]? _tokenDigest;
    private readonly X509Certificate2? _clientCertificate;
    private IReadOnlyList<AccessUser> _userListOfLastLookup = [];
    private AccessUser? _cachedUser;

    public Caller(AuthenticationMiddleware authentication, HttpContext context)
    {
        _authenticationMiddleware = authentication;
        _clientCertificate = context.Connection.ClientCertificate;
        var authorization = context.Request.Headers.Authorization.ToString();
        if (authorization.StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase))
        {
            _tokenDigest = AuthenticationMiddleware.HashToken(authorization[BearerScheme.Length..].Trim());
        }
    }

    public static HttpProblem UnauthenticatedProblem { get; } =
        new(
            StatusCodes.Status401Unauthorized,
            "unauthenticated",
            "Authentication required. Send a valid bearer token or client certificate. For the CLI, set ORDO_TOKEN."
        );

    public bool HasCredentials => _tokenDigest is not null || _clientCertificate is not null;

    /// <summary>The user that the credentials identify now, or null.</summary>
    public AccessUser? User => FindUser(_authenticationMiddleware.Users);

    /// <summary>The principal for the commands of this client.</summary>
    public Principal Principal =>
        User switch
        {
            null => Principal.Anonymous,
            var user => _tokenDigest is null ? user.CertificatePrincipal : user.TokenPrincipal,
        };

    public static Caller FromHttpContext(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Returns the error for a missing permission on a name. An empty name stands for all names.</summary>
    public static HttpProblem CreateForbiddenProblem(string subject, Permission permission, string name)
    {
        var permissionName = permission.ToString().ToLowerInvariant();
        var target = name.Length == 0 ? "all names" : $"'{name}'";
        return new HttpProblem(
            StatusCodes.Status403Forbidden,
            "forbidden",
            $"{subject} lacks the '{permissionName}' permission on {target}. An admin can run "
                + "'ordo access grant NAME --keep-token' with all permissions that the user should have."
        );
    }

    /// <summary>
    /// Checks a permission against the users that this member has applied. Returns null if it is met.
    /// </summary>
    public HttpProblem? CheckPermission(Permission permission, string name)
    {
        var users = _authenticationMiddleware.Users;
        if (users.Count == 0)
        {
            return null;
        }

        if (FindUser(users) is not { } user)
        {
            return CreateUnauthenticatedProblem(users);
        }

        return user.HasPermission(permission, name)
            ? null
            : CreateForbiddenProblem($"The user '{user.Name}'", permission, name);
    }

    /// <summary>
    /// Works like <see cref="CheckPermission"/>, but lets this member catch up before it denies the permission, because the
    /// permission may have been granted through another member a moment ago.
    /// </summary>
    public async ValueTask<HttpProblem?> CheckPermissionCatchingUpIfDeniedAsync(Permission permission, string name)
    {
        var denial = CheckPermission(permission, name);
        if (denial is null || !HasCredentials)
        {
            return denial;
        }

        await _authenticationMiddleware.WaitForReadBarrierAsync(
            _authenticationMiddleware.MemberHost.ElectionTimeoutMax
        );
        return CheckPermission(permission, name);
    }

    /// <summary>Checks a permission against the current users, which a quorum confirms first.</summary>
    /// <returns>Null if the permission is met.</returns>
    public async Task<HttpProblem?> CatchUpAndCheckPermissionAsync(
        Permission permission,
        string name,
        TimeSpan deadline
    ) => await _authenticationMiddleware.WaitForReadBarrierAsync(deadline) ?? CheckPermission(permission, name);

    /// <summary>Reads the state, and then checks the permission against users that are at least as new.</summary>
    /// <param name="local">
    /// Whether the client accepts stale data. A cluster with users ignores this, because a stale member cannot know
    /// whether the client has been revoked.
    /// </param>
    /// <returns>The outcome of the read, or a denial and no value.</returns>
    public async Task<(ReadOutcome<T> Outcome, HttpProblem? Denial)> ReadStateAndAuthorizeAsync<T>(
        Permission permission,
        string name,
        Func<OrdoState, T> read,
        bool local,
        TimeSpan deadline
    )
    {
        var outcome = await _authenticationMiddleware.MemberHost.ReadAsync(
            read,
            local && _authenticationMiddleware.Users.Count == 0,
            deadline
        );
        return CheckPermission(permission, name) is { } denial ? (default, denial) : (outcome, null);
    }

    private AccessUser? FindUser(IReadOnlyList<AccessUser> users)
    {
        if (!ReferenceEquals(users, _userListOfLastLookup))
        {
            _cachedUser = _tokenDigest is { } digest
                ? users.FirstOrDefault(user => CryptographicOperations.FixedTimeEquals(user.TokenHash.Span, digest))
                : FindUserByCertificate(users);
            _userListOfLastLookup = users;
        }

        return _cachedUser;
    }

    private HttpProblem CreateUnauthenticatedProblem(IReadOnlyList<AccessUser> users)
    {
        if (_tokenDigest is not null)
        {
            return UnauthenticatedProblem with
            {
                Detail = "The token is not valid. It may have been revoked or replaced. Ask an admin for a new one.",
            };
        }

        if (FindUserByCommonName(users) is not { } user)
        {
            return UnauthenticatedProblem;
        }

        return UnauthenticatedProblem with
        {
            Detail =
                $"The certificate is not accepted, because it was already valid when '{user.Name}' was revoked at "
                + $"{UnixTime.ToIsoString(user.CertificatesValidAfterMs)}. Issue a certificate whose validity begins later.",
        };
    }

    /// <summary>Finds the user that the certificate names, unless it belonged to a revoked user of that name.</summary>
    private AccessUser? FindUserByCertificate(IReadOnlyList<AccessUser> users)
    {
        var user = FindUserByCommonName(users);
        if (user is not { CertificatesValidAfterMs: > 0 })
        {
            return user;
        }

        var validFromMs = new DateTimeOffset(_clientCertificate!.NotBefore).ToUnixTimeMilliseconds();
        return validFromMs > user.CertificatesValidAfterMs ? user : null;
    }

    /// <summary>Finds the user whose name is the only common name in the subject of the certificate.</summary>
    private AccessUser? FindUserByCommonName(IReadOnlyList<AccessUser> users)
    {
        var names = _clientCertificate
            ?.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid)
            .Select(part => part.GetSingleElementValue())
            .ToList();
        return names is [var name] ? users.FirstOrDefault(user => user.Name == name) : null;
    }
}
