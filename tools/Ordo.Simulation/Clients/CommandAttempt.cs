using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>How an attempt ended, as its client sees it.</summary>
internal enum AttemptOutcome
{
    /// <summary>The client received a result.</summary>
    Completed,

    /// <summary>The command had no effect and never will.</summary>
    Unavailable,

    /// <summary>The command may have taken effect, or may do so later.</summary>
    Unknown,
}

/// <summary>One attempt to submit a command.</summary>
internal sealed class CommandAttempt(
    SimulationWorld world,
    SimulatedHost target,
    Command command,
    SessionRequestId? sessionRequestId,
    Action<CommandAttempt, AttemptOutcome, CommandResult> onCompleted,
    Principal principal = default
) : RequestAttempt(world, target), ICommandCallback
{
    public Command Command => command;

    /// <summary>The failure with which the member has answered, or null.</summary>
    public Failure? Failure { get; private set; }

    protected override int RequiredFeatureLevel => command.RequiredFeatureLevel;

    public void OnCompleted(in CommandResult result, ulong position)
    {
        var resultCopy = result;
        CompleteAfterNetworkDelay(() => ReportOutcome(AttemptOutcome.Completed, resultCopy));
    }

    public void OnFailed(in Failure failure)
    {
        var outcome = failure.Kind == FailureKind.OutcomeUnknown ? AttemptOutcome.Unknown : AttemptOutcome.Unavailable;
        var failureCopy = failure;
        CompleteAfterNetworkDelay(() =>
        {
            Failure = failureCopy;
            ReportOutcome(outcome, default);
        });
    }

    protected override MemberInput CreateMemberInput(Instant deadline) =>
        new SubmitCommandInput(this, command, sessionRequestId, deadline, principal);

    protected override void OnConnectionRefused() => ReportOutcome(AttemptOutcome.Unavailable, default);

    protected override void OnTimedOut() => ReportOutcome(AttemptOutcome.Unknown, default);

    private void ReportOutcome(AttemptOutcome outcome, in CommandResult result)
    {
        World.LastCommandResultAt =
            outcome == AttemptOutcome.Completed ? World.EventQueue.Now : World.LastCommandResultAt;
        for (var i = 0; i < command.RequestCount; i++)
        {
            CountRequest(outcome, result.ForRequest(i));
        }

        World.Trace.WriteLine(
            $"#{AttemptId} {command} {sessionRequestId} at M{TargetHost.MemberId}: {outcome} {result.Status} {result.Payload}"
        );
        World.Observer.CommandAttemptEnded?.Invoke(this, outcome, result);
        onCompleted(this, outcome, result);
    }

    private void CountRequest(AttemptOutcome outcome, in CommandResult result)
    {
        var counters = World.Counters;
        counters.CommandAttempts++;
        counters.CommandsCompleted += outcome == AttemptOutcome.Completed ? 1 : 0;
        counters.CommandsUnavailable += outcome == AttemptOutcome.Unavailable ? 1 : 0;
        counters.CommandsWithUnknownOutcome += outcome == AttemptOutcome.Unknown ? 1 : 0;
        counters.ResultsReplayed += result.IsReplayed ? 1 : 0;
        if (result.Payload is ExceededQuota quota)
        {
            counters.TopicQuotaRejections += quota.Resource == QuotaResource.Messages ? 1 : 0;
            counters.KeyQuotaRejections += quota.Resource == QuotaResource.Keys ? 1 : 0;
            counters.RegisterQuotaRejections += quota.Resource == QuotaResource.Registers ? 1 : 0;
            counters.DiskBudgetRejections += quota.Budget == BudgetKind.Disk ? 1 : 0;
            counters.UserQuotaRejections += quota.Scope == QuotaScope.User ? 1 : 0;
        }
    }
}
