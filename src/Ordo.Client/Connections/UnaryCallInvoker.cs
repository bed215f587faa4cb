using System.Runtime.CompilerServices;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Makes unary calls, and retries them on any member until their deadline.</summary>
/// <remarks>Writes, long polls and the starts of response streams all use <see cref="RetryAsync"/>.</remarks>
internal sealed class UnaryCallInvoker(
    MemberConnectionManager connections,
    ClientSettings settings,
    CancellationToken closingToken
)
{
    public static readonly UnaryRpc<GetClusterRequest, Cluster> GetClusterRpc = static (member, request, options) =>
        member.Cluster.GetClusterAsync(request, options);

    public static readonly UnaryRpc<CreateSessionRequest, CreateSessionResponse> CreateSessionRpc = static (
        member,
        request,
        options
    ) => member.Sessions.CreateSessionAsync(request, options);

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
    public async Task<Cluster> GetClusterFailFastAsync(CancellationToken cancellationToken)
    {
        ThrowIfClosed();
        var policy = new CallPolicy(DeadlineForNewCall, settings.StallTimeout) { FailsFast = true, IsLocalRead = true };
        return await RetryAsync(
                (member, token) => member.SendAsync(GetClusterRpc, new GetClusterRequest(), token),
                policy,
                cancellationToken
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
                        or OrdoErrorCode.ConsumerNotFound
                        or OrdoErrorCode.LeaseNotFound
                        or OrdoErrorCode.NodeNotFound
                        or OrdoErrorCode.NotFound
            )
        {
            return null;
        }
    }

    /// <summary>Reads all pages of a list.</summary>
    /// <param name="createRequest">Creates the request for a page, given its <c>after</c>.</param>
    public async IAsyncEnumerable<TItem> ListAsync<TRequest, TReply, TItem>(
        UnaryRpc<TRequest, TReply> method,
        Func<string, TRequest> createRequest,
        Func<TReply, (IEnumerable<TItem> Items, string NextAfter)> readPage,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var after = "";
        do
        {
            var page = readPage(
                await InvokeReadAsync(method, createRequest(after), cancellationToken).ConfigureAwait(false)
            );
            after = page.NextAfter;
            foreach (var item in page.Items)
            {
                yield return item;
            }
        } while (after.Length > 0);
    }

    /// <summary>Makes a unary call. <see cref="CallPolicy"/> describes the parameters.</summary>
    /// <inheritdoc cref="RetryAsync" path="/exception"/>
    public Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<MemberCallException> onFailure,
        CancellationToken cancellationToken,
        TimeSpan? attemptTimeout = null
    )
    {
        var policy = new CallPolicy(deadline, attemptTimeout ?? settings.StallTimeout)
        {
            OnFailure = onFailure,
            IsLocalRead = IsLocalRead(request),
        };
        return RetryAsync((member, token) => member.SendAsync(method, request, token), policy, cancellationToken);
    }

    /// <summary>Makes a read whose reply the member may delay. A retry waits only for the rest of the time.</summary>
    /// <param name="createRequest">Creates the request, given how long the member may wait.</param>
    public Task<TReply> InvokePollAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        Func<Duration, TRequest> createRequest,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        var waitUntil = settings.ElapsedSinceCreation + wait;
        var policy = new CallPolicy(DeadlineForNewCall + wait, settings.StallTimeout + wait)
        {
            IsWatch = wait > TimeSpan.Zero,
        };
        return RetryAsync(PollAsync, policy, cancellationToken);

        Task<TReply> PollAsync(MemberChannel member, CancellationToken token) =>
            member.SendAsync(method, createRequest(GetRemainingTime(waitUntil).ToProto()), token);
    }

    /// <summary>Repeats an attempt until it succeeds or is rejected, or until the policy ends the call.</summary>
    /// <exception cref="OrdoUnavailableException">
    /// No attempt succeeded. For a write, the caller must decide whether the outcome is unknown.
    /// </exception>
    /// <exception cref="OrdoRejectedException">The request was rejected.</exception>
    public async Task<TReply> RetryAsync<TReply>(
        CallAttempt<TReply> attempt,
        CallPolicy policy,
        CancellationToken cancellationToken
    )
    {
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        try
        {
            return await RunWithCurrentTokenAsync(attempt, policy, linkedSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            if (canceled.InnerException is MemberCallException abandonedAttempt)
            {
                policy.OnFailure?.Invoke(abandonedAttempt);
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
            var requests = openSessions.Select(session => new DeleteSessionRequest { Id = session });
            await Task.WhenAll(
                    requests.Select(request =>
                        connection.Channel.CallUnaryAsync(
                            static (member, request, options) => member.Sessions.DeleteSessionAsync(request, options),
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

    private string WithinTimeoutPhrase => $"within {settings.CallTimeout.TotalSeconds:0.###} s";

    public TimeSpan GetRemainingTime(TimeSpan deadline)
    {
        var remaining = deadline - settings.ElapsedSinceCreation;
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }

    /// <summary>Repeats a call once if its token may have been replaced since the call began.</summary>
    private async Task<TReply> RunWithCurrentTokenAsync<TReply>(
        CallAttempt<TReply> attempt,
        CallPolicy policy,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await RunAttemptsAsync(attempt, policy, cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection) when (settings.MayNeedNewToken(rejection.ErrorCode))
        {
            return await RunAttemptsAsync(attempt, policy, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<TReply> RunAttemptsAsync<TReply>(
        CallAttempt<TReply> attempt,
        CallPolicy policy,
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
                connection = await TryGetConnectionAsync(policy.Deadline, policy.FailsFast, cancellationToken)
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
                if (connections.UninitializedCluster is TReply status)
                {
                    return status; // GetCluster also works on a member that belongs to no cluster.
                }

                continue;
            }

            // An infinite timeout is negative, so the deadline does not shorten it.
            var remaining = GetRemainingTime(policy.Deadline);
            var attemptTimeout = remaining < policy.AttemptTimeout ? remaining : policy.AttemptTimeout;
            OrdoClientTelemetry.RecordRetries(wasSent ? 1 : 0);
            try
            {
                var reply = await connection
                    .Channel.RunAsync(attempt, attemptTimeout, policy.IsWatch, cancellationToken)
                    .ConfigureAwait(false);
                ReportSuccessUnlessLocalRead(connection, policy);
                return reply;
            }
            catch (MemberCallException failure)
            {
                wasSent |= failure.WasRequestSent;
                lastMemberError = failure.Problem is not null ? failure.Message : lastMemberError;
                if (failure is { StatusCode: StatusCode.DeadlineExceeded, WasRequestSent: true })
                {
                    lastMemberError ??=
                        $"{connection.Address.Authority} was reachable, but the call timed out. Check that the cluster "
                        + "has a quorum.";
                }

                try
                {
                    policy.OnFailure?.Invoke(failure);
                }
                catch (OrdoOutcomeUnknownException)
                {
                    // This write cannot be retried. Still report the failure, so that later calls use another member.
                    // Blame the member for a timeout only if it had at least StallTimeout to respond.
                    ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout < settings.StallTimeout);
                    throw;
                }

                if (failure.ToRejectionOrNull() is { } rejection)
                {
                    ReportSuccessUnlessLocalRead(connection, policy);
                    throw rejection;
                }

                ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout == remaining);

                // Delay only after an error reply. After a connection failure, the connection manager applies its own
                // backoff.
                if (failure.Problem is not null)
                {
                    await DelayBeforeRetryAsync(failure, retryCount++, policy.Deadline, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
        }
    }

    /// <exception cref="OrdoUnavailableException">The retry policy allows no further attempt.</exception>
    private Task DelayBeforeRetryAsync(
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
    public async Task<MemberConnection?> TryGetConnectionAsync(
        TimeSpan deadline,
        bool failsFast,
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
                $"No member completed the request {WithinTimeoutPhrase}. Last error: {connections.LastFailureMessage}",
                connections.ConnectFailures.Values.FirstOrDefault()
            );
        }

        if (failsFast && !connections.IsConnectedOrCanTrySoon)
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

    private static bool IsLocalRead(object? request) =>
        request
            is GetClusterRequest
                or GetCurrentUserRequest
                or GetSequenceRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or ListSequencesRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or GetIdempotencyKeyRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or PreviewNumberRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or GetTopicRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or ListTopicsRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or GetLockRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or ListLocksRequest { ReadLevel: Protocol.V1.ReadLevel.Local }
                or GetQuotasRequest { ReadLevel: Protocol.V1.ReadLevel.Local };

    private void ReportSuccessUnlessLocalRead(MemberConnection connection, CallPolicy policy)
    {
        if (!policy.IsLocalRead)
        {
            connections.ReportCallSuccess(connection);
        }
    }

    /// <summary>
    /// Reports a failed attempt to the connection manager. A transport failure closes the connection. Error replies
    /// close it only after several in a row.
    /// </summary>
    private void ReportCallFailure(MemberConnection connection, MemberCallException failure, bool isCallerDeadline)
    {
        if (failure.Problem is not null)
        {
            connections.ReportUnavailableResponse(connection);
        }
        else if (!isCallerDeadline || failure.StatusCode != StatusCode.DeadlineExceeded)
        {
            // Disconnect after any transport failure, except when the caller's own deadline expired. In that case, the
            // member may be healthy and merely had too little time.
            connections.Disconnect(connection, failure.Message);
        }
    }

    /// <summary>
    /// Waits for the retry backoff. Streams without a deadline call this method before they reconnect.
    /// </summary>
    public Task DelayBeforeRetryAsync(int retryCount, CancellationToken cancellationToken) =>
        Task.Delay(settings.RetryPolicy.GetDelay(retryCount), settings.Clock, cancellationToken);
}
