namespace Ordo.Client.Connections;

/// <summary>Chooses which member the client connects to next, and when. It is not thread-safe.</summary>
/// <remarks>
/// It uses exponential backoff with jitter, so that clients that lost the same member do not reconnect together.
/// </remarks>
internal sealed class MemberSelector(Random random, TimeSpan maxBackoff)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(20);

    // The client distrusts an address after this many consecutive TLS or authentication failures. One failure is not
    // enough. A host name can resolve to several members, and perhaps only one has a bad certificate.
    private const int TrustFailureThreshold = 3;

    // All clients of a crashed member lose their connections at the same time. A random delay spreads out their
    // reconnections.
    private static readonly TimeSpan MaxReconnectJitter = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<Uri, MemberHealth> _healthByAddress = [];
    private TimeSpan _reconnectNotBefore;

    /// <summary>Whether all known members belong to another cluster.</summary>
    public bool AreAllMembersExcluded => _healthByAddress.Values.All(entry => entry.IsExcluded);

    /// <summary>
    /// Whether TLS or authentication keeps failing at every member. If so, waiting is unlikely to help. Members of
    /// other clusters do not count.
    /// </summary>
    public bool AreAllMembersUntrusted =>
        _healthByAddress
            .Values.Where(entry => !entry.IsExcluded)
            .All(entry => entry.ConsecutiveTrustFailures >= TrustFailureThreshold);

    public IEnumerable<Uri> Addresses => _healthByAddress.Keys;

    public void AddMember(Uri address) => _healthByAddress.TryAdd(address, new MemberHealth());

    /// <summary>Returns the members that may be tried now, starting with those that have failed least.</summary>
    public IEnumerable<Uri> GetAvailable(TimeSpan now) =>
        _healthByAddress
            .Where(entry => !entry.Value.IsExcluded && entry.Value.NextAttemptAt <= now)
            .OrderBy(entry => entry.Value.ConsecutiveFailures)
            .Select(entry => entry.Key);

    /// <summary>
    /// Returns the next member to try and the delay before trying it. Returns null if all known members belong to
    /// another cluster.
    /// </summary>
    public (Uri Address, TimeSpan Delay)? SelectNext(TimeSpan now)
    {
        Uri? best = null;
        var bestRank = (AvailableAt: TimeSpan.MaxValue, Failures: int.MaxValue);
        var tieCount = 0;
        var earliestAllowed = _reconnectNotBefore > now ? _reconnectNotBefore : now;
        foreach (var (address, entry) in _healthByAddress)
        {
            var availableAt = entry.NextAttemptAt > earliestAllowed ? entry.NextAttemptAt : earliestAllowed;

            // Among the available members, prefer those that have failed least. The first backoff is very short, and
            // returning to a frozen member costs a whole connect timeout, during which leases can expire.
            var rank = (availableAt, entry.ConsecutiveFailures);
            if (entry.IsExcluded || rank.CompareTo(bestRank) > 0)
            {
                continue;
            }

            // Break ties uniformly at random (reservoir sampling), so that clients spread over the members.
            tieCount = rank == bestRank ? tieCount + 1 : 1;
            if (tieCount == 1 || random.Next(tieCount) == 0)
            {
                (best, bestRank) = (address, rank);
            }
        }

        return best is null ? null : (best, bestRank.AvailableAt - now);
    }

    /// <summary>
    /// Resets the backoff after a member has processed a request. A successful connection is not enough, because a
    /// member without a quorum also accepts connections.
    /// </summary>
    public void RecordSuccess(Uri address)
    {
        var entry = _healthByAddress[address];
        entry.ConsecutiveFailures = 0;
        entry.NextAttemptAt = default;
    }

    /// <summary>
    /// Records that a connection was lost or closed. The client then waits a short random time before it connects to
    /// any member.
    /// </summary>
    public void RecordDisconnect(Uri address, TimeSpan now)
    {
        _reconnectNotBefore = now + (MaxReconnectJitter * random.NextDouble());
        RecordFailure(address, _reconnectNotBefore);
    }

    /// <summary>Increases the backoff of a member that was unreachable or did not respond.</summary>
    public void RecordFailure(Uri address, TimeSpan now, bool isUntrusted = false)
    {
        var entry = _healthByAddress[address];
        entry.NextAttemptAt =
            now + RetryPolicy.ComputeBackoff(InitialBackoff, maxBackoff, entry.ConsecutiveFailures, random);
        entry.ConsecutiveFailures++;
        entry.ConsecutiveTrustFailures = isUntrusted ? entry.ConsecutiveTrustFailures + 1 : 0;
    }

    /// <summary>Permanently excludes a member that belongs to another cluster.</summary>
    public void ExcludeMember(Uri address) => _healthByAddress[address].IsExcluded = true;

    private sealed class MemberHealth
    {
        public int ConsecutiveFailures { get; set; }
        public TimeSpan NextAttemptAt { get; set; }
        public bool IsExcluded { get; set; }
        public int ConsecutiveTrustFailures { get; set; }
    }
}
