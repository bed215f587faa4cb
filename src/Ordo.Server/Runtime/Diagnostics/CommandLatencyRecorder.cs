using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Records the duration of each request in a command, and then passes its outcome to the caller.</summary>
internal sealed class CommandLatencyRecorder(
    ICommandCallback caller,
    Command command,
    Instant startedAt,
    MemberMetrics metrics
) : ICommandCallback
{
    private const string RejectedErrorType = "rejected";

    /// <summary>Returns the operation name that metrics and traces use for one request of a command.</summary>
    public static string GetOperationName(Command command, int requestIndex) =>
        (command is BatchCommand batch ? batch.Items[requestIndex].Command : command) switch
        {
            NextIdsCommand or IssueNumbersCommand or NextGroupCommand => "next",
            PublishCommand => "publish",
            RenewLeasesCommand => "keepalive",
            AcquireLockCommand => "acquire",
            ReleaseLockCommand => "release",
            _ => "change",
        };

    public void OnCompleted(in CommandResult result, ulong position)
    {
        for (var i = 0; i < command.RequestCount; i++)
        {
            Record(i, IsRejected(result.ForRequest(i)) ? RejectedErrorType : null);
        }

        caller.OnCompleted(result, position);
    }

    public void OnFailed(in Failure failure)
    {
        for (var i = 0; i < command.RequestCount; i++)
        {
            Record(i, GetErrorType(failure));
        }

        caller.OnFailed(failure);
    }

    /// <summary>Returns the <c>error.type</c> tag for a failure.</summary>
    public static string GetErrorType(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.Unavailable => "unavailable",
            FailureKind.Rejected => RejectedErrorType,
            _ => "outcome-unknown",
        };

    /// <remarks>A group counts as one request, which is rejected if any part of it is.</remarks>
    private static bool IsRejected(CommandResult result) =>
        result.Status != CommandStatus.Ok || (result.Payload is GroupResults group && group.Results.Any(IsRejected));

    private void Record(int requestIndex, string? errorType) =>
        metrics.RecordRequestDuration(GetOperationName(command, requestIndex), errorType, startedAt);
}

/// <summary>Records the duration of a linearizable read, and then passes its outcome to the caller.</summary>
internal sealed class ReadLatencyRecorder(IStateReadCallback caller, Instant startedAt, MemberMetrics metrics)
    : IStateReadCallback
{
    private const string OperationName = "read";

    public void OnReadReady(IStateView state)
    {
        metrics.RecordRequestDuration(OperationName, error: null, startedAt);
        caller.OnReadReady(state);
    }

    public void OnFailed(in Failure failure)
    {
        metrics.RecordRequestDuration(OperationName, CommandLatencyRecorder.GetErrorType(failure), startedAt);
        caller.OnFailed(failure);
    }
}
