using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// The only code that calls a <see cref="Member"/>. In each step, the loop passes queued inputs and the current time to
/// the member, and then starts the I/O that the member requests.
/// </summary>
internal sealed class EventLoop(
    Member member,
    EventLoopInbox inbox,
    ILogBackendDriver backendDriver,
    SnapshotJobRunner snapshots,
    SnapshotClient snapshotClient,
    LifecycleDriver lifecycleDriver,
    RuntimeContext services
)
{
    /// <summary>
    /// The most inputs that one step handles. Short steps let the member react quickly to new inputs, such as the
    /// completion of a log flush.
    /// </summary>
    private const int MaxInputsPerStep = 4096;

    private static readonly TimeSpan LongStepDuration = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// How often the metrics get a new copy of the member's status. They also get one whenever a peer's status arrives.
    /// </summary>
    private static readonly TimeSpan InfoInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<MemberInput> _takenInputs = new(MaxInputsPerStep);
    private readonly List<MemberInput> _stepInputs = new(MaxInputsPerStep);
    private readonly PublishedProgress _progress = lifecycleDriver.Lifecycle.Progress;
    private readonly MemberMetrics _metrics = services.Metrics;
    private readonly WaitingReads _waitingReads = services.WaitingReads;
    private readonly StateListeners _listeners = new([
        services.Metrics.Features,
        .. services.AddedListeners,
        services.WaitingReads,
    ]);
    private readonly StatusChangeLog _eventLog = new(services.Options, services.Metrics, services.Logger);
    private readonly QuotaMonitor _quotaMonitor = new(services.Metrics.Features, services.Logger);
    private Instant _timerDueAt = Instant.DistantFuture;
    private Instant _lastNotIsolatedAt = Instant.DistantFuture;
    private ShutdownProgress _reportedShutdownProgress;
    private long _reportedBusyRejectionCount;
    private bool _hasStarted;
    private bool _isInStep;
    private Instant _infoDueAt = Instant.DistantPast;

    public sealed record WakeUpInput : MemberInput;

    /// <summary>Runs the event loop until the token is canceled or a step throws an exception.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await using var timer = services.Clock.CreateStoppedTimer(() => inbox.Post(new WakeUpInput()));

        // The recovered state comes from a snapshot, so the listeners have seen none of the events that led to it.
        _listeners.OnEvents([new SnapshotInstalled(member.State.Position)], member.State);
        while (!stop.IsCancellationRequested)
        {
            var time = services.ReadStepTime();
            var nextStepAt = Step(time);
            if (!member.IsAwaitingRepair)
            {
                _quotaMonitor.UpdateIfDue(member, time.Now);
            }

            services.Metrics.Consumers.UpdateIfDue(member.State, member.IsCaughtUp, time, services.Clock);
            ReportToLifecycleDriver();
            var duration = services.Clock.GetInstant() - time.Now;
            if (nextStepAt > time.Now)
            {
                ScheduleWakeUp(timer, nextStepAt);
                await inbox.WaitToTakeAsync(stop);
            }

            // Give up the thread after a long step. While inputs keep arriving, the loop never has to wait, so it would
            // keep its thread forever. If the pool has no other thread, the tasks that send the queued heartbeats would
            // then never run.
            if (duration > LongStepDuration)
            {
                await Task.Yield();
            }

            inbox.Take(_takenInputs, MaxInputsPerStep);
            foreach (var input in _takenInputs)
            {
                AddStepInput(input);
            }

            _takenInputs.Clear();
        }
    }

    /// <summary>
    /// Answers all pending requests that were already taken from the inbox. Call it once, after the loop has ended.
    /// </summary>
    /// <param name="rejection">The failure for requests that the member has not seen.</param>
    public void FailPendingRequests(in Failure rejection)
    {
        _metrics.SetStatistics(null);
        member.Stop(midStep: _isInStep).InvokeCallbacks(member.State, _listeners);
        var stopping = new Failure(FailureKind.Unavailable, Member.StoppingMessage);
        services.Reads.FailAll(stopping);
        _waitingReads.FailAll(stopping);

        // If a step threw, member.Stop above has answered the inputs that the step had already processed. Skip those
        // inputs, so that no request is answered twice.
        foreach (var input in _stepInputs.Skip(_isInStep ? member.ProcessedInputCount : 0))
        {
            input.Reject(rejection);
        }
    }

    /// <summary>Runs one step. Returns the time at which the next step is due.</summary>
    private Instant Step(StepTime time)
    {
        _isInStep = true;
        var effects = member.Step(time, CollectionsMarshal.AsSpan(_stepInputs));
        _progress.OnStepBegun(member);

        // Start the disk writes and network sends first, so that they run while EndStep applies committed entries.
        backendDriver.Execute(effects);
        member.EndStep();

        // Update the user list and the metrics before sending responses. A client that has received a response must see
        // its change in later permission checks and in the metrics.
        _progress.OnStepEnded(member);
        lifecycleDriver.Milestones.OnStepEnded(_progress);
        PublishMetrics(time.Now);
        effects.InvokeCallbacks(member.State, _listeners);
        if (member.IsAwaitingRepair)
        {
            services.Reads.FailAll(Member.HistoryDamagedFailure);
            _waitingReads.FailAll(Member.HistoryDamagedFailure);
        }

        services.Reads.RunReads(member.State, effects);
        FailWaitingReadsIfIsolated(time.Now);
        snapshots.ScheduleJobs(effects);
        if (effects.SnapshotCallToSend is { } call)
        {
            snapshotClient.Send(call);
        }

        if (effects.NewConfiguration is { } configuration)
        {
            lifecycleDriver.OnConfigurationApplied(configuration);
        }

        if (effects.ShouldReload)
        {
            lifecycleDriver.OnFilesReadableAgain();
        }

        _isInStep = false;
        _stepInputs.Clear();
        return effects.NextStepAt;
    }

    private void ReportToLifecycleDriver()
    {
        if (_eventLog.LogChanges(member))
        {
            services.OnRoleChanged?.Invoke();
        }

        if (!_hasStarted)
        {
            _hasStarted = true;
            lifecycleDriver.OnMemberStarted();
        }

        if (member.ShutdownProgress is var progress && progress != _reportedShutdownProgress)
        {
            _reportedShutdownProgress = progress;
            lifecycleDriver.OnShutdownProgress(progress);
        }
    }

    private void AddStepInput(MemberInput input)
    {
        switch (input)
        {
            case WakeUpInput:
                _timerDueAt = Instant.DistantFuture;
                return;
            case MemberInfoRequest request:
                request.ResponseSource.TrySetResult(member.GetInfo());
                return;
            case PeerMessageInput { Message: MemberStatus }:
                _infoDueAt = Instant.DistantPast;
                break;
        }

        _stepInputs.Add(input);
    }

    /// <summary>
    /// Fails all reads that wait for a change, such as a new message, if this member is isolated. A member is isolated
    /// after two election timeouts in which it could not receive log entries. Clients would otherwise keep waiting here
    /// for changes that other members already have.
    /// </summary>
    private void FailWaitingReadsIfIsolated(Instant now)
    {
        _lastNotIsolatedAt = member.IsCutOffFromUpdates ? Instant.Min(_lastNotIsolatedAt, now) : now;
        if (now - _lastNotIsolatedAt > 2 * services.Options.ElectionTimeoutMax)
        {
            _waitingReads.FailAll(
                new Failure(
                    FailureKind.Unavailable,
                    "This member receives no new log entries, because it cannot reach a quorum or write to its "
                        + "disk. Continue reading at another member."
                )
            );
        }
    }

    private void PublishMetrics(Instant now)
    {
        if (!member.IsAwaitingRepair)
        {
            _metrics.Features.RecordSizes(member.State);
        }

        _metrics.SetStatistics(member.Statistics);
        _metrics.RecordBusyRejections(member.BusyRejectionCount - _reportedBusyRejectionCount);
        _reportedBusyRejectionCount = member.BusyRejectionCount;
        _metrics.StepResponsesStartedAt = services.Clock.GetInstant();
        if (now >= _infoDueAt)
        {
            _infoDueAt = now + InfoInterval;
            _metrics.SetInfo(member.GetInfo(), now);
        }
    }

    /// <summary>
    /// Makes the timer wake the loop no later than the given time. A timer that is due earlier is left unchanged,
    /// because an extra step is harmless.
    /// </summary>
    private void ScheduleWakeUp(ITimer timer, Instant dueAt)
    {
        if (dueAt < _timerDueAt)
        {
            _timerDueAt = dueAt;
            services.Clock.Schedule(timer, dueAt);
        }
    }
}
