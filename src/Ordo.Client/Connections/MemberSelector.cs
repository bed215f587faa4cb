namespace Ordo.Client.Connections;

/// <summary>The members that a client knows, which one it tries next, and when. Not safe for several threads.</summary>
/// <remarks>
/// Waits are random below a bound that doubles: clients who lost the same member do not come back together.
/// </remarks>
internal sealed class MemberSelector(Random random, TimeSpan maxBackoff)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(20);

    // In a row: behind a name that stands for several members, one of them may have a certificate of its own.
    private const int TrustFailureThreshold = 3;

    // After a lost connection: all clients of a member that died see it in the same instant.
    private static readonly TimeSpan MaxReconnectJitter = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<Uri, MemberHealth> _healthByAddress = [];
    private TimeSpan _reconnectNotBefore;

    /// <summary>Why no member can be used any more, in one sentence; null while one can.</summary>
    public string? AllMembersExcludedReason =>
        _healthByAddress.Count > 0 && _healthByAddress.Values.All(entry => entry.ExclusionReason is not null)
            ? _healthByAddress.Values.First().ExclusionReason
            : null;

    /// <summary>
    /// Whether the last attempts at all usable members ended in TLS: that does not pass while a caller waits.
    /// </summary>
    public bool AreAllMembersUntrusted =>
        _healthByAddress
            .Values.Where(entry => entry.ExclusionReason is null)
            .All(entry => entry.ConsecutiveTrustFailures >= TrustFailureThreshold);

    public IEnumerable<Uri> Addresses => _healthByAddress.Keys;

    public void AddMember(Uri address) => _healthByAddress.TryAdd(address, new MemberHealth());

    /// <summary>The member to try next and how long to wait before that; null when none may be used.</summary>
    public (Uri Address, TimeSpan Delay)? SelectNext(TimeSpan now)
    {
        Uri? best = null;
        var earliest = TimeSpan.MaxValue;
        var tieCount = 0;
        var earliestAllowed = _reconnectNotBefore > now ? _reconnectNotBefore : now;
        foreach (var (address, entry) in _healthByAddress)
        {
            var availableAt = entry.NextAttemptAt > earliestAllowed ? entry.NextAttemptAt : earliestAllowed;
            if (entry.ExclusionReason is not null || availableAt > earliest)
            {
                continue;
            }

            // Among those that are free now each is as likely: many clients spread over the members.
            tieCount = availableAt < earliest ? 1 : tieCount + 1;
            if (tieCount == 1 || random.Next(tieCount) == 0)
            {
                (best, earliest) = (address, availableAt);
            }
        }

        return best is null ? null : (best, earliest - now);
    }

    /// <summary>
    /// The member gave somebody an outcome. That it takes connections is not enough: it may do nothing else.
    /// </summary>
    public void RecordSuccess(Uri address)
    {
        var entry = _healthByAddress[address];
        entry.ConsecutiveFailures = 0;
        entry.NextAttemptAt = default;
    }

    /// <summary>
    /// The connection to the member was lost or given up: no member is tried before a short random rest.
    /// </summary>
    public void RecordDisconnect(Uri address, TimeSpan now)
    {
        _reconnectNotBefore = now + (MaxReconnectJitter * random.NextDouble());
        RecordFailure(address, _reconnectNotBefore);
    }

    /// <summary>The member could not be reached, or left requests without an answer.</summary>
    public void RecordFailure(Uri address, TimeSpan now, bool isUntrusted = false)
    {
        var entry = _healthByAddress[address];
        entry.NextAttemptAt =
            now + RetryPolicy.ComputeBackoff(InitialBackoff, maxBackoff, entry.ConsecutiveFailures, random);
        entry.ConsecutiveFailures++;
        entry.ConsecutiveTrustFailures = isUntrusted ? entry.ConsecutiveTrustFailures + 1 : 0;
    }

    /// <summary>The member belongs to another cluster: it is never used again.</summary>
    public void ExcludeMember(Uri address, string reason) => _healthByAddress[address].ExclusionReason = reason;

    private sealed class MemberHealth
    {
        public int ConsecutiveFailures { get; set; }
        public TimeSpan NextAttemptAt { get; set; }
        public string? ExclusionReason { get; set; }
        public int ConsecutiveTrustFailures { get; set; }
    }
}
