using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Node;

namespace Ordo.Chord.Services;

/// <summary>
/// What an operation's end is to a client of gRPC: an outcome, or a status that says whether it may have been done.
/// </summary>
internal static class GrpcKeyOperations
{
    /// <summary>Does an operation for a client, as soon as there is a host.</summary>
    /// <returns>The host, and an outcome that is done, exists or absent; its owner is known.</returns>
    /// <exception cref="RpcException">
    /// INVALID_ARGUMENT: too long. UNAVAILABLE: not begun. DEADLINE_EXCEEDED: perhaps done.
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
                outcome.Error ?? "no owner answered in time"
            ),
            OutcomeKind.Rejected when ChordOptions.IsKeyOrTextTooLong(key, text) => throw CreateRpcException(
                StatusCode.InvalidArgument,
                outcome.Error ?? "too long"
            ),
            OutcomeKind.Rejected => throw CreateRpcException(
                StatusCode.Unavailable,
                outcome.Error ?? "not begun: try again"
            ),
            _ => (host, outcome),
        };
    }

    private static RpcException CreateRpcException(StatusCode code, string detail) => new(new Status(code, detail));
}
