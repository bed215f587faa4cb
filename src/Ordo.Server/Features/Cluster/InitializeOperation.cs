using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Creates the cluster. It is the only write that is authorized without the replicated state.</summary>
internal sealed class InitializeOperation : UnaryOperation<InitializeClusterRequest, InitializeClusterResponse>
{
    public override Permission Permission => Permission.Admin;

    protected override async ValueTask<OperationResult<InitializeClusterResponse>> ExecuteCoreAsync(
        InitializeClusterRequest request,
        OperationCall call
    )
    {
        if (await call.Caller.AuthorizeInitializationAsync() is { } denial)
        {
            return denial;
        }

        var attemptId = Guid.NewGuid();
        if (request.HasAttemptId && (!Guid.TryParse(request.AttemptId, out attemptId) || attemptId == Guid.Empty))
        {
            return OperationError.Invalid(
                $"Invalid attempt ID {ClientInputText.QuoteAndTruncate(request.AttemptId)}. Use a random UUID."
            );
        }

        var wait = TimeSpan.FromMilliseconds(Math.Max(0, request.Wait?.ToMs() ?? 0));
        var timeout = request.Wait is not null && wait < call.Timeout ? wait : call.Timeout;
        try
        {
            return ToReply(await call.Member.InitializeClusterAsync(attemptId, timeout, call.Cancellation));
        }
        catch (OperationCanceledException)
        {
            // The client is gone, but the request must still be logged.
            return new OperationError(OrdoErrorCode.OutcomeUnknown, "The request was canceled.");
        }
    }

    private static OperationResult<InitializeClusterResponse> ToReply(InitializationResult result) =>
        result.Outcome switch
        {
            InitializationOutcome.Initialized => new InitializeClusterResponse { Id = result.ClusterId.ToString() },
            InitializationOutcome.AlreadyInitialized => new OperationError(
                OrdoErrorCode.AlreadyInitialized,
                result.Message
            ),
            InitializationOutcome.Refused => new OperationError(OrdoErrorCode.Rejected, result.Message),
            InitializationOutcome.Unavailable => OperationError.Unavailable(result.Message),
            _ => new OperationError(OrdoErrorCode.OutcomeUnknown, result.Message),
        };
}
