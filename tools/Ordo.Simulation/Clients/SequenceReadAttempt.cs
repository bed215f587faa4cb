using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One read of a sequence at one member.</summary>
internal sealed class SequenceReadAttempt(
    SimulationWorld world,
    SimulatedHost target,
    string name,
    bool isLocal,
    Action onCompleted
) : RequestAttempt(world, target), IStateReadCallback
{
    private readonly bool _isDuringLeaderFault = world.FaultScheduler.IsFaultyLeader(target.MemberId);

    public void OnReadReady(IStateView state)
    {
        var position = state.Position;
        long? last = state.Sequences.TryGet(name, out var info) ? info.LastId : null;
        if (isLocal)
        {
            // Check the order of reads here, at the member. The responses may reach the client in a different order.
            World.Checkers.ReadValueChecker.CheckLocalReadIsMonotonic(
                $"M{TargetHost.MemberId} incarnation {TargetIncarnation}",
                position
            );
        }

        CompleteAfterNetworkDelay(() => CheckAndReportResult(position, last));
    }

    public void OnFailed(in Failure failure) => CompleteAfterNetworkDelay(() => ReportOutcome("failed"));

    protected override MemberInput CreateMemberInput(Instant deadline) => new ReadInput(this, isLocal, deadline);

    protected override void OnConnectionRefused() => ReportOutcome("refused");

    protected override void OnTimedOut() => ReportOutcome("timed out");

    private void CheckAndReportResult(ulong position, long? last)
    {
        World.Checkers.ReadValueChecker.CheckRead(name, position, last);
        if (!isLocal)
        {
            World.Checkers.LinearizabilityChecker.OnReadCompleted(
                AcknowledgedPositionAtStart,
                position,
                $"a read of {name} at M{TargetHost.MemberId}"
            );
            World.Counters.LinearizableReadsSucceeded++;
            World.Counters.ReadsDuringLeaderFault += _isDuringLeaderFault ? 1 : 0;
            World.Counters.ReadsAfterLeaderFault +=
                !_isDuringLeaderFault && World.FaultScheduler.WasRecentlyFaultyLeader(TargetHost.MemberId) ? 1 : 0;
        }

        ReportOutcome($"{last} at position {position}");
    }

    private void ReportOutcome(string description)
    {
        World.Counters.LinearizableReadAttempts += isLocal ? 0 : 1;
        World.Counters.LocalReads += isLocal ? 1 : 0;
        World.Trace.WriteLine($"#{AttemptId} read of {name} at M{TargetHost.MemberId}, local {isLocal}: {description}");
        onCompleted();
    }
}
