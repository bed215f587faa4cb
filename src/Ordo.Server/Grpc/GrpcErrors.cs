using Grpc.Core;
using Ordo.Client;
using Ordo.Server.Operations;

namespace Ordo.Server.Grpc;

/// <summary>Translates errors for the gRPC and in-process front ends.</summary>
internal static class GrpcErrors
{
    public static RpcException ToRpcException(this OperationError error)
    {
        var definition = error.Definition;
        var trailers = new Metadata { { ErrorTable.CodeTrailer, definition.WireCode } };
        if (error.Resume is { } resume)
        {
            trailers.Add(ErrorTable.CheckpointOffsetTrailer, $"{resume.CheckpointOffset}");
            trailers.Add(ErrorTable.NextOffsetTrailer, $"{resume.NextOffset}");
            trailers.Add(ErrorTable.TopicIdTrailer, $"{resume.TopicId}");
        }

        return new RpcException(new Status(definition.GrpcStatus, error.Message), trailers);
    }

    public static T GetValueOrThrow<T>(this OperationResult<T> result) =>
        result.IsError ? throw result.Error.ToRpcException() : result.Value;
}
