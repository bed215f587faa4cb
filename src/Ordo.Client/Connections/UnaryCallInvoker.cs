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
        return await InvokeAsync(method, request, DeadlineForNewCall, CallKind.Read, cancellationToken)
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
        CallKind kind,
        CancellationToken cancellationToken
    )
    {
        // A write that cannot be resent to another member waits for as long as its member is alive.
        var attemptTimeout = kind == CallKind.UnrepeatableWrite ? settings.CallTimeout : settings.StallTimeout;
        var policy = new CallPolicy(deadline, attemptTimeout) { Kind = kind, IsLocalRead = IsLocalRead(request) };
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
    /// <exception cref="OrdoUnavailableException">The request had no effect, and a retry may succeed.</exception>
    /// <exception cref="OrdoRejectedException">The request was rejected and had no effect.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The write may have taken effect.</exception>
    public async Task<TReply> RetryAsync<TReply>(
        CallAttempt<TReply> attempt,
        CallPolicy policy,
        CancellationToken cancellationToken
    )
    {
        if (!policy.IsWatch && connections.SwitchedOffError is { } error)
        {
            throw error;
        }

        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        var history = new FailedAttempts(policy.Kind);
        try
        {
            return await RunAttemptsAsync(attempt, policy, history, linkedSource.Token).ConfigureAwait(false);
        }
        catch (OrdoException failure) when (history.Outcome.MayHaveTakenEffect)
        {
            throw history.Outcome.ToException(failure);
        }
        catch (OperationCanceledException canceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (canceled.InnerException is MemberCallException abandonedAttempt)
            {
                history.Add(abandonedAttempt);
            }

            var closed = new OrdoUnavailableException("The client was closed before the call completed.", canceled);
            throw history.Outcome.ToException(closed);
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
                    : $"The call was not sent, because earlier writes did not complete {WithinTimeoutPhrase}.",
                canceled
            );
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
        CallPolicy policy,
        FailedAttempts history,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            MemberConnection? connection;
            try
            {
                connection = await TryGetConnectionAsync(policy.Deadline, policy.FailsFast, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (OrdoUnavailableException failure)
                when (history.LastMemberError is { } memberError && connections.PermanentError is null)
            {
                // A member's error, such as a lost quorum, is more useful than the connection error that followed.
                throw CreateTimeoutException(memberError, failure);
            }
            catch (OrdoRejectedException rejection) when (TryUseNewToken(rejection.ErrorCode, history))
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
            OrdoClientTelemetry.RecordRetries(history.WasSent ? 1 : 0);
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
                history.Add(failure);
                if (FindRejection(failure, policy.Kind) is { } rejection)
                {
                    ReportSuccessUnlessLocalRead(connection, policy);
                    if (TryUseNewToken(failure.ErrorCode, history))
                    {
                        continue;
                    }

                    throw rejection;
                }

                // The attempt of an unrepeatable write always lasts until the deadline, which does not excuse a stall.
                var isUnrepeatable = policy.Kind == CallKind.UnrepeatableWrite;
                var isCallerDeadline = isUnrepeatable ? remaining < settings.StallTimeout : attemptTimeout == remaining;
                ReportCallFailure(connection, failure, isCallerDeadline);
                if (isUnrepeatable && history.Outcome.MayHaveTakenEffect)
                {
                    throw new OrdoOutcomeUnknownException(failure.Message, failure);
                }

                // After a failure of the transport, the connection manager applies its own backoff.
                if (failure.Problem is not null)
                {
                    await DelayBeforeRetryAsync(failure, history.RetryCount++, policy.Deadline, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>Returns the error if resending the same request is pointless, and otherwise null.</summary>
    private static OrdoException? FindRejection(MemberCallException failure, CallKind kind) =>
        kind == CallKind.SessionWrite && failure.ErrorCode is { } code && code.RequiresNewSession()
            ? new OrdoRejectedException(code, SessionWriteInvoker.SessionLostMessage, failure)
            : failure.ToRejectionOrNull();

    /// <summary>Allows one more attempt if the token may have been replaced since the call began.</summary>
    private bool TryUseNewToken(OrdoErrorCode? code, FailedAttempts history) =>
        settings.MayNeedNewToken(code) && ++history.RejectedTokenCount == 1;

    private OrdoUnavailableException CreateTimeoutException(string lastError, Exception? cause) =>
        new($"No member completed the call {WithinTimeoutPhrase}. Last error: {lastError}", cause);

    /// <exception cref="OrdoUnavailableException">The retry policy allows no further attempt.</exception>
    public Task DelayBeforeRetryAsync(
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

    /// <summary>What the failed attempts of one call have shown.</summary>
    private sealed class FailedAttempts(CallKind kind)
    {
        public WriteOutcome Outcome { get; private set; }
        public bool WasSent { get; private set; }
        public string? LastMemberError { get; private set; }
        public int RetryCount { get; set; }
        public int RejectedTokenCount { get; set; }

        public void Add(MemberCallException failure)
        {
            WasSent |= failure.WasRequestSent;
            if (kind != CallKind.Read)
            {
                Outcome = Outcome.AfterSending().AfterFailedCall(failure, hasSession: kind == CallKind.SessionWrite);
            }

            if (failure.Problem is not null)
            {
                LastMemberError = failure.Message;
            }
            else if (failure is { StatusCode: StatusCode.DeadlineExceeded, WasRequestSent: true })
            {
                LastMemberError ??= "The call timed out at a reachable member. Check that the cluster has a quorum.";
            }
        }
    }
}
