using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// Sends infrequent writes, such as creating a sequence, one at a time in a dedicated client session. The session
/// ensures that each write takes effect at most once, however often the client retries it.
/// </summary>
/// <param name="sessionless">
/// Null if the client uses sessions. Otherwise, this class forwards all writes to the given invoker.
/// </param>
#pragma warning disable CA1001 // The semaphore needs no disposal, because its wait handle is never created.
internal sealed class SessionWriteInvoker(
    UnaryCallInvoker invoker,
    IdleAcknowledger acknowledger,
    ClientSettings settings,
    SessionlessWriteInvoker? sessionless = null
)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _writeLock = new(1);
    private ulong _lastRequestNumber;

    /// <summary>The ID of the session, or 0 if none is open.</summary>
    public ulong SessionId { get; private set; }

    /// <exception cref="OrdoRejectedException">The write was rejected and changed nothing.</exception>
    /// <exception cref="OrdoUnavailableException">The write had no effect, and a retry may succeed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The write may have taken effect.</exception>
    public async Task<TReply> InvokeAsync<TRequest, TReply>(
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
            var lostSessionCount = 0;
            for (var retryCount = 0; ; retryCount++)
            {
                await EnsureSessionAsync(lostSessionCount, deadline, cancellationToken).ConfigureAwait(false);
                setSession(request, NumberNextRequest());
                var attempts = new WriteOutcomeTracker();
                try
                {
                    return await invoker
                        .InvokeAsync(method, request, deadline, attempts.RecordFailureOrThrow, cancellationToken)
                        .ConfigureAwait(false);
                }
                catch (SessionEndedException) when (!attempts.IsOutcomeUnknown)
                {
                    // The session has ended and no attempt took effect, so a retry in a new session is safe.
                    SessionId = 0;
                    lostSessionCount++;
                }
                catch (SessionEndedException)
                {
                    SessionId = 0;
                    throw new OrdoOutcomeUnknownException(
                        "The client session, which the cluster uses to recognize retries, ended before a result "
                            + "arrived. The request may have taken effect."
                    );
                }
                catch (OrdoException failure)
                    when (failure is OrdoUnavailableException or OrdoRejectedException && attempts.IsOutcomeUnknown)
                {
                    throw new OrdoOutcomeUnknownException(
                        $"No result arrived, so the request may have taken effect. {failure.Message}",
                        failure
                    );
                }
                catch (OrdoRejectedException rejection)
                    when (rejection.ErrorCode == OrdoErrorCode.ResponseQuotaExceeded)
                {
                    await WaitForQuotaAsync(rejection, retryCount, deadline, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            acknowledger.Schedule(SessionId, _lastRequestNumber + 1);
            _writeLock.Release();
        }
    }

    private SessionRequest NumberNextRequest()
    {
        _lastRequestNumber++;
        return new SessionRequest
        {
            SessionId = SessionId,
            RequestNumber = _lastRequestNumber,
            LowestPending = _lastRequestNumber,
            Nonce = UniqueNumber.Create(),
        };
    }

    private Task WaitForQuotaAsync(
        Exception rejection,
        int retryCount,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        var remaining = invoker.GetRemainingTime(deadline);
        return settings.RetryPolicy.AllowsRetry(retryCount, remaining)
            ? Task.Delay(settings.RetryPolicy.GetDelay(retryCount, remaining), settings.Clock, cancellationToken)
            : throw new OrdoUnavailableException(rejection.Message, rejection);
    }

    private async Task EnsureSessionAsync(int lostSessionCount, TimeSpan deadline, CancellationToken cancellationToken)
    {
        if (SessionId == 0)
        {
            var delay = settings.RetryPolicy.GetDelayBeforeNewSession(lostSessionCount);
            if (delay > TimeSpan.Zero && settings.ElapsedSinceCreation + delay >= deadline)
            {
                throw new OrdoUnavailableException(
                    $"The cluster evicted {lostSessionCount} sessions in a row before the request was executed. "
                        + "Use fewer clients at the same time, or raise the user's quota."
                );
            }

            await Task.Delay(delay, settings.Clock, cancellationToken).ConfigureAwait(false);
            SessionId = (
                await invoker
                    .InvokeAsync(
                        UnaryCallInvoker.CreateSessionRpc,
                        new CreateSessionRequest(),
                        deadline,
                        static _ => { },
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).Id;
            _lastRequestNumber = 0;
        }
    }

    private sealed class WriteOutcomeTracker
    {
        /// <summary>Whether a failed attempt may have taken effect.</summary>
        public bool IsOutcomeUnknown { get; private set; }

        public void RecordFailureOrThrow(MemberCallException failure)
        {
            if (failure.ErrorCode is { } code && code.RequiresNewSession())
            {
                IsOutcomeUnknown &= !ErrorTable.Get(code).IsStoredInSession;
                throw new SessionEndedException();
            }

            if (failure.ToRejectionOrNull() is OrdoRejectedException rejection)
            {
                // The cluster stores some rejections in the session and returns them for every attempt of the request.
                // Such a rejection proves that no earlier attempt succeeded. Any other rejection applies only to this
                // attempt, so an earlier unknown outcome stays unknown.
                IsOutcomeUnknown &= !ErrorTable.Get(rejection.ErrorCode).IsStoredInSession;
            }
            else
            {
                IsOutcomeUnknown |= failure.MayHaveTakenEffect;
            }
        }
    }

    private sealed class SessionEndedException : Exception;
}
