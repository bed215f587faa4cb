using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Manages client sessions, which deduplicate a client's requests.</summary>
internal static class SessionOperations
{
    public static readonly CommandOperation<CreateSessionRequest, CreateSessionResponse> Create = new(
        SessionTranslation.Create
    );

    public static readonly CommandOperation<DeleteSessionRequest, Empty> Delete = new(SessionTranslation.Delete);

    public static readonly CommandOperation<AcknowledgeResponsesRequest, Empty> AcknowledgeResponses = new(
        SessionTranslation.AcknowledgeResponses
    );

    public static readonly NextGroupOperation NextGroup = new();

    /// <summary>Any user may open the stream. Each request needs the same permission as in a separate call.</summary>
    public static readonly DuplexOperation<ExecuteRequest, ExecuteResponse> Execute = new(Permission.None)
    {
        Run = RequestStream.RunAsync,
    };
}
