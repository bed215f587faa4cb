using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Translates the requests that manage a client session.</summary>
internal static class SessionTranslation
{
    public static readonly CommandTranslation<CreateSessionRequest, CreateSessionResponse> Create = new()
    {
        ToCommand = _ => new CreateSessionCommand(),
        ToReply = (_, result) => new CreateSessionResponse { Id = result.GetPayload<OpenedSession>().SessionId },
    };

    public static readonly CommandTranslation<DeleteSessionRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteSessionCommand(request.Id),
    };

    public static readonly CommandTranslation<AcknowledgeResponsesRequest, Empty> AcknowledgeResponses = new()
    {
        ToCommand = request => new AcknowledgeResponsesCommand(request.Id, request.LowestPending),
    };
}
