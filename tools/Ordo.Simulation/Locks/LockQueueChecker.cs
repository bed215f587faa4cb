using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks the grants of one lock. The checker lists the requests in log order, and exactly the first
/// <paramref name="limit"/> of them must hold the lock. A grant must go to a valid lease, have its log position as its
/// token, and wake no other waiter. A holder that ends early keeps its place until its minimum time has passed.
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
            holdersInBackup.Select(holder => new Request(holder.LeaseId, holder.Value, holder.HoldAtLeastMs)
            {
                Token = holder.Token,
                HoldUntilMs = holder.HoldUntilMs,
            })
        );
    }

    /// <summary>Checks a command that the lease checker has already seen.</summary>
    /// <param name="execution">The command, which need not concern this lock.</param>
    /// <param name="holders">The lock's holders after the command, including revoked ones and reservations.</param>
    /// <param name="wokenLeaseIds">The lock's waiters that the command has woken.</param>
    /// <param name="nowMs">The cluster time of the command.</param>
    public void OnCommandApplied(
        CommandExecution execution,
        IReadOnlyList<LockClaim> holders,
        IEnumerable<ulong> wokenLeaseIds,
        long nowMs = 0
    )
    {
        var formerWaiters = _requests.Skip(limit).ToList();
        RemoveEndedReservations(execution.Envelope.Command, holders, nowMs);
        UpdateRequests(execution, nowMs);
        RemoveRequestsOfEndedLeases(nowMs);
        if (holders.Count > limit)
        {
            throw CreateViolation($"has {holders.Count} holders, but its limit is {limit}");
        }

        foreach (var holder in holders)
        {
            CheckHolder(holder, execution.Position, nowMs);
        }

        if (holders.Count < Math.Min(limit, _requests.Count))
        {
            throw CreateViolation($"has only {holders.Count} holders for {_requests.Count} requests");
        }

        CheckWakeUps(formerWaiters, [.. wokenLeaseIds.Order()], execution.Position);
        counters.LockHandovers += formerWaiters.Count(waiter => waiter.Token != 0);
    }

    /// <summary>
    /// No reservation may end early. A sweep or a request must end at least one of those that are due.
    /// </summary>
    private void RemoveEndedReservations(Command command, IReadOnlyList<LockClaim> holders, long nowMs)
    {
        var reservations = _requests.FindAll(request => request.IsReservation);
        if (command is DeleteLockReservationsCommand && command.TargetName == name)
        {
            reservations.ForEach(request => request.HoldUntilMs = 0);
        }

        var ended = reservations.FindAll(request => holders.All(holder => holder.Token != request.Token));
        if (ended.Find(request => request.HoldUntilMs > nowMs) is { } early)
        {
            throw CreateViolation($"lost a reservation {early.HoldUntilMs - nowMs} ms early");
        }

        var isRequest =
            command is AcquireLockCommand acquire && acquire.LockName == name && leases.IsValid(acquire.LeaseId);
        var isAnyDue = reservations.Exists(request => request.HoldUntilMs <= nowMs);
        if ((isRequest || command is SweepLocksCommand) && isAnyDue && ended.Count == 0)
        {
            throw CreateViolation("kept a reservation whose time has passed");
        }

        counters.LockReservationsEnded += _requests.RemoveAll(ended.Contains);
    }

    private void EndRequests(Predicate<Request> hasEnded, long nowMs)
    {
        _requests.RemoveAll(request => hasEnded(request) && request.HoldUntilMs <= nowMs);
        _requests.FindAll(hasEnded).ForEach(request => request.LeaseId = 0);
    }

    private void UpdateRequests(CommandExecution execution, long nowMs)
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
                EndRequests(request => request.LeaseId == release.LeaseId, nowMs);
                break;
            case WithdrawLockClaimCommand withdraw:
                _requests.RemoveAll(request =>
                    !request.IsReservation && request.LastPosition == withdraw.RequestPosition
                );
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
            _requests.Add(
                new Request(command.LeaseId, command.Value, command.HoldAtLeastMs) { LastPosition = position }
            );
        }
    }

    /// <summary>A waiter leaves as soon as its lease ends. A revoked holder stays until its TTL has passed.</summary>
    private void RemoveRequestsOfEndedLeases(long nowMs)
    {
        counters.LeasesEndedWhileWaiting += _requests.RemoveAll(request =>
            request.Token == 0 && !leases.IsValid(request.LeaseId)
        );
        EndRequests(request => !request.IsReservation && !leases.Exists(request.LeaseId), nowMs);
    }

    private void CheckHolder(LockClaim holder, ulong position, long nowMs)
    {
        if (_requests.Take(limit).FirstOrDefault(request => request.Matches(holder)) is not { } request)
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
            request.HoldUntilMs = nowMs + request.HoldAtLeastMs;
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

    private sealed class Request(ulong leaseId, string value, long holdAtLeastMs)
    {
        public ulong LeaseId { get; set; } = leaseId;

        public bool IsReservation => LeaseId == 0;

        public long HoldAtLeastMs => holdAtLeastMs;

        public long HoldUntilMs { get; set; }

        public string Value => value;

        /// <summary>The position at which the request was made or last repeated.</summary>
        public ulong LastPosition { get; set; }

        /// <summary>The position of the grant, or 0 while the request waits.</summary>
        public ulong Token { get; set; }

        public bool Matches(LockClaim claim) => claim.LeaseId == LeaseId && (!IsReservation || claim.Token == Token);
    }
}
