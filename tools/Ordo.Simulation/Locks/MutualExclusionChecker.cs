using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a lock stays reserved for a client until that client's own deadline or release. It therefore cannot be
/// granted to another client before then. All times are real (simulated) times, and not readings of a skewed clock.
/// </summary>
internal sealed class MutualExclusionChecker
{
    private readonly SortedDictionary<ulong, Instant> _deadlinesByLease = [];
    private HashSet<ulong> _holderLeaseIds = [];

    /// <summary>Records until when a client believes that it holds the lock for which it uses this lease.</summary>
    public void OnClientReliesOnLock(ulong leaseId, Instant deadline, Instant now)
    {
        _deadlinesByLease[leaseId] = deadline;
        CheckIsReserved(leaseId, now);
    }

    /// <summary>Records that a client has stopped using its lock, and is about to send the release.</summary>
    public void OnClientReleases(ulong leaseId) => _deadlinesByLease.Remove(leaseId);

    /// <summary>Records the leases that hold or block a lock after a command.</summary>
    public void OnHoldersObserved(IEnumerable<ulong> leaseIds, Instant now)
    {
        _holderLeaseIds = [.. leaseIds];
        foreach (var leaseId in _deadlinesByLease.Keys)
        {
            CheckIsReserved(leaseId, now);
        }
    }

    private void CheckIsReserved(ulong leaseId, Instant now)
    {
        var remaining = _deadlinesByLease[leaseId] - now;
        if (remaining > TimeSpan.Zero && !_holderLeaseIds.Contains(leaseId))
        {
            throw new InvariantViolationException(
                nameof(MutualExclusionChecker),
                $"the lock of lease {leaseId} is available to others {remaining.TotalMilliseconds:F0} ms before its "
                    + "holder's deadline"
            );
        }
    }
}
