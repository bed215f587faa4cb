using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// Sends writes that no client session protects: those that the protocol offers only without a session, and all writes
/// of a client whose <see cref="OrdoClientOptions.UseSessions"/> is off.
/// </summary>
/// <remarks>
/// The cluster cannot recognize a second copy of such a write. So a write is sent again only if the earlier attempts
/// certainly had no effect, or if a second copy is harmless.
/// </remarks>
internal sealed class SessionlessWriteInvoker(
    UnaryCallInvoker invoker,
    MemberConnectionManager connections,
    ClientSettings settings
)
{
    /// <summary>Sends a write that any member accepts.</summary>
    public Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    ) => InvokeAsync(method, request, needsLeader: false, cancellationToken);

    /// <summary>Sends a write that only the leader accepts.</summary>
    /// <remarks>
    /// The client leaves each member that declines, until it is connected to the leader. It does not simply dial the
    /// address that the leader advertises, because that may be unreachable from behind a proxy or a port forwarding.
    /// </remarks>
    public Task<TReply> InvokeOnLeaderAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    ) => InvokeAsync(method, request, needsLeader: true, cancellationToken);

    /// <summary>Sends a request for IDs or a publication as a unary call, and completes it.</summary>
    public async Task CompleteAsync(PendingRequest request)
    {
        // As on a session's stream, the request continues after its caller has stopped waiting.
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

    /// <summary>Whether executing the request twice has the same effect as executing it once.</summary>
    private static bool IsIdempotent(object? request) =>
        request
            is NextRequest { Key.Length: > 0 }
                or IssueRequest { Key.Length: > 0 }
                or PublishRequest { Key.Length: > 0 }
                or CreateRequest
                or CreateRegisterRequest
                or SetKeyRetentionRequest
                or SetFormatRequest
                or ClosePeriodRequest
                or SetTopicRequest
                or UpdateRetentionRequest
                or SetConsumerOffsetRequest { Next: > 0 };

    private static bool MayHaveTakenEffect(MemberCallException failure) =>
        ErrorTable.TryParse(failure.ReasonCode, out var code)
            ? ErrorTable.Get(code).Kind == ErrorKind.OutcomeUnknown
            : failure.WasRequestSent && ProtocolMapper.ToRejectedExceptionOrNull(failure) is null;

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
            var ids = await InvokeAsync(
                    static (member, request, options) => member.SequencesClient.NextAsync(request, options),
                    new NextRequest
                    {
                        Name = name,
                        Count = (uint)request.RequestedIdCount,
                        MustExist = request.MustExist,
                        Key = key,
                    },
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            return ProtocolMapper.ToIdRange(ids);
        }

        if (request.Payload is Issue issue)
        {
            var numbers = await InvokeAsync(
                    static (member, request, options) => member.RegistersClient.IssueAsync(request, options),
                    new IssueRequest
                    {
                        Name = name,
                        Issue = issue,
                        Key = key,
                    },
                    CancellationToken.None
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

        var offsets = await InvokeAsync(
                static (member, request, options) => member.TopicsClient.PublishAsync(request, options),
                publish,
                CancellationToken.None
            )
            .ConfigureAwait(false);
        return new IdRange(offsets.First, offsets.Last)
        {
            IsReplayed = offsets.Replayed,
            KeyExpiresAt = ProtocolMapper.ToTimeOrNull(offsets.KeyExpiresMs),
        };
    }

    private async Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        bool needsLeader,
        CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var isIdempotent = IsIdempotent(request);
        var isOutcomeUnknown = false;

        // Giving up on a slow member helps only if the request may then be sent to another one.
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
            // A rejection describes only the last attempt. An earlier one may have succeeded, and even caused it.
            throw CreateOutcomeUnknownException(failure);
        }

        void OnFailure(MemberCallException failure)
        {
            isOutcomeUnknown |= MayHaveTakenEffect(failure);
            if (isOutcomeUnknown && !isIdempotent && !cancellationToken.IsCancellationRequested)
            {
                throw CreateOutcomeUnknownException(failure);
            }

            var hasDeclined =
                needsLeader
                && ErrorTable.TryParse(failure.ReasonCode, out var code)
                && ErrorTable.Get(code).Kind == ErrorKind.Unavailable;
            if (hasDeclined)
            {
                connections.LeaveCurrentMember(failure.Message);
            }
        }
    }
}
