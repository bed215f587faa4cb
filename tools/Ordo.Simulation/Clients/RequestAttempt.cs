using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One attempt to send a request to a member. It completes once and ignores any later response.</summary>
internal abstract class RequestAttempt(SimulationWorld world, SimulatedHost target)
{
    /// <summary>How long the client keeps waiting after the request's timeout has passed.</summary>
    private static readonly TimeSpan TimeoutGracePeriod = TimeSpan.FromSeconds(1);

    private bool _isCompleted;
    private MemberProcess? _targetProcess;

    /// <summary>An ID that is unique within the run.</summary>
    public long AttemptId { get; } = world.NextAttemptId();

    public SimulatedHost TargetHost { get; } = target;

    /// <summary>
    /// How many commands the clients knew to be executed when this attempt began. For example, 5 means that a
    /// linearizable read must see at least the cluster's first five commands.
    /// </summary>
    public ulong AcknowledgedPositionAtStart { get; } =
        world.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition;

    /// <summary>
    /// Identifies the member process that received the request, or is 0 if no process did. A member gets a new
    /// incarnation number each time it starts.
    /// </summary>
    public ulong TargetIncarnation { get; private set; }

    /// <summary>
    /// The feature level that the member must support to accept the request.
    /// </summary>
    protected virtual int RequiredFeatureLevel => FeatureLevel.Initial;

    protected SimulationWorld World { get; } = world;

    /// <summary>Sends the request.</summary>
    public void Start(TimeSpan timeout)
    {
        World.EventQueue.ScheduleAfter(World.PickClientNetworkDelay(), () => SubmitToMember(timeout));
        World.EventQueue.ScheduleAfter(timeout + TimeoutGracePeriod, () => CompleteOnce(OnTimedOut));
    }

    /// <summary>Completes the attempt when the member's process exits without responding.</summary>
    public void OnConnectionLost() => CompleteAfterNetworkDelay(OnTimedOut);

    protected abstract MemberInput CreateMemberInput(Instant deadline);

    /// <summary>
    /// Handles a refused connection. Either the member is not running, or its version is too old for the request.
    /// </summary>
    protected abstract void OnConnectionRefused();

    /// <summary>Handles a timeout or a lost connection.</summary>
    protected abstract void OnTimedOut();

    /// <summary>
    /// Completes the attempt after the simulated delay of the response to the client. Does nothing if the attempt has
    /// already completed by then, for example by timing out.
    /// </summary>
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
