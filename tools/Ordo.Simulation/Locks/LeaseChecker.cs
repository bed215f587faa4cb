using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Derives from the commands which leases must exist, and checks the results and the state against that. An ended lease
/// cannot be used, a lease is resumed only with its password, and an expiry does nothing after a later renewal.
/// The writes of a connection take effect in order, without a gap, and only until the lease moves to another one.
/// </summary>
internal sealed class LeaseChecker(FullTtlChecker fullTtlChecker, SimulationCounters counters)
{
    private readonly SortedDictionary<ulong, Lease> _leases = [];

    public int Count => _leases.Count;

    /// <summary>Returns whether a lease is valid, or was revoked and still blocks its locks.</summary>
    public bool Exists(ulong id) => _leases.ContainsKey(id);

    public bool IsValid(ulong id) => _leases.GetValueOrDefault(id) is { IsRevoked: false };

    /// <summary>Records the leases of a backup as revoked at the start of the run.</summary>
    public void OnRestore(IEnumerable<LeaseState> leasesInBackup, ulong restoredPosition)
    {
        foreach (var lease in leasesInBackup)
        {
            var position = lease.IsRevoked ? lease.RenewalPosition : restoredPosition;
            _leases[lease.Id] = new Lease(
                lease.TtlMs,
                lease.PasswordHash,
                new Renewal(position, default),
                IsRevoked: true
            );
        }
    }

    public void OnCommandApplied(CommandExecution execution, Instant now)
    {
        var renewal = new Renewal(execution.Position, now);
        switch (execution.Envelope.Command)
        {
            case CreateLeaseCommand grant:
                var id = execution.Result.GetPayload<GrantedLease>().LeaseId;
                _leases.Add(id, new Lease(grant.TtlMs, grant.PasswordHash, renewal, ConnectionId: execution.Position));
                break;
            case GrantLeaseWithIdCommand grant:
                _leases.Add(
                    grant.LeaseId,
                    new Lease(grant.TtlMs, grant.PasswordHash, renewal, ConnectionId: execution.Position)
                );
                break;
            case RenewLeasesCommand renew:
                OnRenew(renew, execution.Result.GetPayload<RenewedLeases>(), renewal);
                break;
            case ResumeLeaseCommand resume:
                OnResume(resume, execution, renewal);
                break;
            case DeleteLeaseCommand close:
                if (CheckWrite(execution, close.LeaseId, close.ConnectionWrite))
                {
                    _leases.Remove(close.LeaseId);
                }

                break;
            case UpdateTreeCommand update:
                CheckWrite(execution, update.LeaseId, update.ConnectionWrite);
                break;
            case RevokeLeaseCommand revoke:
                CheckAcceptance(execution, IsValid(revoke.LeaseId));
                if (IsValid(revoke.LeaseId))
                {
                    _leases[revoke.LeaseId] = _leases[revoke.LeaseId] with { IsRevoked = true, LastRenewal = renewal };
                    counters.LeasesRevoked++;
                }

                break;
            case AcquireLockCommand acquire:
                CheckAcceptance(execution, IsValid(acquire.LeaseId));
                break;
            case ReleaseLockCommand release:
                CheckAcceptance(execution, IsValid(release.LeaseId));
                break;
            case ExpireLeaseCommand expire when Exists(expire.LeaseId):
                OnExpire(expire, execution.Envelope.Origin);
                break;
        }
    }

    /// <summary>Checks the leases of the state machine, which must be in ascending order.</summary>
    public void CheckState(IEnumerable<LeaseState> leases)
    {
        var actual = leases.Select(lease => (lease.Id, lease.TtlMs, lease.IsRevoked)).ToList();
        var expected = _leases.Select(pair => (pair.Key, pair.Value.TtlMs, pair.Value.IsRevoked)).ToList();
        if (!actual.SequenceEqual(expected))
        {
            throw CreateViolation(
                $"the state lacks the leases (ID, TTL, revoked) [{string.Join(", ", expected.Except(actual))}], "
                    + $"and has the unexpected leases [{string.Join(", ", actual.Except(expected))}]"
            );
        }
    }

