using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Decides whether a new command or read is queued for the log backend, or is answered at once.</summary>
internal sealed class RequestAdmission(
    StepContext step,
    AppliedState applied,
    HealthMonitor health,
    ClusterTracker cluster,
    DiskPressure disk,
    ProposalQueue proposals,
    LinearizableReadQueue reads
)
{
    public void Submit(SubmitCommandInput submit)
    {
        if (health.Current.CommandRejection is { } reason)
        {
            step.Effects.CommandFailures.Add((submit.Callback, new Failure(FailureKind.Unavailable, reason)));
            return;
        }

        if (PrecheckSession(submit) is not CommandStatus.None and var status)
        {
            var result = CommandResult.FromStatus(status);
            step.Effects.CommandResults.Add((submit.Callback, result, applied.State.Position));
            return;
        }

        var failure = CheckDiskSpace(submit)
            ?? CheckFeatureLevel(submit.Command.RequiredFeatureLevel)
            ?? proposals.EnqueueOrReject(submit, applied.State);
        if (failure is not null)
        {
            step.Effects.CommandFailures.Add((submit.Callback, failure.Value));
        }
    }

    public void Read(ReadInput read)
    {
        if (read.IsLocal && !applied.IsAwaitingRepair)
        {
            step.Effects.ReadsToRun.Add(read.Callback);
        }
        else if (health.Current.ReadRejection is { } reason)
        {
            step.Effects.ReadFailures.Add((read.Callback, new Failure(FailureKind.Unavailable, reason)));
        }
        else
        {
            reads.Add(read);
        }
    }

    /// <summary>Queues a command of the member itself. Returns why that is not possible, or null.</summary>
    public Failure? SubmitOwnCommand(Command command, ICommandCallback callback) =>
        proposals.EnqueueOrReject(
            new SubmitCommandInput(callback, command, SessionRequestId: null, Instant.DistantFuture, Principal.System),
            applied.State
        );

    public void FailPendingCommands(string reason) => proposals.FailAll(reason, step.Effects);

    public void FailPendingRequests(string reason)
    {
        FailPendingCommands(reason);
        reads.FailAll(reason, step.Effects);
    }

    /// <summary>
    /// Returns the status with which the request's session is certain to reject it, or <c>None</c>. For example, the
    /// request may be too far ahead of the session's oldest pending one. Such a request needs no log entry.
    /// </summary>
    /// <remarks>
    /// Requests of authenticated users skip this check, because the result could reveal the progress of another user's
    /// session.
    /// </remarks>
    private CommandStatus PrecheckSession(SubmitCommandInput submit) =>
        submit is { SessionRequestId: { } session, Principal.IsUser: false }
            ? applied.State.Sessions.PrecheckRequest(session)
            : CommandStatus.None;

    /// <summary>Returns why a command must stay out of the log while disk space is low, or null.</summary>
    private Failure? CheckDiskSpace(SubmitCommandInput submit)
    {
        // Make an exception for the retry of a command that has already taken effect. A rejection would wrongly tell
        // the client that the command had no effect. The retry only returns the stored result, so it adds no data.
        if (
            disk.VoterWithLowSpace.IsNone
            || !submit.Command.AddsBulkData
            || ProposalQueue.FindStoredResult(submit, applied.State, step.Effects) is not null
        )
        {
            return null;
        }

        var reason =
            $"Member {disk.VoterWithLowSpace.Value} is low on disk space, so the cluster rejects messages and large "
            + "nodes until it has freed some. Retry after a moment. If this lasts, trim topics or enlarge the volume.";
        return new Failure(FailureKind.Rejected, reason) { IsDiskSpaceLow = true };
    }

    /// <summary>Keeps a command out of the log while some member may be unable to decode it.</summary>
    private Failure? CheckFeatureLevel(int required)
    {
        if (required <= applied.State.ClusterFeatureLevel)
        {
            return null;
        }

        var advice = cluster.FindObstacleToFeatureLevel(required) ?? "The level is about to rise. Retry in a moment.";
        return new Failure(FailureKind.Unavailable, $"This request requires feature level {required}. {advice}");
    }
}
