using System.Diagnostics;
using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// Sends writes without a client session. This class handles operations that do not support sessions, such as
/// membership changes. It handles all writes if <see cref="OrdoClientOptions.UseSessions"/> is off.
/// </summary>
/// <remarks>
/// The cluster normally uses the session to detect a repeated write. This class therefore resends a write only if the
/// earlier attempts certainly had no effect, or if a second copy is harmless.
/// </remarks>
internal sealed class SessionlessWriteInvoker(UnaryCallInvoker invoker)
{
    /// <summary>
    /// Requests IDs or publishes messages in one unary call. Passes the result or the error to the waiting caller.
    /// </summary>
    public async Task CompleteAsync<TResult>(PendingRequest<TResult> request)
    {
        // Cancellation ends the caller's wait, but the request continues. A client with sessions behaves the same way.
        // The caller can still get the result from OrdoCanceledException.Outcome.
        var outcome = SendAsync(request.Payload, request.ReadResult);
        try
        {
            request.SetResult(await outcome.WaitAsync(request.CancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            request.SetException(new OrdoCanceledException<TResult>(outcome, request.CancellationToken));
        }
#pragma warning disable CA1031 // The caller of the request receives the exception.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            request.SetException(failure);
        }
    }

    /// <summary>Whether a second copy of the request is harmless, even if it arrives after later requests.</summary>
    /// <remarks>
    /// Creating or configuring something does not qualify. After a retry has reported success, the delayed first
    /// attempt could overwrite a later change, or recreate a purged sequence and so repeat its IDs.
    /// </remarks>
    private static bool IsIdempotent(object? request) =>
        request
            is NextRequest { HasIdempotencyKey: true }
                or PublishRequest { HasIdempotencyKey: true }
                or AcquireLockRequest
                or AcknowledgeRequest
                or DeadLetterRequest;

    private async Task<TResult> SendAsync<TResult>(IMessage payload, ResultReader<TResult> readResult)
    {
        var response = new ResponseItem();
        switch (payload)
        {
            case NextRequest next:
                response.Next = await InvokeAsync(
                        static (member, request, call) => member.Sequences.NextAsync(request, call),
                        next,
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
                break;
            case PublishRequest publish:
                response.Publish = await InvokeAsync(
                        static (member, request, call) => member.Topics.PublishAsync(request, call),
                        publish,
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
                break;
            case AcquireLockRequest acquire:
                response.AcquireLock = await InvokeAsync(
                        static (member, request, call) => member.Locks.AcquireLockAsync(request, call),
                        acquire,
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
                break;
            default:
                throw new UnreachableException($"A {payload.GetType().Name} needs a client session.");
        }

        return readResult(response, indexInGroup: null);
    }

    /// <summary>Sends a write, and resends it while that is safe.</summary>
    public async Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var kind = IsIdempotent(request) ? CallKind.IdempotentWrite : CallKind.UnrepeatableWrite;
        return await invoker
            .InvokeAsync(method, request, invoker.DeadlineForNewCall, kind, cancellationToken)
            .ConfigureAwait(false);
    }
}
