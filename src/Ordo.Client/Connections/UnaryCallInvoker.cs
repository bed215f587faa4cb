using Grpc.Core;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Calls with one answer: tried on one member after another until the client's time-out.</summary>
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

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    public TimeSpan DeadlineForNewCall => settings.ElapsedSinceCreation + settings.CallTimeout;

    /// <summary>A read, which may be asked any number of times.</summary>
    public async Task<TReply> InvokeReadAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        ObjectDisposedException.ThrowIf(closingToken.IsCancellationRequested, typeof(OrdoClient));
        return await InvokeAsync(method, request, DeadlineForNewCall, static _ => { }, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// The cluster as a member describes it; that none answers is told as soon as all that are known have failed.
    /// </summary>
    public async Task<DescribeReply> DescribeClusterFailFastAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(closingToken.IsCancellationRequested, typeof(OrdoClient));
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
                        or OrdoErrorCode.MessageNotFound
            )
        {
            return null;
        }
    }

    /// <summary>
    /// Asks until there is an answer; who does not wait is told at once when all members have failed.
    /// </summary>
    /// <param name="onFailure">
    /// Hears of each attempt that failed or was given up, and may end the trying with an exception.
    /// </param>
    /// <exception cref="OrdoUnavailableException">
    /// There is none; what failed attempts left open is for the caller to say.
    /// </exception>
    /// <exception cref="OrdoRejectedException">The request was rejected.</exception>
    public async Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<MemberCallException> onFailure,
        CancellationToken cancellationToken,
        bool waitForReady = true
    )
    {
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closingToken);
        try
        {
            return await InvokeWithRetriesAsync(method, request, deadline, onFailure, waitForReady, linkedSource.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            if (canceled.InnerException is MemberCallException abandonedAttempt)
            {
                onFailure(abandonedAttempt);
            }

            cancellationToken.ThrowIfCancellationRequested();
            throw new OrdoUnavailableException("The client was closed before the call had an outcome.", canceled);
        }
    }

    /// <summary>Waits until other calls are through the gate, as long as the call and the client may.</summary>
    public async Task WaitForSemaphoreAsync(
        SemaphoreSlim semaphore,
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        ObjectDisposedException.ThrowIf(closingToken.IsCancellationRequested, typeof(OrdoClient));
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
                    : $"Other calls were not done {WithinTimeoutPhrase}, and this one waited for them.",
                canceled
            );
        }
    }

    /// <summary>Ends sessions as far as that goes quickly.</summary>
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
            // The cluster ends an idle session by itself after a day.
        }
    }

    /// <summary>The connection for a call that stays open; null when an attempt to make one failed.</summary>
    /// <exception cref="OrdoUnavailableException">
    /// There is none within the time, or another attempt is of no use.
    /// </exception>
    /// <exception cref="OrdoRejectedException">Access was denied, or the members belong to another cluster.</exception>
    public async Task<MemberConnection?> GetStreamingConnectionAsync(
        TimeSpan deadline,
        CancellationToken cancellationToken
    )
    {
        ObjectDisposedException.ThrowIf(closingToken.IsCancellationRequested, typeof(OrdoClient));
        return await TryGetConnectionAsync(deadline, waitForReady: true, cancellationToken).ConfigureAwait(false);
    }

    private string WithinTimeoutPhrase => $"within {settings.CallTimeout.TotalSeconds:0.###} s";

    private TimeSpan GetRemainingTime(TimeSpan deadline)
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
        CancellationToken cancellationToken
    )
    {
        for (var wasSent = false; ; )
        {
            var connection = await TryGetConnectionAsync(deadline, waitForReady, cancellationToken)
                .ConfigureAwait(false);
            if (connection is null)
            {
                if (connections.BootstrappingDescribeReply is TReply bootstrappingReply)
                {
                    return bootstrappingReply; // To Describe, that is an answer; nothing else can be asked of such a member.
                }

                continue;
            }

            var remaining = GetRemainingTime(deadline);
            var attemptTimeout = remaining < settings.StallTimeout ? remaining : settings.StallTimeout;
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
                onFailure(failure);
                if (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
                {
                    ReportSuccessUnlessLocalRead(connection, request);
                    throw rejection;
                }

                ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout == remaining);
            }

            await DelayBeforeRetryAsync(deadline, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The connection; null when an attempt to make one failed, and an exception when another one is of no use.
    /// </summary>
    private async Task<MemberConnection?> TryGetConnectionAsync(
        TimeSpan deadline,
        bool waitForReady,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var remaining = GetRemainingTime(deadline);
        if (remaining == TimeSpan.Zero)
        {
            throw new OrdoUnavailableException(
                $"No member answered {WithinTimeoutPhrase}. Last: {connections.LastFailureMessage}"
            );
        }

        if (!waitForReady && !connections.IsConnectedOrCanTrySoon)
        {
            throw new OrdoUnavailableException($"No member answers. Last: {connections.LastFailureMessage}");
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
                && (connections.ClusterMismatchError ?? connections.CertificateTrustError) is { } fatalError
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
        // What a member says without asking the others does not show that it is of use.
        if (
            request
            is not (
                DescribeRequest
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
    /// Leaves a connection that failed, and lets a member that answers that it does not do it now be asked again.
    /// </summary>
    public void ReportCallFailure(MemberConnection connection, MemberCallException failure, bool isCallerDeadline)
    {
        if (failure.ReasonCode.Length > 0)
        {
            connections.ReportUnavailableResponse(connection);
        }
        else if (!isCallerDeadline || failure.StatusCode != StatusCode.DeadlineExceeded) // That a call's own time is over says nothing of the member.
        {
            connections.ReportFailureAndDisconnect(connection, failure.Message);
        }
    }

    public async Task DelayBeforeRetryAsync(TimeSpan deadline, CancellationToken cancellationToken)
    {
        var delay = RetryDelay * (0.5 + settings.Random.NextDouble());
        var remaining = GetRemainingTime(deadline);
        if (remaining > TimeSpan.Zero)
        {
            await Task.Delay(delay < remaining ? delay : remaining, settings.Clock, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
