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
internal sealed class SessionlessWriteInvoker(UnaryCallInvoker invoker, ClientSettings settings)
{
    /// <summary>
    /// Requests IDs or publishes messages in one unary call. Passes the result or the error to the waiting caller.
    /// </summary>
    public async Task CompleteAsync(PendingRequest request)
    {
        // Cancellation ends the caller's wait, but the request continues. A client with sessions behaves the same way.
        // The caller can still get the result from OrdoCanceledException.Outcome.
        var outcome = SendAsync(request);
        try
        {
            request.SetResult(await outcome.WaitAsync(request.CancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            request.SetException(new OrdoCanceledException(outcome, request.CancellationToken));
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
    /// attempt could overwrite a later change, or recreate a removed sequence and so repeat its IDs.
    /// </remarks>
    private static bool IsIdempotent(object? request) =>
        request
            is NextRequest { Key.Length: > 0 }
                or IssueRequest { Key.Length: > 0 }
                or PublishRequest { Key.Length: > 0 }
                or AcquireLockRequest
                or AcknowledgeRequest
                or DeadLetterRequest;

    private static OrdoOutcomeUnknownException CreateOutcomeUnknownException(Exception cause) =>
        new($"{cause.Message} The request may have taken effect.", cause);

    private static Publication ToPublication(IMessage payload) =>
        payload as Publication ?? new Publication { Messages = { (Protocol.V1.NewMessage)payload } };

    private async Task<IdRange> SendAsync(PendingRequest request)
    {
        var name = request.SequenceOrTopicName;
        var key = request.IdempotencyKey ?? "";
        if (request.Payload is null)
        {
            var ids = await InvokeWithFenceAsync(
                    static (member, request, options) => member.SequencesClient.NextAsync(request, options),
                    new NextRequest
                    {
                        Name = name,
                        Count = (uint)request.RequestedIdCount,
                        MustExist = request.MustExist,
                        Key = key,
                    },
                    request.Fence
                )
                .ConfigureAwait(false);
            return ProtocolMapper.ToIdRange(ids);
        }

        if (request.Payload is LockAcquisition acquisition)
        {
            var grant = await InvokeWithFenceAsync(
                    static (member, request, options) => member.LocksClient.AcquireAsync(request, options),
                    new AcquireLockRequest { Name = name, Acquisition = acquisition },
                    request.Fence
                )
                .ConfigureAwait(false);
            return new IdRange((long)grant.Token, (long)grant.Token);
        }

        if (request.Payload is Issue issue)
        {
            var numbers = await InvokeWithFenceAsync(
                    static (member, request, options) => member.RegistersClient.IssueAsync(request, options),
                    new IssueRequest
                    {
                        Name = name,
                        Issue = issue,
                        Key = key,
                    },
                    request.Fence
                )
                .ConfigureAwait(false);
            return ProtocolMapper.ToIdRange(numbers);
        }

        var publish = new PublishRequest
        {
            Topic = name,
            Publication = ToPublication(request.Payload),
            MustExist = request.MustExist,
            Key = key,
        };
        if (request.ExpectedOffset is { } expectedOffset)
        {
            publish.ExpectOffset = expectedOffset;
        }

        var offsets = await InvokeWithFenceAsync(
                static (member, request, options) => member.TopicsClient.PublishAsync(request, options),
                publish,
                request.Fence
            )
            .ConfigureAwait(false);
        return new IdRange(offsets.First, offsets.Last)
        {
            IsReplayed = offsets.Replayed,
            KeyExpiresAt = ProtocolMapper.ToTimeOrNull(offsets.KeyExpiresMs),
        };
    }

    private Task<TReply> InvokeWithFenceAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        string? fence
    ) => InvokeAsync(FenceHeader.AddTo(method, fence), request, CancellationToken.None);

    /// <summary>Sends a write, and resends it while that is safe.</summary>
    public async Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var isIdempotent = IsIdempotent(request);
        var isOutcomeUnknown = false;

        // If a member does not respond within StallTimeout, the client resends an idempotent request to another member.
        // Other requests are unsafe to resend, so they wait for the full CallTimeout while the member is alive.
        var attemptTimeout = isIdempotent ? settings.StallTimeout : settings.CallTimeout;
        try
        {
            return await invoker
                .InvokeAsync(
                    method,
                    request,
                    invoker.DeadlineForNewCall,
                    OnFailure,
                    cancellationToken,
                    attemptTimeout: attemptTimeout
                )
                .ConfigureAwait(false);
        }
        catch (OrdoException failure) when (isOutcomeUnknown && failure is not OrdoOutcomeUnknownException)
        {
            // The error describes only the last attempt. An earlier attempt may have succeeded, and that success may
            // even be the reason why the last attempt was rejected.
            throw CreateOutcomeUnknownException(failure);
        }

        void OnFailure(MemberCallException failure)
        {
            isOutcomeUnknown |= failure.MayHaveTakenEffect;
            if (isOutcomeUnknown && !isIdempotent && !cancellationToken.IsCancellationRequested)
            {
                throw CreateOutcomeUnknownException(failure);
            }
        }
    }
}