    /// <summary>Checks a member's report to a reconnecting client that its session has expired.</summary>
    public void OnReportedAsEnded(ulong id)
    {
        if (IsValid(id))
        {
            throw CreateViolation($"lease {id} is valid, but was reported as ended");
        }
    }

    /// <summary>Checks that a write was accepted or rejected correctly. Returns whether it was accepted.</summary>
    private bool CheckWrite(CommandExecution execution, ulong id, ConnectionWrite? write)
    {
        if (!IsValid(id) || write is not var (connectionId, number))
        {
            return CheckAcceptance(execution, IsValid(id));
        }

        var lease = _leases[id];
        var hasMoved = connectionId != lease.ConnectionId;
        var hasGap = !hasMoved && number != lease.WriteCount + 1;
        counters.WritesRejectedAfterReattach += hasMoved ? 1 : 0;
        counters.WritesRejectedAfterGap += hasGap ? 1 : 0;
        var isAccepted = CheckAcceptance(execution, mayUseLease: true, isStale: hasMoved || hasGap);
        if (isAccepted)
        {
            _leases[id] = lease with { WriteCount = number };
        }

        return isAccepted;
    }

    private void OnRenew(RenewLeasesCommand command, RenewedLeases result, Renewal renewal)
    {
        foreach (var (id, ttlMs) in command.LeaseIds.Zip(result.TtlsMs))
        {
            var expectedTtlMs = IsValid(id) ? _leases[id].TtlMs : 0;
            if (ttlMs != expectedTtlMs)
            {
                throw CreateViolation($"lease {id} was renewed for {ttlMs} ms instead of {expectedTtlMs} ms");
            }

            if (IsValid(id))
            {
                _leases[id] = _leases[id] with { LastRenewal = renewal };
            }
        }
    }

    private void OnResume(ResumeLeaseCommand command, CommandExecution execution, Renewal renewal)
    {
        var id = command.LeaseId;
        var isAllowed = IsValid(id) && _leases[id].PasswordHash.Span.SequenceEqual(command.PasswordHash.Span);
        var isStale =
            isAllowed && command.PreviousConnectionId != 0 && command.PreviousConnectionId != _leases[id].ConnectionId;
        if (CheckAcceptance(execution, isAllowed, isStale))
        {
            _leases[id] = _leases[id] with
            {
                TtlMs = command.TtlMs,
                LastRenewal = renewal,
                ConnectionId = execution.Position,
                WriteCount = 0,
            };
            counters.SessionsReattached += command.PreviousConnectionId != 0 ? 1 : 0;
        }
        else if (isStale)
        {
            counters.StaleResumesRejected++;
        }
        else if (IsValid(id))
        {
            counters.WrongLeasePasswords++;
        }
    }

    private void OnExpire(ExpireLeaseCommand command, Origin proposer)
    {
        var lease = _leases[command.LeaseId];
        if (lease.LastRenewal.Position != command.RenewalPosition)
        {
            counters.ExpiriesOvertakenByRenewal++;
            return;
        }

        fullTtlChecker.OnExpired(
            command.LeaseId,
            TimeSpan.FromMilliseconds(lease.TtlMs),
            lease.LastRenewal.AppliedAt,
            proposer
        );
        _leases.Remove(command.LeaseId);
        counters.LeasesExpired++;
    }

    /// <summary>Checks the status of a command that needs a lease. Returns whether the command was accepted.</summary>
    private static bool CheckAcceptance(CommandExecution execution, bool mayUseLease, bool isStale = false)
    {
        var wasFound = execution.Result.Status != CommandStatus.LeaseNotFound;
        var wasStale = execution.Result.Status == CommandStatus.StaleConnection;
        if (wasFound != mayUseLease || wasStale != isStale)
        {
            throw CreateViolation($"{execution.Envelope.Command} wrongly returned {execution.Result.Status}");
        }

        return mayUseLease && !isStale;
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(LeaseChecker), description);

    private readonly record struct Renewal(ulong Position, Instant AppliedAt);

    private sealed record Lease(
        long TtlMs,
        ReadOnlyMemory<byte> PasswordHash,
        Renewal LastRenewal,
        bool IsRevoked = false,
        ulong ConnectionId = 0,
        ulong WriteCount = 0
    );
}
