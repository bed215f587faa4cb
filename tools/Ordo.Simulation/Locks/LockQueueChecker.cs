using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks the grants of one lock. The checker lists the requests in log order, and exactly the first
/// <paramref name="limit"/> of them must hold the lock. A grant must go to a valid lease, have its log position as its
/// token, and wake no other waiter.
/// </summary>
internal sealed class LockQueueChecker(string name, int limit, LeaseChecker leases, SimulationCounters counters)
{
    private readonly List<Request> _requests = [];

    /// <summary>The token of the latest grant, in this cluster or in the one whose backup was restored.</summary>
    public ulong LastToken { get; private set; }

    public bool IsHeld(ulong token) =>
        _requests.Take(limit).Any(request => request.Token == token && leases.IsValid(request.LeaseId));

    public void OnRestore(IEnumerable<LockClaim> holdersInBackup, ulong lastToken)
    {
        LastToken = lastToken;
        _requests.AddRange(
            holdersInBackup.Select(holder => new Request(holder.LeaseId, holder.Value) { Token = holder.Token })
        );
    }

    /// <summary>Checks a command that the lease checker has already seen.</summary>
    /// <param name="execution">The command, which need not concern this lock.</param>
    /// <param name="holders">The lock's holders after the command, including those with revoked leases.</param>
    /// <param name="wokenLeaseIds">The lock's waiters that the command has woken.</param>
    public void OnCommandApplied(
        CommandExecution execution,
        IReadOnlyList<LockClaim> holders,
        IEnumerable<ulong> wokenLeaseIds
    )
    {
        var formerWaiters = _requests.Skip(limit).ToList();
        UpdateRequests(execution);
        RemoveRequestsOfEndedLeases();
        if (holders.Count > limit)
        {
            throw CreateViolation($"has {holders.Count} holders, but its limit is {limit}");
        }

        foreach (var holder in holders)
        {
            CheckHolder(holder, execution.Position);
        }

        if (holders.Count < Math.Min(limit, _requests.Count))
        {
            throw CreateViolation($"has only {holders.Count} holders for {_requests.Count} requests");
        }

        CheckWakeUps(formerWaiters, [.. wokenLeaseIds.Order()], execution.Position);
        counters.LockHandovers += formerWaiters.Count(waiter => waiter.Token != 0);
    }

    private void UpdateRequests(CommandExecution execution)
    {
        if (execution.Envelope.Command.TargetName != name)
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case AcquireLockCommand acquire when leases.IsValid(acquire.LeaseId):
                OnAcquire(acquire, execution.Position);
                break;
            case ReleaseLockCommand release when leases.IsValid(release.LeaseId):
                _requests.RemoveAll(request => request.LeaseId == release.LeaseId);
                break;
            case WithdrawLockClaimCommand withdraw:
                _requests.RemoveAll(request => request.LastPosition == withdraw.RequestPosition);
                break;
        }
    }

    private void OnAcquire(AcquireLockCommand command, ulong position)
    {
        if (_requests.Find(request => request.LeaseId == command.LeaseId) is { } repeated)
        {
            repeated.LastPosition = position;
        }
        else if (command.Enqueue || _requests.Count < limit)
        {
            _requests.Add(new Request(command.LeaseId, command.Value) { LastPosition = position });
        }
    }

    /// <summary>A waiter leaves as soon as its lease ends. A revoked holder stays until its TTL has passed.</summary>
    private void RemoveRequestsOfEndedLeases()
    {
        counters.LeasesEndedWhileWaiting += _requests.RemoveAll(request =>
            request.Token == 0 && !leases.IsValid(request.LeaseId)
        );
        _requests.RemoveAll(request => !leases.Exists(request.LeaseId));
    }

    private void CheckHolder(LockClaim holder, ulong position)
    {
        if (_requests.Take(limit).FirstOrDefault(request => request.LeaseId == holder.LeaseId) is not { } request)
        {
            var reason = leases.IsValid(holder.LeaseId) ? "is not next in the queue" : "has ended";
            throw CreateViolation($"was granted to lease {holder.LeaseId}, which {reason}");
        }

        if (request.Token == 0)
        {
            if (holder.Token <= LastToken)
            {
                throw CreateViolation($"was granted with token {holder.Token} after token {LastToken}");
            }

            LastToken = request.Token = position;
            counters.LocksGranted++;
            counters.SharedSemaphoreGrants += request == _requests[0] ? 0 : 1;
        }

        if ((holder.Token, holder.Value) != (request.Token, request.Value))
        {
            throw CreateViolation(
                $"is held with token {holder.Token} and value '{holder.Value}', but was granted at position "
                    + $"{request.Token} with value '{request.Value}'"
            );
        }
    }

    /// <summary>A waiter must be woken exactly if it has stopped waiting or repeated its request.</summary>
    private void CheckWakeUps(List<Request> formerWaiters, List<ulong> woken, ulong position)
    {
        var expected = formerWaiters
            .Where(waiter => !_requests.Skip(limit).Contains(waiter) || waiter.LastPosition == position)
            .Select(waiter => waiter.LeaseId)
            .Order()
            .ToList();
        if (!woken.SequenceEqual(expected))
        {
            throw CreateViolation($"woke [{string.Join(", ", woken)}] instead of [{string.Join(", ", expected)}]");
        }
    }

    private InvariantViolationException CreateViolation(string description) =>
        new(nameof(LockQueueChecker), $"the lock '{name}' {description}");

    private sealed class Request(ulong leaseId, string value)
    {
        public ulong LeaseId => leaseId;

        public string Value => value;

        /// <summary>The position at which the request was made or last repeated.</summary>
        public ulong LastPosition { get; set; }

        /// <summary>The position of the grant, or 0 while the request waits.</summary>
        public ulong Token { get; set; }
    }
}
