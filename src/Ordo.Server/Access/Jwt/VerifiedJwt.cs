using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>A JSON Web Token with a valid signature. Its expiry, key and user are checked again on every use.</summary>
internal sealed class VerifiedJwt(JsonWebToken token, TokenClaims claims, IssuerKeys issuer, TimeProvider clock)
{
    /// <summary>A timer cannot wait much longer. A stream still checks the token for each message.</summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(45);

    private readonly string _issuer = token.Issuer;
    private readonly string _subject = token.Subject;
    private readonly string[] _audiences = [.. token.Audiences];
    private readonly DateTime _expiresAt = token.ValidTo;
    private readonly SecurityKey _key = token.SigningKey;
    private UserLookup? _lastLookup;

    public static OperationError ExpiredError { get; } =
        Reject("The token has expired. Get a new one from its issuer.");

    public bool IsValid => RemainingLifetime > TimeSpan.Zero && HasPublishedKey;

    private TimeSpan RemainingLifetime => _expiresAt - clock.GetUtcNow().UtcDateTime;

    private bool HasPublishedKey => Array.IndexOf(issuer.Keys, _key) >= 0;

    public static OperationError Reject(string message) => new(OrdoErrorCode.Unauthenticated, message);

    /// <summary>Returns null unless the token is still valid, and matches exactly one user.</summary>
    public Identity? Identify(IReadOnlyList<AccessUser> users)
    {
        var lookup = _lastLookup;
        if (lookup is null || !ReferenceEquals(users, lookup.Users))
        {
            _lastLookup = lookup = new UserLookup(users, FindMatches(users) is [var only] ? only : null);
        }

        return IsValid ? lookup.Identity : null;
    }

    /// <summary>Explains why <see cref="Identify"/> has returned null.</summary>
    public OperationError DescribeRejection(IReadOnlyList<AccessUser> users)
    {
        if (!IsValid)
        {
            return HasPublishedKey ? ExpiredError : Reject("The issuer has removed the token's key. Get a new token.");
        }

        var description =
            $"The token of the subject {ClientInputText.QuoteAndTruncate(_subject)} for the audience "
            + ClientInputText.QuoteAndTruncate(string.Join(", ", _audiences));
        if (FindMatches(users) is not [])
        {
            return Reject($"{description} matches several users. An admin must unbind it from all but one.");
        }

        var unverified = users
            .SelectMany(user => user.Identities)
            .Select(identity => identity.Binding)
            .FirstOrDefault(HasBoundValue);
        return unverified is null
            ? Reject(
                $"{description} matches no user. An admin can bind one of its claims with 'ordo user bind'. "
                    + "The audience and the value must match exactly, and "
                    + "a nested claim is written like /realm_access/roles."
            )
            : Reject(
                $"{description} matches no user, because its claim {unverified.Claim}_verified is not true. "
                    + "Complete the verification at the issuer, and get a new token."
            );
    }

    public CancellationTokenSource CreateExpirySource()
    {
        var delay = TimeSpan.FromTicks(Math.Max(0, RemainingLifetime.Ticks));
        return delay < MaxTimerDelay ? new CancellationTokenSource(delay, clock) : new CancellationTokenSource();
    }

    private List<Identity> FindMatches(IReadOnlyList<AccessUser> users) =>
        [
            .. users.SelectMany(user =>
                user.Identities.Where(identity => Matches(identity.Binding))
                    .Take(1)
                    .Select(identity => new Identity(user, identity.GetPrincipal(_subject)))
            ),
        ];

    private bool Matches(IdentityBinding binding) => HasBoundValue(binding) && !claims.IsUnverified(binding.Claim);

    private bool HasBoundValue(IdentityBinding binding) =>
        binding.Issuer == _issuer
        && _audiences.Contains(binding.Audience)
        && claims.Contains(binding.Claim, binding.Value);
}
