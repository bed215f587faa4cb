using Grpc.Core;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Makes unary calls, and retries them on any member until their deadline.</summary>
internal sealed class UnaryCallInvoker(
    MemberConnectionManager connections,
    ClientSettings settings,
    CancellationToken closingToken
)
{
    public static readonly UnaryRpc<DescribeRequest, DescribeReply> DescribeRpc = static (member, request, options) =>
        member.ClusterClient.DescribeAsync(request, options);

    public static readonly UnaryRpc<OpenSessionRequest, OpenSessionReply> OpenSessionRpc = static (
        member,
        request,
        options
    ) => member.SequencesClient.OpenSessionAsync(request, options);

    public TimeSpan DeadlineForNewCall => settings.ElapsedSinceCreation + settings.CallTimeout;

    public void ThrowIfClosed() =>
        ObjectDisposedException.ThrowIf(closingToken.IsCancellationRequested, typeof(OrdoClient));

    /// <summary>Makes a call that is safe to repeat any number of times.</summary>
    public async Task<TReply> InvokeReadAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        ThrowIfClosed();
        return await InvokeAsync(method, request, DeadlineForNewCall, static _ => { }, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Describes the cluster. If no known member is reachable, the call fails without waiting for its deadline.
    /// </summary>
    public async Task<DescribeReply> DescribeClusterFailFastAsync(CancellationToken cancellationToken)
    {
        ThrowIfClosed();
        return await InvokeAsync(
                DescribeRpc,
                new DescribeRequest(),
                DeadlineForNewCall,
                static _ => { },
                cancellationToken,
                waitForReady: false
            )
            .ConfigureAwait(false);
    }

    public async Task<TReply?> InvokeReadOrDefaultAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
        where TReply : class
    {
        try
        {
            return await InvokeReadAsync(method, request, cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection)
            when (rejection.ErrorCode
                    is OrdoErrorCode.SequenceNotFound
                        or OrdoErrorCode.TopicNotFound
                        or OrdoErrorCode.IdempotencyKeyNotFound
                        or OrdoErrorCode.CheckpointNotFound
            )
        {
            return null;
        }
    }

    /// <summary>Repeats a call until it succeeds or is rejected, or until the retry policy gives up.</summary>
    /// <param name="onFailure">Called for each failed or abandoned attempt. It can throw to end the call.</param>
    /// <param name="waitForReady">Whether to keep trying after all known members have failed.</param>
    /// <param name="attemptTimeout">How long one member may take. The default is the stall timeout.</param>
    /// <exception cref="OrdoUnavailableException">
    /// No attempt succeeded. For a write, the caller must decide whether the outcome is unknown.
    /// </exception>
    /// <exception cref="OrdoRejectedException">The request was rejected.</exception>
    public async Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<MemberCallException> onFailure,
        CancellationToken cancellationToken,
        bool waitForReady = true,
        TimeSpan? attemptTimeout = null
    )
    {
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        try
        {
            return await InvokeWithRetriesAsync(
                    method,
                    request,
                    deadline,
                    onFailure,
                    waitForReady,
                    attemptTimeout ?? settings.StallTimeout,
                    linkedSource.Token
                )
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            if (canceled.InnerException is MemberCallException abandonedAttempt)
            {
                onFailure(abandonedAttempt);
            }

            cancellationToken.ThrowIfCancellationRequested();
            throw new OrdoUnavailableException("The client was closed before the call completed.", canceled);
        }
    }

    /// <summary>Enters a semaphore, unless the deadline passes or the client closes first.</summary>
    public async Task WaitForSemaphoreAsync(
        SemaphoreSlim semaphore,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        ThrowIfClosed();
#pragma warning disable RS0030 // A wait with a timeout of zero reads no clock.
        if (semaphore.Wait(TimeSpan.Zero, cancellationToken))
#pragma warning restore RS0030
        {
            return;
        }

        using var timeoutSource = new CancellationTokenSource(GetRemainingTime(deadline), settings.Clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken,
            closingToken,
            timeoutSource.Token
        );
        try
        {
            await semaphore.WaitAsync(linkedSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new OrdoUnavailableException(
                closingToken.IsCancellationRequested
                    ? "The client was closed before the call began."
                    : "The call was not sent. It had to wait for earlier writes from this client, and those writes "
                        + $"did not complete {WithinTimeoutPhrase}.",
                canceled
            );
        }
    }

    /// <summary>Makes one brief attempt to close sessions, if the client is connected.</summary>
    public async Task CloseSessionsAsync(IEnumerable<ulong> sessions)
    {
        var openSessions = sessions.Where(session => session != 0).ToList();
        if (openSessions.Count == 0 || connections.CurrentConnection is not { } connection)
        {
            return;
        }

        try
        {
            var requests = openSessions.Select(session => new CloseSessionRequest { SessionId = session });
            await Task.WhenAll(
                    requests.Select(request =>
                        connection.Channel.CallUnaryAsync(
                            static (member, request, options) =>
                                member.SequencesClient.CloseSessionAsync(request, options),
                            request,
                            settings.CloseSessionTimeout,
                            CancellationToken.None
                        )
                    )
                )
                .ConfigureAwait(false);
        }
        catch (MemberCallException)
        {
            // A failure to close a session is harmless, because the cluster expires idle sessions after a day.
        }
    }

    /// <summary>Returns the connection for a streaming call, or null if one attempt to connect failed.</summary>
    /// <exception cref="OrdoUnavailableException">The deadline has passed, or no member can be used.</exception>
    /// <exception cref="OrdoRejectedException">Access was denied, or the members belong to another cluster.</exception>
    public async Task<MemberConnection?> GetStreamingConnectionAsync(
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        ThrowIfClosed();
        return await TryGetConnectionAsync(deadline, waitForReady: true, cancellationToken).ConfigureAwait(false);
    }

    private string WithinTimeoutPhrase => $"within {settings.CallTimeout.TotalSeconds:0.###} s";

    public TimeSpan GetRemainingTime(TimeSpan deadline)
    {
        var remaining = deadline - settings.ElapsedSinceCreation;
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }

    private async Task<TReply> InvokeWithRetriesAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<MemberCallException> onFailure,
        bool waitForReady,
        TimeSpan maxAttemptTime,
        CancellationToken cancellationToken
    )
    {
        var wasSent = false;
        var retryCount = 0;
        string? lastMemberError = null;
        while (true)
        {
            MemberConnection? connection;
            try
            {
                connection = await TryGetConnectionAsync(deadline, waitForReady, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (OrdoUnavailableException failure)
                when (lastMemberError is not null && connections.PermanentError is null)
            {
                // Report the last error from a member, such as a lost quorum. It is more useful than the connection
                // error that followed.
                throw new OrdoUnavailableException(
                    $"No member completed the call {WithinTimeoutPhrase}. Last error: {lastMemberError}",
                    failure
                );
            }

            if (connection is null)
            {
                if (connections.BootstrappingDescribeReply is TReply bootstrappingReply)
                {
                    return bootstrappingReply; // Describe is the only call that works before bootstrap.
                }

                continue;
            }

            var remaining = GetRemainingTime(deadline);
            var attemptTimeout = remaining < maxAttemptTime ? remaining : maxAttemptTime;
            OrdoClientTelemetry.RecordRetries(wasSent ? 1 : 0);
            try
            {
                var reply = await connection
                    .Channel.CallUnaryAsync(method, request, attemptTimeout, cancellationToken)
                    .ConfigureAwait(false);
                ReportSuccessUnlessLocalRead(connection, request);
                return reply;
            }
            catch (MemberCallException failure)
            {
                wasSent |= failure.WasRequestSent;
                lastMemberError = failure.ReasonCode.Length > 0 ? failure.Message : lastMemberError;
                if (failure is { StatusCode: StatusCode.DeadlineExceeded, WasRequestSent: true })
                {
                    lastMemberError ??=
                        $"{connection.Address.Authority} was reachable, but the call timed out. Check that the cluster "
                        + "has a quorum.";
                }

                try
                {
                    onFailure(failure);
                }
                catch (OrdoOutcomeUnknownException)
                    when (failure.ReasonCode != ProtocolMapper.ResponseDiscardedReasonCode)
                {
                    // This write cannot be retried. Still report the failure, so that later calls use another member.
                    // Blame the member for a timeout only if it had at least StallTimeout to respond.
                    ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout < settings.StallTimeout);
                    throw;
                }

                if (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
                {
                    ReportSuccessUnlessLocalRead(connection, request);
                    throw rejection;
                }

                ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout == remaining);

                // Delay only after an error reply. After a connection failure, the connection manager applies its own
                // backoff.
                if (failure.ReasonCode.Length > 0)
                {
                    await DelayBeforeRetryAsync(failure, retryCount++, deadline, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
        }
    }

    /// <exception cref="OrdoUnavailableException">The retry policy allows no further attempt.</exception>
    public Task DelayBeforeRetryAsync(
        MemberCallException failure,
        int retryCount,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        var remaining = GetRemainingTime(deadline);
        if (!settings.RetryPolicy.AllowsRetry(retryCount, remaining))
        {
            throw new OrdoUnavailableException(
                $"No member completed the call {WithinTimeoutPhrase}. Last error: {failure.Message}",
                failure
            );
        }

        return Task.Delay(settings.RetryPolicy.GetDelay(retryCount, remaining), settings.Clock, cancellationToken);
    }

    /// <summary>
    /// Returns the connection, or null if one attempt failed. Throws if another attempt is pointless.
    /// </summary>
    private async Task<MemberConnection?> TryGetConnectionAsync(
        TimeSpan deadline,
        bool waitForReady,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (connections.PermanentError is { } permanentError)
        {
            throw permanentError;
        }

        var remaining = GetRemainingTime(deadline);
        if (remaining == TimeSpan.Zero)
        {
            throw new OrdoUnavailableException(
                $"No member responded {WithinTimeoutPhrase}. Last error: {connections.LastFailureMessage}",
                connections.ConnectFailures.Values.FirstOrDefault()
            );
        }

        if (!waitForReady && !connections.IsConnectedOrCanTrySoon)
        {
            throw new OrdoUnavailableException($"No member is available. Last error: {connections.LastFailureMessage}");
        }

        try
        {
            var connection = await connections
                .TryGetOrCreateConnectionAsync()
                .AsTask()
                .WaitAsync(remaining, settings.Clock, cancellationToken)
                .ConfigureAwait(false);
            return
                connection is null
                && (connections.PermanentError ?? connections.CertificateTrustError) is { } fatalError
                ? throw fatalError
                : connection;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private void ReportSuccessUnlessLocalRead(MemberConnection connection, object? request)
    {
        // A member answers a local read from its own state, without contacting a quorum. A successful local read
        // therefore does not prove that the member is healthy.
        if (
            request
            is not (
                DescribeRequest
                or GetCurrentUserRequest
                or GetRequest { Level: Protocol.V1.ReadLevel.Local }
                or GetKeyRequest { Level: Protocol.V1.ReadLevel.Local }
                or ListRequest { Level: Protocol.V1.ReadLevel.Local }
                or GetTopicRequest { Level: Protocol.V1.ReadLevel.Local }
            )
        )
        {
            connections.ReportCallSuccess(connection);
        }
    }

    /// <summary>
    /// Reports a failed attempt to the connection manager. A transport failure closes the connection. Error replies
    /// close it only after several in a row.
    /// </summary>
    public void ReportCallFailure(MemberConnection connection, MemberCallException failure, bool isCallerDeadline)
    {
        if (failure.ReasonCode.Length > 0)
        {
            connections.ReportUnavailableResponse(connection);
        }
        else if (!isCallerDeadline || failure.StatusCode != StatusCode.DeadlineExceeded)
        {
            // Disconnect after any transport failure, except when the caller's own deadline expired. In that case, the
            // member may be healthy and merely had too little time.
            connections.ReportFailureAndDisconnect(connection, failure.Message);
        }
    }

    /// <summary>
    /// Waits for the retry backoff. Streams without a deadline call this method before they reconnect.
    /// </summary>
    public Task DelayBeforeRetryAsync(int retryCount, CancellationToken cancellationToken) =>
        Task.Delay(settings.RetryPolicy.GetDelay(retryCount), settings.Clock, cancellationToken);
}
