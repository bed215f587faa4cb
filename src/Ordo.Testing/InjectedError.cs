using Grpc.Core;
using Ordo.Client;
using Ordo.Protocol.V1;

namespace Ordo.Testing;

/// <summary>An error that reaches the client in the same form as an error from a member.</summary>
internal sealed record InjectedError(OrdoErrorCode Code, string Message)
{
    private ErrorDefinition Definition => ErrorTable.Get(Code);

    public RpcException ToRpcException() =>
        new(
            new Status(Definition.GrpcStatus, Message),
            new Metadata { { ErrorTable.CodeTrailer, Definition.WireCode } }
        );

    public NextItemReply ToItemReply(ulong number) =>
        new()
        {
            Number = number,
            Code = (int)Definition.GrpcStatus,
            Reason = Definition.WireCode,
            Detail = Message,
        };
}
