using Grpc.Core;
using Ordo.Server.Operations;

namespace Ordo.Server.Grpc;

/// <summary>Translates errors for the gRPC and in-process front ends.</summary>
internal static class GrpcErrors
{
    public static RpcException ToRpcException(this OperationError error) => error.ToProblem().ToRpcException();

    public static T GetValueOrThrow<T>(this OperationResult<T> result) =>
        result.IsError ? throw result.Error.ToRpcException() : result.Value;
}
