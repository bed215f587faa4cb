using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;

namespace Ordo.Server.Operations;

/// <summary>Manages client sessions, which deduplicate a client's requests.</summary>
internal static class SessionOperations
{
    public static readonly CommandOperation<OpenSessionRequest, OpenSessionReply> OpenSession = new(
        Sequences.Descriptor,
        nameof(OpenSession)
    )
    {
        ToCommand = _ => new OpenSessionCommand(),
        Session = _ => null,
        ToReply = (_, result) => new OpenSessionReply { SessionId = result.GetPayload<OpenedSession>().SessionId },
        Errors = [SessionQuotaExceeded, OutcomeUnknown],
    };

    public static readonly CommandOperation<CloseSessionRequest, CloseSessionReply> CloseSession = new(
        Sequences.Descriptor,
        nameof(CloseSession)
    )
    {
        ToCommand = request => new CloseSessionCommand(request.SessionId),
        Session = _ => null,
        Errors = [SessionNotFound, OutcomeUnknown],
    };

    public static readonly CommandOperation<
        AcknowledgeResponsesRequest,
        AcknowledgeResponsesReply
    > AcknowledgeResponses = new(Sequences.Descriptor, nameof(AcknowledgeResponses))
    {
        ToCommand = request => new AcknowledgeResponsesCommand(request.SessionId, request.LowestPending),
        Session = _ => null,
        Errors = [SessionNotFound, OutcomeUnknown],
    };
}
