using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>
/// The client that sent a request or opened a stream. The member identifies the client by its token, which is
/// static or a JSON Web Token (JWT). Without a token, it uses the client's certificate.
/// </summary>
/// <remarks>
/// Ordo checks permissions twice. The first check uses this member's copy of the user list, which may lack a recent
/// revocation. The second check uses an up-to-date list. For a command, the state machine makes that check when it
/// applies the command, using the command's <see cref="Principal"/>. Other operations get their second check from
/// <see cref="OperationCall.ReadAsync"/> or <see cref="CatchUpAndCheckPermissionAsync"/>.
/// </remarks>
internal sealed class Caller
{
    // The object identifier of a certificate's common name (RFC 4519, section 2.3).
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>Null only for <see cref="System"/>.</summary>
    private readonly Authenticator? _authenticator;
    private readonly byte[]? _tokenDigest;
    private readonly X509Certificate2? _clientCertificate;
    private UserLookup? _lastLookup;

    /// <summary>A token that looks like a JWT, until the first authorization has tried to verify it.</summary>
    private string? _unverifiedJwt;
    private VerifiedJwt? _jwt;
    private OperationError? _jwtError;
    private Identity? _lastIdentity;

    /// <summary>
    /// These two fields keep a request from waiting twice for the member's user list. The first is for local reads,
    /// which accept a stale list. The second is for other requests, which may have to wait for a quorum.
    /// </summary>
    private bool _hasWaitedForLocalUsers;
    private bool _hasWaitedForCurrentUsers;

    /// <param name="token">The bearer token, or null.</param>
    /// <param name="certificate">A client certificate that TLS has verified, or null.</param>
    /// <param name="address">The address against which failed authentications are counted.</param>
    public Caller(Authenticator authenticator, string? token, X509Certificate2? certificate, IPAddress? address)
    {
        _authenticator = authenticator;
        if (token is not null && JwtVerifier.LooksLikeJwt(token))
        {
            _jwt = authenticator.Jwts.FindVerified(token);
            _unverifiedJwt = _jwt is null ? token : null;
        }

        // A JWT that is already verified needs no digest. Hashing it for every request would be costly.
        _tokenDigest = token is null || _jwt is not null ? null : Authenticator.HashToken(token);
        _clientCertificate = certificate;
        Address = address;
    }

    private Caller() { }

    /// <summary>The application that embeds the member. It has every permission.</summary>
    public static Caller System { get; } = new() { Api = "embedded" };

    /// <summary>The client's address, or null for the application that embeds the member.</summary>
    public IPAddress? Address { get; }

    /// <summary>The front end that the client uses: http, grpc, zookeeper or embedded.</summary>
    public required string Api { get; init; }

    /// <summary>Describes this client for the log. A user keeps its name even after it has been revoked.</summary>
    public RequestSource Source =>
        new(_lastIdentity?.User.Name ?? PlaceholderName, Api, Address, _lastIdentity?.Principal.Subject);

    /// <summary>The user that the credentials identify now, or null.</summary>
    public AccessUser? User => _authenticator is null ? null : Identify(_authenticator.Users)?.User;

    /// <summary>
    /// The identity that is attached to this client's commands, so that the state machine can authorize them.
    /// </summary>
    public Principal Principal =>
        _authenticator is null
            ? Principal.System
            : Identify(_authenticator.Users) switch
            {
                // The state does not know the placeholder admin, and accepts its commands only while it has no users.
                null or { User.Id: 0 } => Principal.Anonymous,
                var identity => identity.Principal,
            };

    /// <summary>
    /// Whether this caller may read state that no quorum has confirmed. This is false for network clients once the
    /// cluster has users, because a lagging member may have missed the client's revocation.
    /// </summary>
    public bool MayReadStaleState => !MustAuthenticate;

    /// <summary>Whether this is a network client of a cluster that has users.</summary>
    public bool MustAuthenticate => _authenticator is { Users.Count: > 0 };

    /// <summary>Whether metrics and warnings may show this caller the names of all users and resources.</summary>
    public bool MayReadAllNames => CheckPermission(Permission.Read, "") is null;

    private bool HasCredentials => _tokenDigest is not null || _jwt is not null || _clientCertificate is not null;

    private string PlaceholderName =>
        _authenticator switch
        {
            null => AuditRules.SystemUser,
            _ => HasCredentials ? SecurityLog.UnknownUser : AuditRules.AnonymousUser,
        };

