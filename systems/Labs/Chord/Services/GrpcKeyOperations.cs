using Grpc.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Node;

namespace Ordo.Systems.Labs.Chord.Services;

/// <summary>Executes operations for the gRPC services and maps failures to gRPC statuses.</summary>
internal static class GrpcKeyOperations
{
    /// <summary>Waits until the host is ready, and then executes an operation.</summary>
    /// <returns>
    /// The host, and an outcome of Success, AlreadyExists or NotFound. The outcome always has an owner.
    /// </returns>
    /// <exception cref="RpcException">
    /// The key or value is too long (INVALID_ARGUMENT), the operation was not started (UNAVAILABLE), or its outcome is
    /// unknown (DEADLINE_EXCEEDED).
    /// </exception>
    public static async Task<(NodeHost Host, OperationOutcome Outcome)> ExecuteAsync(
        Task<NodeHost> hostReady,
        OperationKind kind,
        string key,
        string? text,
        CancellationToken cancellation
    )
    {
        var host = await hostReady.WaitAsync(cancellation);
        var outcome = await host.SubmitOperationAsync(kind, key, text, cancellation);
        return outcome.Kind switch
        {
            OutcomeKind.Unknown => throw CreateRpcException(
                StatusCode.DeadlineExceeded,
                outcome.Error ?? $"the node that owns the key did not answer the {kind} request in time"
            ),
            OutcomeKind.Rejected when ChordOptions.IsKeyOrTextTooLong(key, text) => throw CreateRpcException(
                StatusCode.InvalidArgument,
                outcome.Error ?? "the key or value is too long"
            ),
            OutcomeKind.Rejected => throw CreateRpcException(
                StatusCode.Unavailable,
                outcome.Error
                    ?? $"a node rejected the {kind} request without giving a reason. Nothing changed. Try again"
            ),
            _ => (host, outcome),
        };
    }

    private static RpcException CreateRpcException(StatusCode code, string detail) => new(new Status(code, detail));
}
