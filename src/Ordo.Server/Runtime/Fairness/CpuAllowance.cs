using Ordo.Primitives;

namespace Ordo.Server.Runtime;

/// <summary>Distinguishes light flows from busy ones. A flow earns a tenth of one thread's time.</summary>
/// <remarks>This is a token bucket, stored as the time at which its balance is zero.</remarks>
internal sealed class CpuAllowance
{
    /// <summary>Earning time takes this many times as long as spending it.</summary>
    private const int EarningFactor = 10;

    /// <summary>A flow can save up what it earns in this time.</summary>
    private static readonly TimeSpan MaxSavingTime = TimeSpan.FromSeconds(2);

    /// <summary>Debt beyond this wait is forgiven, so that using an idle member is not punished later.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(200);

    private Instant _balancedAt = Instant.DistantPast;

    public bool IsExceeded(Instant now) => _balancedAt > now;

    public void Spend(TimeSpan time, Instant now)
    {
        var start = Instant.Max(_balancedAt, now + -MaxSavingTime);
        _balancedAt = Instant.Min(start + (time * EarningFactor), now + MaxWait);
    }
}
