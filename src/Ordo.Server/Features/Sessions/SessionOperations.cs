using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Manages client sessions, which deduplicate a client's requests.</summary>
internal static class SessionOperations
{
    public static readonly CommandOperation<CreateSessionRequest, CreateSessionResponse> Create = new()
    {
        ToCommand = _ => new CreateSessionCommand(),
        ToReply = (_, result) => new CreateSessionResponse { Id = result.GetPayload<OpenedSession>().SessionId },
    };

    public static readonly CommandOperation<DeleteSessionRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteSessionCommand(request.Id),
    };

    public static readonly CommandOperation<AcknowledgeResponsesRequest, Empty> AcknowledgeResponses = new()
    {
        ToCommand = request => new AcknowledgeResponsesCommand(request.Id, request.LowestPending),
    };

    /// <summary>Any user may open the stream. Each request needs the same permission as in a separate call.</summary>
    public static readonly DuplexOperation<ExecuteRequest, ExecuteResponse> Execute = new(Permission.None)
    {
        Run = RequestStream.RunAsync,
    };
}
