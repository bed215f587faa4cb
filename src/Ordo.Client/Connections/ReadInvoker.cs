using System.Runtime.CompilerServices;
using Google.Protobuf.WellKnownTypes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Makes reads, and retries them on any member until their deadline.</summary>
/// <remarks>Long polls and the starts of response streams also use <see cref="RetryAsync"/>.</remarks>
internal sealed class ReadInvoker(
    MemberConnectionManager connections,
    ClientSettings settings,
    CancellationToken closingToken
)
{
    public static readonly UnaryRpc<GetClusterRequest, Cluster> GetClusterRpc = static (member, request, options) =>
        member.Cluster.GetClusterAsync(request, options);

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
        var policy = new ReadPolicy(DeadlineForNewCall, settings.StallTimeout) { IsLocalRead = IsLocalRead(request) };
        return await RetryAsync((member, token) => member.SendAsync(method, request, token), policy, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Describes the cluster. If no known member is reachable, the call fails without waiting for its deadline.
    /// </summary>
    public async Task<Cluster> GetClusterFailFastAsync(CancellationToken cancellationToken)
    {
        ThrowIfClosed();
        var policy = new ReadPolicy(DeadlineForNewCall, settings.StallTimeout) { FailsFast = true, IsLocalRead = true };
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
        var policy = new ReadPolicy(DeadlineForNewCall + wait, settings.StallTimeout + wait)
        {
            IsWatch = wait > TimeSpan.Zero,
        };
        return RetryAsync(PollAsync, policy, cancellationToken);

        Task<TReply> PollAsync(MemberChannel member, CancellationToken token) =>
            member.SendAsync(method, createRequest(GetRemainingTime(waitUntil).ToProto()), token);
    }

    /// <summary>Repeats an attempt until it succeeds or is rejected, or until the policy ends the call.</summary>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    /// <exception cref="OrdoRejectedException">The request was rejected.</exception>
    public async Task<TReply> RetryAsync<TReply>(
        CallAttempt<TReply> attempt,
        ReadPolicy policy,
        CancellationToken cancellationToken
    )
    {
        if (!policy.IsWatch && connections.SwitchedOffError is { } error)
        {
            throw error;
        }

        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        try
        {
            return await RunAttemptsAsync(attempt, policy, linkedSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new OrdoUnavailableException("The client was closed before the call completed.", canceled);
        }
    }

    /// <summary>Repeats a call of an endless read until the cluster is available again.</summary>
    public async Task<T> RetryThroughOutagesAsync<T>(
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellationToken
    )
    {
        for (var failureCount = 0; ; failureCount++)
        {
            try
            {
                return await call(cancellationToken).ConfigureAwait(false);
            }
            catch (OrdoException failure)
                when (failure is OrdoUnavailableException or OrdoOutcomeUnknownException
                    && connections.PermanentError is null
                )
            {
                await DelayBeforeRetryAsync(failureCount, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Makes one brief attempt to close sessions or leases. Those that stay open expire later.</summary>
    public Task SendClosingRequestsAsync<TRequest>(UnaryRpc<TRequest, Empty> method, IEnumerable<TRequest> requests) =>
        Task.WhenAll(
            requests.Select(request =>
                connections.TryCallAsync(method, request, settings.CloseSessionTimeout, CancellationToken.None)
            )
        );

    private string WithinTimeoutPhrase => $"within {settings.CallTimeout.TotalSeconds:0.###} s";

    public TimeSpan GetRemainingTime(TimeSpan deadline)
    {
        var remaining = deadline - settings.ElapsedSinceCreation;
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }

    private async Task<TReply> RunAttemptsAsync<TReply>(
        CallAttempt<TReply> attempt,
        ReadPolicy policy,
        CancellationToken cancellationToken
    )
    {
        string? memberError = null;
        var retryCount = 0;
        var wasSent = false;
        var hasRetriedWithNewToken = false;
        while (true)
        {
            MemberConnection? connection;
            try
            {
                connection = await TryGetConnectionAsync(policy.Deadline, policy.FailsFast, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (OrdoUnavailableException failure)
                when (memberError is not null && connections.PermanentError is null)
            {
                // A member's error, such as a lost quorum, is more useful than the connection error that followed.
                throw CreateTimeoutException(memberError, failure);
            }
            catch (OrdoRejectedException rejection) when (TryUseNewToken(rejection.ErrorCode))
            {
                continue;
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
            var mustEndLongCall = policy.IsWatch || policy.IsStream;
            connection = mustEndLongCall ? connection.BeginLongCall() : connection;
            try
            {
                var waitKind = policy.IsWatch ? WaitKind.Watch : WaitKind.Repeatable;
                var reply = await connection
                    .Channel.RunAsync(attempt, attemptTimeout, waitKind, cancellationToken)
                    .ConfigureAwait(false);
                ReportSuccessUnlessLocalRead(connection, policy);
                mustEndLongCall &= !policy.IsStream;
                return reply;
            }
            catch (MemberCallException failure) when (failure.ToRejectionOrNull() is not null)
            {
                ReportSuccessUnlessLocalRead(connection, policy);
                if (!TryUseNewToken(failure.ErrorCode))
                {
                    throw failure.ToRejectionOrNull()!;
                }
            }
            catch (MemberCallException failure) when (failure.Problem is not null)
            {
                (wasSent, memberError) = (true, failure.Message);
                connections.ReportUnavailableRead(connection);
                await DelayBeforeRetryAsync(failure, retryCount++, policy.Deadline, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (MemberCallException failure)
            {
                wasSent |= failure.WasRequestSent;
                memberError ??= failure is { IsTimeout: true, WasRequestSent: true }
                    ? MemberCallException.TimeoutAdvice
                    : null;

                // If the caller's own deadline has expired, the member may be healthy and merely had too little time.
                var hadLittleTime = failure.WasQueued || (failure.IsTimeout && attemptTimeout == remaining);
                if (!failure.WasInterrupted && !hadLittleTime)
                {
                    connections.Disconnect(connection, failure.Message);
                }

                // The connection manager backs off only before it replaces the main connection.
                if (connection.IsExtra)
                {
                    await DelayBeforeRetryAsync(failure, retryCount++, policy.Deadline, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
            finally
            {
                if (mustEndLongCall)
                {
                    connection.Channel.EndLongCall();
                }
            }
        }

        // Allows one more attempt if the token may have been replaced since the call began.
        bool TryUseNewToken(OrdoErrorCode? code)
        {
            var mayRetry = settings.MayNeedNewToken(code) && !hasRetriedWithNewToken;
            hasRetriedWithNewToken |= mayRetry;
            return mayRetry;
        }
    }

    private OrdoUnavailableException CreateTimeoutException(string lastError, Exception? cause) =>
        new($"No member completed the call {WithinTimeoutPhrase}. Last error: {lastError}", cause);

    /// <exception cref="OrdoUnavailableException">The retry policy allows no further attempt.</exception>
    private Task DelayBeforeRetryAsync(
        Exception failure,
        int retryCount,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        var remaining = GetRemainingTime(deadline);
        return settings.RetryPolicy.AllowsRetry(remaining)
            ? Task.Delay(settings.RetryPolicy.GetDelay(retryCount, remaining), settings.Clock, cancellationToken)
            : throw CreateTimeoutException(failure.Message, failure);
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
            throw CreateTimeoutException(
                connections.LastFailureMessage,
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

    private void ReportSuccessUnlessLocalRead(MemberConnection connection, ReadPolicy policy)
    {
        if (!policy.IsLocalRead)
        {
            connections.ReportReadSuccess(connection);
        }
    }

    /// <summary>
    /// Waits for the retry backoff. Streams without a deadline call this method before they reconnect.
    /// </summary>
    public Task DelayBeforeRetryAsync(int retryCount, CancellationToken cancellationToken) =>
        Task.Delay(settings.RetryPolicy.GetDelay(retryCount), settings.Clock, cancellationToken);
}