    /// <summary>
    /// The first check of a request. It waits until the member knows its users, throttles repeated authentication
    /// failures, and checks the permission. Calling it again for the same request does not repeat the wait.
    /// </summary>
    /// <param name="isLocalRead">
    /// Whether this member can answer the request from its local state, without a quorum.
    /// </param>
    /// <returns>Null if the request may proceed.</returns>
    public async ValueTask<OperationError?> AuthorizeAsync(Permission permission, string name, bool isLocalRead)
    {
        if (_authenticator is null)
        {
            return null;
        }

        if (!(isLocalRead ? _hasWaitedForLocalUsers : _hasWaitedForCurrentUsers))
        {
            if (await _authenticator.WaitUntilUsersAreKnownAsync(isLocalRead) is { } unavailable)
            {
                return unavailable;
            }

            _hasWaitedForLocalUsers = true;
            _hasWaitedForCurrentUsers |= !isLocalRead;
        }

        if (_unverifiedJwt is { } token && MustAuthenticate && User is null)
        {
            var verified = await _authenticator.VerifyJwtAsync(token);
            if (verified.Error is { Code: OrdoErrorCode.Unavailable })
            {
                return verified.Error;
            }

            (_unverifiedJwt, _jwt, _jwtError) = (null, verified.IsError ? null : verified.Value, verified.Error);
        }

        var hasFailed = HasCredentials && _authenticator.Users.Count > 0 && User is null;
        var isThrottled = hasFailed && !_authenticator.TryCountFailure(Address);
        if (isThrottled)
        {
            await Task.Delay(AuthenticationThrottle.ThrottleDelay, _authenticator.Clock);
        }

        var error = await CheckPermissionCatchingUpIfDeniedAsync(permission, name);

        // An expired token was not guessed, and its client must learn that it needs a new one.
        return isThrottled && error?.Code == OrdoErrorCode.Unauthenticated && error != VerifiedJwt.ExpiredError
            ? AuthenticationThrottle.TooManyFailuresError
            : error;
    }

    /// <summary>Works like <see cref="AuthorizeAsync"/>, for a request to initialize the cluster.</summary>
    /// <remarks>
    /// A member without a cluster knows only its configured admin token. For other requests, an unknown token is
    /// "unavailable", because the member's future cluster may know it. For this request, the denial is final.
    /// </remarks>
    public async ValueTask<OperationError?> AuthorizeInitializationAsync()
    {
        var error = await AuthorizeAsync(Permission.Admin, "", isLocalRead: true);
        if (error is null || _authenticator!.BelongsToCluster)
        {
            return error;
        }

        return AccessErrors.Unauthenticated with
        {
            Message =
                $"Initializing the cluster requires the token from this member's {SettingKeys.AdminToken} setting. "
                + "For the CLI, use --token-file.",
        };
    }

    /// <summary>
    /// Checks a permission against this member's user list. Returns null if the caller has the permission.
    /// </summary>
    public OperationError? CheckPermission(Permission permission, string name)
    {
        if (_authenticator?.Users is not { Count: > 0 } users)
        {
            return null;
        }

        if (Identify(users)?.User is not { } user)
        {
            return CreateUnauthenticatedError(users);
        }

        return user.HasPermission(permission, name)
            ? null
            : AccessErrors.Forbidden($"The user '{user.Name}'", permission, name);
    }

    /// <summary>
    /// Works like <see cref="CheckPermission"/>, but after a denial it catches up with the cluster and checks again.
    /// The permission may have been granted through another member a moment ago.
    /// </summary>
    /// <remarks>
    /// If the member cannot catch up, the error is "unavailable". Clients treat a denial as final, and would not try a
    /// member that knows about the grant.
    /// </remarks>
    public async ValueTask<OperationError?> CheckPermissionCatchingUpIfDeniedAsync(Permission permission, string name)
    {
        var denial = CheckPermission(permission, name);
        if (denial is null || !HasCredentials)
        {
            return denial;
        }

        if (await _authenticator!.CatchUpSharedAsync() is { } unavailable)
        {
            return OperationError.Unavailable(
                $"{unavailable.Message} Meanwhile, this member cannot verify your credentials. Its list of users does "
                    + "not allow the request, but that list may be out of date."
            );
        }

        return CheckPermission(permission, name);
    }

