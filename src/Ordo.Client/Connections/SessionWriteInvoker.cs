using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// Writes that are rare: one at a time in a session of their own, so that each is done once however often it is sent.
/// </summary>
/// <param name="sessionless">Sends the writes instead, if the client does not use sessions.</param>
#pragma warning disable CA1001 // The semaphore holds nothing to give back: nobody asks it for a wait handle.
internal sealed class SessionWriteInvoker(UnaryCallInvoker invoker, SessionlessWriteInvoker? sessionless = null)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _writeLock = new(1);
    private ulong _lastRequestNumber;

    /// <summary>The session, to end it; 0 when there is none.</summary>
    public ulong SessionId { get; private set; }

    /// <exception cref="OrdoRejectedException">The write was rejected and changed nothing.</exception>
    /// <exception cref="OrdoUnavailableException">It was not done.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been done.</exception>
    public async Task<TReply> InvokeWriteAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        Action<TRequest, SessionRequest> setSession,
        CancellationToken cancellationToken
    )
    {
        if (sessionless is not null)
        {
            return await sessionless.InvokeAsync(method, request, cancellationToken).ConfigureAwait(false);
        }

        var deadline = invoker.DeadlineForNewCall;
        await invoker.WaitForSemaphoreAsync(_writeLock, deadline, cancellationToken).ConfigureAwait(false);
        try
        {
            while (true)
            {
                await EnsureSessionAsync(deadline, cancellationToken).ConfigureAwait(false);
                _lastRequestNumber++;
                setSession(
                    request,
                    new SessionRequest
                    {
                        SessionId = SessionId,
                        Number = _lastRequestNumber,
                        LowestPending = _lastRequestNumber,
                    }
                );
                var attempts = new WriteOutcomeTracker();
                try
                {
                    return await invoker
                        .InvokeAsync(method, request, deadline, attempts.RecordFailureOrThrow, cancellationToken)
                        .ConfigureAwait(false);
                }
                catch (SessionEndedException) when (!attempts.IsOutcomeUnknown)
                {
                    SessionId = 0; // Idle for a day: the write was not done, and a new session is free to do it.
                }
                catch (SessionEndedException)
                {
                    SessionId = 0;
                    throw new OrdoOutcomeUnknownException(
                        "The session of the request ended while its outcome was not known: it may have been done."
                    );
                }
                catch (OrdoException failure)
                    when (failure is OrdoUnavailableException or OrdoRejectedException && attempts.IsOutcomeUnknown)
                {
                    throw new OrdoOutcomeUnknownException(
                        $"The outcome was not seen: it may have been done. {failure.Message}",
                        failure
                    );
                }
            }
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private async Task EnsureSessionAsync(TimeSpan deadline, CancellationToken cancellationToken)
    {
        if (SessionId == 0)
        {
            SessionId = (
                await invoker
                    .InvokeAsync(
                        UnaryCallInvoker.OpenSessionRpc,
                        new OpenSessionRequest(),
                        deadline,
                        static _ => { },
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).SessionId;
            _lastRequestNumber = 0;
        }
    }

    private sealed class WriteOutcomeTracker
    {
        /// <summary>Whether a failed attempt may have done the write.</summary>
        public bool IsOutcomeUnknown { get; private set; }

        public void RecordFailureOrThrow(MemberCallException failure)
        {
            if (failure.ReasonCode == ProtocolMapper.SessionNotFoundReasonCode)
            {
                throw new SessionEndedException();
            }

            if (failure.ReasonCode == ProtocolMapper.ResponseDiscardedReasonCode)
            {
                // Ends the call: the cluster never will have the answer again.
                throw new OrdoOutcomeUnknownException(
                    "The cluster no longer has the answer of the request: it may have been done."
                );
            }

            if (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
            {
                IsOutcomeUnknown &= !ProtocolMapper.IsRejectionStoredInSession(rejection.ErrorCode); // One that is kept answers every attempt, any other one only this.
            }
            else
            {
                IsOutcomeUnknown |=
                    failure.WasRequestSent && failure.ReasonCode != ProtocolMapper.UnavailableReasonCode;
            }
        }
    }

    private sealed class SessionEndedException : Exception;
}
