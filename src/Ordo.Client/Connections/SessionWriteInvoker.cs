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
    public const string SessionLostMessage =
        "Its client session has ended or is shared with a copy of this process, so the result cannot be retrieved.";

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
                try
                {
                    return await invoker
                        .InvokeAsync(method, request, deadline, CallKind.SessionWrite, cancellationToken)
                        .ConfigureAwait(false);
                }
                catch (OrdoRejectedException rejection) when (rejection.ErrorCode.RequiresNewSession())
                {
                    // A rejection means that no attempt took effect, so a retry in a new session is safe.
                    SessionId = 0;
                    lostSessionCount++;
                }
                catch (OrdoOutcomeUnknownException failure)
                    when (failure.InnerException is OrdoRejectedException cause && cause.ErrorCode.RequiresNewSession())
                {
                    SessionId = 0;
                    throw;
                }
                catch (OrdoRejectedException rejection)
                    when (rejection.ErrorCode == OrdoErrorCode.ResponseQuotaExceeded)
                {
                    await invoker
                        .DelayBeforeRetryAsync(rejection, retryCount, deadline, cancellationToken)
                        .ConfigureAwait(false);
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

    private async Task EnsureSessionAsync(int lostSessionCount, TimeSpan deadline, CancellationToken cancellationToken)
    {
        if (SessionId != 0)
        {
            return;
        }

        var delay = settings.RetryPolicy.GetDelayBeforeNewSession(lostSessionCount);
        if (delay > TimeSpan.Zero && settings.ElapsedSinceCreation + delay >= deadline)
        {
            throw new OrdoUnavailableException(
                $"The request was not executed, because {lostSessionCount} client sessions in a row became unusable. "
                    + "Check that the user's quota is large enough for all of its clients."
            );
        }

        await Task.Delay(delay, settings.Clock, cancellationToken).ConfigureAwait(false);
        var session = await invoker
            .InvokeAsync(UnaryCallInvoker.CreateSessionRpc, new(), deadline, CallKind.Read, cancellationToken)
            .ConfigureAwait(false);
        SessionId = session.Id;
        _lastRequestNumber = 0;
    }
}
