using System.Net;
using System.Threading.RateLimiting;
using Ordo.Server.Operations;

namespace Ordo.Server.Access;

/// <summary>Slows down a client address that fails authentication too often.</summary>
/// <remarks>
/// Valid credentials are never throttled. Many clients can share the address of a proxy, and one of them must not be
/// able to lock out the others.
/// </remarks>
internal sealed class AuthenticationThrottle : IDisposable
{
    public const int MaxFailureBurstPerAddress = 50;

    /// <summary>How long the member delays each authentication error once an address has exceeded its limit.</summary>
    public static readonly TimeSpan ThrottleDelay = TimeSpan.FromSeconds(1);

    private readonly PartitionedRateLimiter<IPAddress> _limiter = PartitionedRateLimiter.Create<IPAddress, IPAddress>(
        address => RateLimitPartition.GetTokenBucketLimiter(address, _ => new TokenBucketRateLimiterOptions
            {
                TokenLimit = MaxFailureBurstPerAddress,
                TokensPerPeriod = 2,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1),
            })
    );

    public static OperationError TooManyFailuresError { get; } =
        new(
            OrdoErrorCode.TooManyFailures,
            "Too many failed authentication attempts from this address. Send a valid token or certificate."
        );

    /// <summary>Counts a failure. Returns false if the address has exceeded its limit.</summary>
    public bool TryCountFailureWithinLimit(IPAddress? address)
    {
        using var lease = _limiter.AttemptAcquire(address ?? IPAddress.None);
        return lease.IsAcquired;
    }

    public void Dispose() => _limiter.Dispose();
}