    /// <summary>Waits until this member has caught up with the cluster, and then checks a permission.</summary>
    /// <returns>Null if the caller has the permission.</returns>
    public async Task<OperationError?> CatchUpAndCheckPermissionAsync(
        Permission permission,
        string name,
        TimeSpan timeout
    ) =>
        _authenticator is null ? null : await _authenticator.CatchUpAsync(timeout) ?? CheckPermission(permission, name);

    /// <inheritdoc cref="Authenticator.CatchUpSharedAsync"/>
    public async Task<OperationError?> CatchUpSharedAsync() =>
        _authenticator is null ? null : await _authenticator.CatchUpSharedAsync();

    /// <summary>Returns a source that is canceled when the caller's token expires, for closing a stream.</summary>
    public CancellationTokenSource CreateExpirySource() => _jwt?.CreateExpirySource() ?? new CancellationTokenSource();

    private static Identity? FindByToken(IReadOnlyList<AccessUser> users, byte[] digest)
    {
        foreach (var user in users)
        {
            if (CryptographicOperations.FixedTimeEquals(user.TokenHash.Span, digest))
            {
                return new Identity(user, user.TokenPrincipal);
            }

            foreach (var old in user.OldTokens)
            {
                if (CryptographicOperations.FixedTimeEquals(old.Hash.Span, digest))
                {
                    return new Identity(user, old.Principal);
                }
            }
        }

        return null;
    }

    private Identity? Identify(IReadOnlyList<AccessUser> users)
    {
        var identity = _jwt is { } jwt ? jwt.Identify(users) : FindByTokenOrCertificate(users);
        _lastIdentity = identity ?? _lastIdentity;
        return identity;
    }

    private Identity? FindByTokenOrCertificate(IReadOnlyList<AccessUser> users)
    {
        var lookup = _lastLookup;
        if (lookup is null || !ReferenceEquals(users, lookup.Users))
        {
            var found = _tokenDigest is { } digest ? FindByToken(users, digest) : FindByCertificate(users);
            _lastLookup = lookup = new UserLookup(users, found);
        }

        return lookup.Identity;
    }

    private OperationError CreateUnauthenticatedError(IReadOnlyList<AccessUser> users)
    {
        if ((_jwt?.DescribeRejection(users) ?? _jwtError) is { } jwtError)
        {
            return jwtError;
        }

        if (_tokenDigest is not null)
        {
            return AccessErrors.Unauthenticated with
            {
                Message = "The token is not valid. It may have been revoked or replaced. Ask an admin for a new one.",
            };
        }

        if (FindUserByCommonName(users) is not { } user)
        {
            return _clientCertificate is null
                ? AccessErrors.Unauthenticated
                : AccessErrors.Unauthenticated with
                {
                    Message =
                        $"The client certificate for {ClientInputText.QuoteAndTruncate(_clientCertificate.Subject)} "
                        + "does not name a user. An admin can create the user with 'ordo user create'.",
                };
        }

        return AccessErrors.Unauthenticated with
        {
            Message =
                $"The certificate is not accepted, because it is too old. The user '{user.Name}' was deleted at "
                + $"{UnixTime.ToIsoString(user.CertificatesValidAfterMs)}, which invalidated all earlier "
                + "certificates for that name. Issue a certificate whose validity period begins after that time.",
        };
    }

    /// <summary>
    /// Finds the user that the certificate names. A revoked user's name can be reused. In that case, only certificates
    /// whose <c>NotBefore</c> time is after the revocation are accepted.
    /// </summary>
    private Identity? FindByCertificate(IReadOnlyList<AccessUser> users)
    {
        if (FindUserByCommonName(users) is not { } user)
        {
            return null;
        }

        var validFromMs = new DateTimeOffset(_clientCertificate!.NotBefore).ToUnixTimeMilliseconds();
        var isRevoked = user.CertificatesValidAfterMs > 0 && validFromMs <= user.CertificatesValidAfterMs;
        return isRevoked ? null : new Identity(user, user.CertificatePrincipal);
    }

    /// <summary>
    /// Finds the user whose name equals the certificate's common name (CN). Returns null unless the subject has exactly
    /// one CN.
    /// </summary>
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

/// <summary>A user, and the credential with which a caller has signed in as that user.</summary>
internal sealed record Identity(AccessUser User, Principal Principal);

/// <summary>What was found in one list of users. Both are replaced together, because threads share them.</summary>
internal sealed record UserLookup(IReadOnlyList<AccessUser> Users, Identity? Identity);
