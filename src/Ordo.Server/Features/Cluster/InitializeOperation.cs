using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Creates the cluster. It is the only write that is authorized without the replicated state.</summary>
internal sealed class InitializeOperation()
    : UnaryOperation<InitializeRequest, InitializeReply>(Cluster.Descriptor, nameof(ClusterOperations.Initialize))
{
    public override Permission Permission => Permission.Admin;

    protected override async ValueTask<OperationResult<InitializeReply>> ExecuteCoreAsync(
        InitializeRequest request,
        OperationCall call
    )
    {
        if ((await call.Caller.AdmitInitializationAsync() ?? call.Fence.Error) is { } denial)
        {
            return denial;
        }

        if (call.Fence.Value is not null)
        {
            return OperationError.Invalid("A new cluster has no locks. Send the request without a fencing token.");
        }

        var attemptId = Guid.NewGuid();
        if (
            request.AttemptId.Length > 0
            && (!Guid.TryParse(request.AttemptId, out attemptId) || attemptId == Guid.Empty)
        )
        {
            return OperationError.Invalid(
                $"Invalid attempt ID {ClientInputText.QuoteAndTruncate(request.AttemptId)}. Use a random UUID."
            );
        }

        var wait = TimeSpan.FromMilliseconds(request.WaitMs);
        var timeout = request.HasWaitMs && wait < call.Timeout ? wait : call.Timeout;
        try
        {
            return ToReply(await call.Member.InitializeClusterAsync(attemptId, timeout, call.Cancellation));
        }
        catch (OperationCanceledException)
        {
            // The client is gone, but the audit log must still record the request.
            return new OperationError(OrdoErrorCode.OutcomeUnknown, "The request was canceled.");
        }
    }

    private static OperationResult<InitializeReply> ToReply(InitializationResult result) =>
        result.Outcome switch
        {
            InitializationOutcome.Initialized => new InitializeReply { ClusterId = result.ClusterId.ToString() },
            InitializationOutcome.AlreadyInitialized => new OperationError(
                OrdoErrorCode.AlreadyInitialized,
                result.Message
            ),
            InitializationOutcome.Refused => new OperationError(OrdoErrorCode.Rejected, result.Message),
            InitializationOutcome.Unavailable => OperationError.Unavailable(result.Message),
            _ => new OperationError(OrdoErrorCode.OutcomeUnknown, result.Message),
        };
}
