using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// One try of one request at one member, from the moment the client sends it until it knows how it ended. It ends once,
/// whatever the member says later.
/// </summary>
internal abstract class RequestAttempt(SimulationWorld world, SimulatedHost target)
{
    /// <summary>What a face gives a request by default, and how much longer its client waits for the face.</summary>
    private static readonly TimeSpan TimeoutGracePeriod = TimeSpan.FromSeconds(1);

    private bool _isCompleted;
    private MemberProcess? _targetProcess;

    /// <summary>The number of this attempt within the run.</summary>
    public long AttemptId { get; } = world.NextAttemptId();

    /// <summary>The member that is asked.</summary>
    public SimulatedHost TargetHost { get; } = target;

    /// <summary>What was answered to anybody when this attempt began.</summary>
    public ulong AcknowledgedPositionAtStart { get; } =
        world.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition;

    /// <summary>The life of the member that took the request; 0 when none did.</summary>
    public ulong TargetIncarnation { get; private set; }

    /// <summary>The feature level that the member's program must know to take it.</summary>
    protected virtual int RequiredFeatureLevel => FeatureLevel.Initial;

    protected SimulationWorld World { get; } = world;

    /// <summary>Sends it.</summary>
    public void Start(TimeSpan timeout)
    {
        World.EventQueue.ScheduleAfter(World.PickClientNetworkDelay(), () => SubmitToMember(timeout));
        World.EventQueue.ScheduleAfter(timeout + TimeoutGracePeriod, () => CompleteOnce(OnTimedOut));
    }

    /// <summary>The member's process ended before it answered.</summary>
    public void OnConnectionLost() => CompleteAfterNetworkDelay(OnTimedOut);

    /// <summary>What the member is given.</summary>
    protected abstract MemberInput CreateMemberInput(Instant deadline);

    /// <summary>No member runs there: the connection is refused.</summary>
    protected abstract void OnConnectionRefused();

    /// <summary>No answer came.</summary>
    protected abstract void OnTimedOut();

    /// <summary>Ends the attempt when the answer has come back to the client, unless it has ended by then.</summary>
    protected void CompleteAfterNetworkDelay(Action onCompleted) =>
        World.EventQueue.ScheduleAfter(World.PickClientNetworkDelay(), () => CompleteOnce(onCompleted));

    private void SubmitToMember(TimeSpan timeout)
    {
        if (
            TargetHost.SupportedFeatureLevel >= RequiredFeatureLevel
            && TargetHost.ProcessWithStartedMember is { Member: { } member } process
        )
        {
            _targetProcess = process;
            TargetIncarnation = member.Incarnation;
            process.SubmitRequest(this, CreateMemberInput(process.LocalMonotonicNow + timeout));
        }
        else
        {
            CompleteAfterNetworkDelay(OnConnectionRefused);
        }
    }

    private void CompleteOnce(Action onCompleted)
    {
        if (!_isCompleted)
        {
            _isCompleted = true;
            _targetProcess?.RemovePendingAttempt(this);
            onCompleted();
        }
    }
}
