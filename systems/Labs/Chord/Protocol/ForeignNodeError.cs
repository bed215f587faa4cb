using Grpc.Core;

namespace Ordo.Systems.Labs.Chord.Protocol;

/// <summary>Rejects a node of another implementation. It has no leases or replicas, so it could lose keys.</summary>
internal static class ForeignNodeError
{
    private const string Message = "Only Ordo nodes can join this ring. Start one with 'ordo systems chord server'.";

    public static RpcException Create() => new(new Status(StatusCode.FailedPrecondition, Message));
}
