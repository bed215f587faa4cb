using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>The process of a lock client. It has a skewed clock, and can be paused, partitioned and ended.</summary>
internal sealed class LockClientProcess
{
    /// <summary>The request timeout, which is short enough to try another member before a lease expires.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(250);

    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly MemberClock _clock = new(start: default);
    private Instant _pausedUntil;
    private Instant _partitionedUntil;
    private bool _hasEnded;

    public LockClientProcess(SimulationWorld world, SeededRandom random)
    {
        (_world, _random) = (world, random);
        _clock.SetDrift(WorldNow, LockWorkload.PickDrift(random));
    }

    /// <summary>The reading of the client's monotonic clock.</summary>
    public TimeSpan Now => _clock.ToLocalMonotonicTime(WorldNow) - default(Instant);

    private Instant WorldNow => _world.EventQueue.Now;

    public Instant ToWorldTime(TimeSpan localTime) => _clock.ToWorldTime(default(Instant) + localTime);

    public void PauseFor(TimeSpan duration) => _pausedUntil = WorldNow + duration;

    public void PartitionFor(TimeSpan duration) => _partitionedUntil = WorldNow + duration;

    /// <summary>Ends the process. Requests that it has already sent still arrive.</summary>
    public void End() => _hasEnded = true;

    /// <summary>Runs an action after a delay. It is deferred during a pause, and dropped if the process ends.</summary>
    public void Schedule(TimeSpan delay, Action action) => _world.EventQueue.ScheduleAfter(delay, () =>
        {
            if (WorldNow < _pausedUntil)
            {
                Schedule(_pausedUntil - WorldNow, action);
            }
            else if (!_hasEnded)
            {
                action();
            }
        });

    /// <summary>Sends a command once. If that fails, the command may or may not take effect.</summary>
    public void Send(SimulatedHost target, Command command, Action<CommandResult> onResult, Action onFailed)
    {
        // Within a batch, the position of a command differs from that of its log entry. A grant's token must follow it.
        var isBatched = _world.Profile.HasBatches && command.FitsInBatch && _random.NextBool(0.5);
        var sent = isBatched ? new BatchCommand([new(LockWorkload.UnrelatedCommand), new(command)]) : command;
        var index = sent.RequestCount - 1;
        var attempt = new CommandAttempt(_world, target, sent, sessionRequestId: null, (_, outcome, result) =>
            Receive(outcome == AttemptOutcome.Completed ? () => onResult(result.ForRequest(index)) : onFailed, onFailed)
        );
        Transmit(() => attempt.Start(Timeout), onFailed);
    }

    /// <summary>Reads a member's local state, which may be stale.</summary>
    public void Read<T>(SimulatedHost target, Func<IStateView, T> read, Action<T> onResult, Action onFailed)
    {
        Action Run(IStateView state)
        {
            var result = read(state);
            return () => Receive(() => onResult(result), onFailed);
        }

        var attempt = new StateReadAttempt(_world, target, Run, () => Receive(onFailed, onFailed));
        Transmit(() => attempt.Start(Timeout), onFailed);
    }

    private void Receive(Action onReply, Action onLost) => Transmit(() => Schedule(TimeSpan.Zero, onReply), onLost);

    /// <summary>Carries a request or a reply. Some messages take longer than the client's margin for drift.</summary>
    private void Transmit(Action onArrival, Action onLost)
    {
        var isSlow = !_world.FaultScheduler.HasFaultPhaseEnded && _random.NextBool(0.1);
        var delay = isSlow ? _random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(600)) : TimeSpan.Zero;
        _world.EventQueue.ScheduleAfter(delay, () =>
        {
            if (WorldNow < _partitionedUntil)
            {
                Schedule(Timeout, onLost);
            }
            else
            {
                onArrival();
            }
        });
    }
}
