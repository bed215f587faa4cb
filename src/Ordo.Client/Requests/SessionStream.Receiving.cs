using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>The loop: connect, open the session, send again what waits, take answers, and over again.</summary>
internal sealed partial class SessionStream
{
    private readonly Queue<(PendingRequest Request, IdRange Ids, Exception? Failure)> _undeliveredOutcomes = new();
    private int _openSessionRetryCount;

    /// <summary>
    /// Runs the loop; when a fault of this library breaks it, who waits is told, and the next request starts it again.
    /// </summary>
    private async Task RunReceiveLoopAndHandleFaultAsync()
    {
        var receiveTask = ConnectAndReceiveLoopAsync();
        await receiveTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!receiveTask.IsCompletedSuccessfully)
        {
            FailAllAfterFault(receiveTask.Exception?.InnerException);
        }
    }

    private async Task ConnectAndReceiveLoopAsync()
    {
        while (UpdateReceiveLoopRunningFlag())
        {
            if (await _connectionManager.TryGetOrCreateConnectionAsync().ConfigureAwait(false) is not { } connection)
            {
                FailRequestsIfNoUsableMember();
                continue;
            }

            try
            {
                await OpenStreamAndReceiveRepliesAsync(connection).ConfigureAwait(false);
            }
            catch (Exception failure)
                when (_clientClosingToken.IsCancellationRequested
                    && failure is MemberCallException or OperationCanceledException
                )
            {
                return;
            }
            catch (MemberCallException failure)
            {
                _connectionManager.ReportFailureAndDisconnect(connection, failure.Message);
            }
            finally
            {
                OnStreamClosed();
            }
        }
    }

    private void FailAllAfterFault(Exception? fault)
    {
        List<(PendingRequest Request, Exception Failure)>? pending;
        (PendingRequest Request, IdRange Ids, Exception? Failure)[] completed;
        lock (_lock)
        {
            _isReceiveLoopRunning = false; // The next request starts the loop again, which must not find what is told below.
            completed = [.. _undeliveredOutcomes]; // Before the fault.
            _undeliveredOutcomes.Clear();
            pending = RemoveFailedRequestsLocked(
                (_, request, _) =>
                    request.UnresolvedAttemptCount == 0
                        ? new OrdoUnavailableException(
                            "The client failed before the request had left. Ask again, and report the inner exception.",
                            fault
                        )
                        : new OrdoOutcomeUnknownException(
                            $"The client failed while the request was under way: {request.OutcomeUnknownPhrase}. Report the inner exception.",
                            fault
                        ),
                now: 0
            );
        }

        foreach (var (request, ids, failure) in completed)
        {
            CompleteRequest(request, ids, failure);
        }

        FailRequests(pending);
    }

    /// <summary>Whether somebody waits; otherwise the loop has ended, and the next request starts it again.</summary>
    private bool UpdateReceiveLoopRunningFlag()
    {
        lock (_lock)
        {
            _isReceiveLoopRunning =
                _requestWindow.Count > 0 && !_isClosed && !_clientClosingToken.IsCancellationRequested;
            return _isReceiveLoopRunning;
        }
    }

    /// <summary>Serves over one connection until its stream ends, mostly with a <see cref="MemberCallException"/>.</summary>
    private async Task OpenStreamAndReceiveRepliesAsync(MemberConnection connection)
    {
        if (_sessionId == 0 && !await TryOpenSessionAsync(connection).ConfigureAwait(false))
        {
            return;
        }

        using var call = connection.Channel.OpenNextIdStream(_clientClosingToken);
        OnStreamOpened(connection, call.RequestStream);
        try
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                if (!HandleReplyFrame(call.ResponseStream.Current, connection))
                {
                    return; // The session has ended, and nothing waits in it any more: a new one on a new stream.
                }
            }
        }
        catch (RpcException failure)
        {
            throw new MemberCallException(failure);
        }
        catch (ObjectDisposedException disposed)
        {
            // Somebody found the member broken, or this stream did.
            throw new MemberCallException(StatusCode.Unavailable, "its connection was closed.", disposed);
        }

        throw new MemberCallException(StatusCode.Unavailable, "it ended the stream.");
    }

    /// <summary>
    /// Opens the session; false when the member answers that it does not, and after a pause the loop comes again.
    /// </summary>
    /// <remarks>Such a connection is sound, and stays, so that nobody else's calls suffer.</remarks>
    private async Task<bool> TryOpenSessionAsync(MemberConnection connection)
    {
        try
        {
            _sessionId = (
                await connection
                    .Channel.CallUnaryAsync(
                        UnaryCallInvoker.OpenSessionRpc,
                        new OpenSessionRequest(),
                        _settings.StallTimeout,
                        _clientClosingToken
                    )
                    .ConfigureAwait(false)
            ).SessionId;
            _openSessionRetryCount = 0;
            _connectionManager.ReportCallSuccess(connection);
            return true;
        }
        catch (MemberCallException failure) when (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
        {
            _connectionManager.ReportCallSuccess(connection);
            FailUnsentRequests(rejection);
        }
        catch (MemberCallException failure) when (failure.ReasonCode.Length > 0)
        {
            _connectionManager.ReportUnavailableResponse(connection);
            await Task.Delay(ComputeRetryDelay(_openSessionRetryCount++), _settings.Clock, _clientClosingToken)
                .ConfigureAwait(false);
        }

        return false;
    }

    private void OnStreamOpened(MemberConnection connection, IClientStreamWriter<NextFrame> stream)
    {
        bool startSendLoop;
        lock (_lock)
        {
            _connection = connection;
            _requestStream = stream;
            _lastReplyAt = _settings.Clock.GetTimestamp();
            _nextRequestNumberToSend = _requestWindow.LowestPendingRequestNumber; // Everything that waits goes out again.
            for (
                var number = _requestWindow.LowestPendingRequestNumber;
                number < _requestWindow.NextRequestNumber;
                number++
            )
            {
                if (_requestWindow.Find(number) is { RetryAt: > 0 } request)
                {
                    request.RetryAt = 0;
                }
            }

            _scheduledRetryCount = 0;
            _dueRetries.Clear();
            startSendLoop = !_isSendLoopRunning;
            _isSendLoopRunning = true;
        }

        if (startSendLoop)
        {
            StartSendLoop(runInline: true);
        }
    }

    /// <summary>
    /// Forgets the stream, and ends what was sent in a session that has ended: it cannot be asked for again.
    /// </summary>
    private void OnStreamClosed()
    {
        List<(PendingRequest Request, Exception Failure)>? failed = null;
        lock (_lock)
        {
            _requestStream = null;
            _connection = null;
            if (_isSessionLost)
            {
                _isSessionLost = false;
                _sessionId = 0;
                failed = RemoveFailedRequestsLocked(
                    static (_, request, _) =>
                        request.UnresolvedAttemptCount > 0 ? CreateSessionEndedException(request) : null,
                    now: 0
                );
            }
        }

        FailRequests(failed);
    }

    /// <summary>
    /// Takes the answers of one frame, and tells the callers; false when the stream is to end, for a new session.
    /// </summary>
    private bool HandleReplyFrame(NextReplyFrame frame, MemberConnection connection)
    {
        var isUnavailable = false;
        bool keepStreamOpen;
        lock (_lock)
        {
            _lastReplyAt = _settings.Clock.GetTimestamp();
            foreach (var item in frame.Items)
            {
                if (_requestWindow.Find(item.Number) is { } request)
                {
                    HandleReply(request, item);
                    isUnavailable |= request.RetryAt != 0;
                }
            }

            _outcomeCountInLastReplyFrame = _undeliveredOutcomes.Count;
            keepStreamOpen = !_isSessionLost || HasRequestsInFlight();
        }

        if (_undeliveredOutcomes.Count > 0)
        {
            _connectionManager.ReportCallSuccess(connection);
        }
        else if (isUnavailable)
        {
            _connectionManager.ReportUnavailableResponse(connection);
        }

        DeliverQueuedOutcomes();
        return keepStreamOpen;
    }

    private void DeliverQueuedOutcomes()
    {
        while (_undeliveredOutcomes.TryDequeue(out var completion)) // Taken out before: a request that was told may be another caller's already.
        {
            CompleteRequest(completion.Request, completion.Ids, completion.Failure);
        }
    }

    private static void CompleteRequest(PendingRequest request, in IdRange ids, Exception? failure)
    {
        if (failure is null)
        {
            request.SetResult(ids);
        }
        else
        {
            request.SetException(failure);
        }
    }

    private void HandleReply(PendingRequest request, NextItemReply item)
    {
        switch ((StatusCode)item.Code)
        {
            case StatusCode.OK:
                RemoveRequest(request);
                _undeliveredOutcomes.Enqueue((request, ProtocolMapper.ToIdRange(item), null));
                break;
            case StatusCode.Unavailable:
                request.UnresolvedAttemptCount--;
                request.LastUnavailableMessage = item.Detail;
                ScheduleRetry(request);
                break;
            case StatusCode.InvalidArgument when request.Payload is not null: // All else that a member could refuse so was checked here.
                request.UnresolvedAttemptCount--;
                request.LastUnavailableMessage ??=
                    "A member runs a version that knows no topics. Update it, then they can be used.";
                ScheduleRetry(request);
                break;
            case StatusCode.FailedPrecondition when item.Reason == ProtocolMapper.SessionNotFoundReasonCode:
                _isSessionLost = true;
                request.UnresolvedAttemptCount--;
                if (request.UnresolvedAttemptCount > 0)
                {
                    RemoveRequestAndQueueFailure(request, CreateSessionEndedException(request));
                }

                break;
            case StatusCode.FailedPrecondition when item.Reason == ProtocolMapper.ResponseDiscardedReasonCode:
                RemoveRequestAndQueueFailure(
                    request,
                    new OrdoOutcomeUnknownException(
                        $"The cluster no longer has the answer of the request: {request.OutcomeUnknownPhrase}. Give requests a key to be able to ask again."
                    )
                );
                break;
            default:
                FailOrRetryAfterErrorReply(request, item);
                break;
        }
    }

    // A refusal that the cluster does not keep says only that this copy of the request was not done. While others may
    // be under way, it is asked again with the same number, as it is when nothing is known.
    private void FailOrRetryAfterErrorReply(PendingRequest request, NextItemReply item)
    {
        if (
            ProtocolMapper.ToRejectedExceptionOrNull((StatusCode)item.Code, item.Reason, item.Detail)
            is not { } rejection
        )
        {
            ScheduleRetry(request);
        }
        else if (
            ProtocolMapper.IsRejectionStoredInSession(rejection.ErrorCode)
            || --request.UnresolvedAttemptCount <= 0
        )
        {
            RemoveRequestAndQueueFailure(request, rejection);
        }
        else
        {
            ScheduleRetry(request);
        }
    }

    private void RemoveRequestAndQueueFailure(PendingRequest request, Exception failure)
    {
        if (RemoveRequest(request))
        {
            _undeliveredOutcomes.Enqueue((request, default, failure));
        }
    }

    private bool HasRequestsInFlight()
    {
        for (
            var number = _requestWindow.LowestPendingRequestNumber;
            number < _requestWindow.NextRequestNumber;
            number++
        )
        {
            if (_requestWindow.Find(number) is { UnresolvedAttemptCount: > 0, RetryAt: 0 })
            {
                return true;
            }
        }

        return false;
    }

    private void ScheduleRetry(PendingRequest request)
    {
        if (request.RetryAt == 0)
        {
            _scheduledRetryCount++;
        }

        var delay = ComputeRetryDelay(request.RetryCount++);
        request.RetryAt =
            _settings.Clock.GetTimestamp() + (long)(delay.TotalSeconds * _settings.Clock.TimestampFrequency);
    }

    /// <summary>A random pause below a bound that doubles with each repeat before.</summary>
    private TimeSpan ComputeRetryDelay(int retryCount)
    {
        var maxSeconds = Math.Min(
            InitialRetryDelay.TotalSeconds * (1 << Math.Min(retryCount, 10)),
            MaxRetryDelay.TotalSeconds
        );
        return TimeSpan.FromSeconds(maxSeconds * (0.5 + (_settings.Random.NextDouble() / 2)));
    }

    /// <summary>
    /// Ends what waits when no member can be used any more; where only trust is missing, what was sent waits for it.
    /// </summary>
    private void FailRequestsIfNoUsableMember()
    {
        if (_connectionManager.ClusterMismatchError is not { } clusterMismatch)
        {
            if (_connectionManager.CertificateTrustError is { } trustError)
            {
                FailUnsentRequests(trustError);
            }

            return;
        }

        List<(PendingRequest Request, Exception Failure)>? failed;
        lock (_lock)
        {
            failed = RemoveFailedRequestsLocked(
                (_, request, _) =>
                    request.UnresolvedAttemptCount == 0 ? clusterMismatch : CreateNoUsableMemberException(request),
                now: 0
            );
        }

        FailRequests(failed);
    }

    private void FailUnsentRequests(OrdoException error)
    {
        List<(PendingRequest Request, Exception Failure)>? failed;
        lock (_lock)
        {
            failed = RemoveFailedRequestsLocked(
                (_, request, _) => request.UnresolvedAttemptCount == 0 ? error : null,
                now: 0
            );
        }

        FailRequests(failed);
    }

    private static OrdoOutcomeUnknownException CreateNoUsableMemberException(PendingRequest request) =>
        new(
            $"No member of the cluster is left while the outcome of the request is not known: {request.OutcomeUnknownPhrase}. Give requests a key to be able to ask again."
        );

    private static OrdoOutcomeUnknownException CreateSessionEndedException(PendingRequest request) =>
        new(
            $"The session of the request ended while its outcome was not known: {request.OutcomeUnknownPhrase}. Give requests a key to be able to ask again."
        );
}
