using Ordo.Client;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Keeps a lease alive, waits for a lock, makes fenced writes and releases the lock. The production
/// <see cref="LeaseDeadline"/> decides how long the client relies on the lock.
/// </summary>
internal sealed class LockAcquisition(
    SimulationWorld world,
    SeededRandom random,
    LockClientProcess process,
    CreateLeaseCommand grant,
    TimeSpan grantSentAt,
    AcquireLockCommand acquire,
    Action onEnded
)
{
    private readonly LeaseDeadline _deadline = new(TimeSpan.FromMilliseconds(grant.TtlMs), grantSentAt);
    private readonly MutualExclusionChecker _checker = world.Checkers.LockCheckers!.MutualExclusionChecker;

    /// <summary>The lock and its token while the client uses the lock, and otherwise null.</summary>
    private CommandFence? _fence;

    /// <summary>The position of the last acknowledged request for the lock, or 0.</summary>
    private ulong _requestPosition;
    private int _writeCount;

    private ulong LeaseId => acquire.LeaseId;

    private TimeSpan Ttl => TimeSpan.FromMilliseconds(grant.TtlMs);

    private bool HasDeadlinePassed => process.Now >= _deadline.ExpiresAt;

    private bool IsRunEnding => world.EventQueue.Now >= world.ClientsStopAt;

    public void Start()
    {
        process.Schedule(Ttl / 4, SendKeepAlive);
        ScheduleFault(probability: 0.15);
        Acquire();
    }

    /// <remarks>
    /// Keep-alives continue after the deadline, so that they race with the expiry. A resumption never asks for less
    /// than the original TTL, on which the deadline is based.
    /// </remarks>
    private void SendKeepAlive()
    {
        var sentAt = process.Now;
        Command command = random.NextBool(0.95)
            ? new RenewLeasesCommand([LeaseId])
            : new ResumeLeaseCommand(LeaseId, grant.PasswordHash, grant.TtlMs + random.Next(500));
        process.Send(PickHost(), command, OnResult, onFailed: () => RunSoon(SendKeepAlive));

        void OnResult(CommandResult result)
        {
            if (result is { Status: CommandStatus.Ok, Payload: not RenewedLeases { TtlsMs: [0] } })
            {
                _deadline.OnKeepAliveAcknowledged(sentAt, process.Now);
                ReportDeadline();
                process.Schedule(Ttl / 4, SendKeepAlive);
            }
        }
    }

    private void Acquire() => SendUntilAnswered(acquire, result =>
        {
            if (result.Payload is not ClaimedLock claimed)
            {
                CloseLease();
                return;
            }

            if (_requestPosition != 0)
            {
                // The member that served the previous request withdraws it late, which must have no effect.
                SendUntilAnswered(CreateWithdrawal(), _ => { });
            }

            _requestPosition = claimed.RequestPosition;
            UseLockOrWait(claimed.Token);
        });

    private void UseLockOrWait(ulong token)
    {
        if (token != 0)
        {
            _fence = new CommandFence(acquire.LockName, token);
            ReportDeadline();
            ScheduleFault(probability: 0.4);
            UseLock();
        }
        else if (HasDeadlinePassed)
        {
            CloseLease();
        }
        else if (!IsRunEnding && random.NextBool(0.005))
        {
            SendUntilAnswered(CreateWithdrawal(), _ => CloseLease());
        }
        else
        {
            RunSoon(random.NextBool(0.05) ? Acquire : PollForGrant);
        }
    }

    private void PollForGrant() =>
        process.Read(
            PickHost(),
            state => state.Locks.FindClaim(acquire.LockName, LeaseId)?.Token ?? 0,
            UseLockOrWait,
            onFailed: () => UseLockOrWait(token: 0)
        );

    private void UseLock()
    {
        if (IsRunEnding)
        {
            End(); // The last holders abandon their locks, so that the remaining waiters depend on expiry.
        }
        else if (HasDeadlinePassed || random.NextBool(0.2))
        {
            Release();
        }
        else
        {
            // The process can be paused between the check of the deadline and the write. Only the fence helps then.
            var write = LockWorkload.GenerateFencedWrite(random, _fence!, key: $"{LeaseId}-{++_writeCount}");
            RunSoon(() => SendUntilAnswered(write, _ => UseLock()));
        }
    }

    private void Release()
    {
        _fence = null;
        _checker.OnClientReleases(LeaseId);
        if (random.NextBool(0.7))
        {
            SendUntilAnswered(new ReleaseLockCommand(acquire.LockName, LeaseId), _ => CloseLease());
        }
        else
        {
            CloseLease();
        }
    }

    private void CloseLease() => SendUntilAnswered(new DeleteLeaseCommand(LeaseId), _ => End());

    private void End()
    {
        process.End();
        onEnded();
    }

    private void ReportDeadline()
    {
        if (_fence is not null)
        {
            _checker.OnClientReliesOnLock(LeaseId, process.ToWorldTime(_deadline.ExpiresAt), world.EventQueue.Now);
        }
    }

    private void ScheduleFault(double probability)
    {
        if (!world.FaultScheduler.HasFaultPhaseEnded && random.NextBool(probability))
        {
            process.Schedule(random.NextInRange(TimeSpan.Zero, Ttl / 4), InjectFault);
        }
    }

    private void InjectFault()
    {
        // Half of the faults end at about the moment when the lease expires.
        var untilExpiry = _deadline.ExpiresAt + (Ttl / 10) - process.Now;
        var duration = random.NextBool(0.5) ? untilExpiry : random.NextInRange(TimeSpan.Zero, 2 * Ttl);
        var holderCount = _fence is null ? 0 : 1;
        switch (random.Next(4))
        {
            case 0:
                world.Trace.WriteLine($"the client of lease {LeaseId} is killed");
                world.Counters.LockHoldersKilled += holderCount;
                End();
                break;
            case 1:
                world.Trace.WriteLine($"the client of lease {LeaseId} is partitioned for {duration}");
                world.Counters.LockHoldersPartitioned += holderCount;
                process.PartitionFor(duration);
                break;
            default:
                world.Trace.WriteLine($"the client of lease {LeaseId} is paused for {duration}");
                world.Counters.LockHoldersPaused += holderCount;
                process.PauseFor(duration);
                break;
        }
    }

    private WithdrawLockClaimCommand CreateWithdrawal() => new(acquire.LockName, LeaseId, _requestPosition);

    private void SendUntilAnswered(Command command, Action<CommandResult> onResult) =>
        process.Send(PickHost(), command, onResult, onFailed: () =>
            RunSoon(() => SendUntilAnswered(command, onResult))
        );

    private void RunSoon(Action action) =>
        process.Schedule(random.NextInRange(TimeSpan.Zero, world.Profile.MaxThinkTime), action);

    private SimulatedHost PickHost() => world.Hosts[random.Next(world.Hosts.Count)];
}
