using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Sends up to <see cref="RequestWindow.Capacity"/> concurrent requests over one gRPC stream. The requests are numbered
/// within a client session, which the cluster uses to deduplicate retries.
/// </summary>
/// <remarks>
/// Callers add their requests to a <see cref="RequestWindow"/>. A send loop batches all requests that arrived during
/// its previous write, and a receive loop handles the replies. If the stream breaks, the next stream resends every
/// pending request with its original number. The cluster executes each numbered request only once. One lock protects
/// all shared state. The callers' tasks are completed outside that lock.
/// </remarks>
internal sealed partial class SessionStream : IThreadPoolWorkItem
{
    private readonly MemberConnectionManager _connectionManager;
    private readonly ClientSettings _settings;
    private readonly Lock _lock = new();
    private readonly RequestWindow _requestWindow = new();
    private readonly RequestFrameBuilder _frameBuilder = new();
    private readonly List<PendingRequest> _dueRetries = [];
    private readonly CancellationToken _clientClosingToken;
    private IClientStreamWriter<NextFrame>? _requestStream;
    private ulong _sessionId;
    private ulong _nextRequestNumberToSend = 1;
    private int _scheduledRetryCount;
    private int _outcomeCountInLastReplyFrame;
    private int _resentRequestCountInFrame;
    private long _lastReplyAt;
    private bool _isSessionLost;
    private bool _isMovingToNewConnection;
    private bool _isSendLoopRunning;
    private bool _isReceiveLoopRunning;
    private bool _isClosed;
    private MemberConnection? _connection;
    private Task _receiveLoopTask = Task.CompletedTask;

    public SessionStream(MemberConnectionManager connections, ClientSettings settings, CancellationToken closingToken)
    {
        _connectionManager = connections;
        _settings = settings;
        _clientClosingToken = closingToken;
    }

    /// <summary>The ID of the session, or 0 if none is open.</summary>
    public ulong SessionId => _sessionId;

    public Task ReceiveLoopTask => _receiveLoopTask;

    public int PendingRequestCount
    {
        get
        {
            lock (_lock)
            {
                return _requestWindow.Count;
            }
        }
    }

    public bool IsIdle => PendingRequestCount == 0;

    /// <summary>Adds a request. Returns false if the window is full or the client is closed.</summary>
    public bool TryAddRequest(PendingRequest request)
    {
        bool startSendLoop;
        bool runInline;
        lock (_lock)
        {
            if (_isClosed || !_requestWindow.HasCapacity)
            {
                return false;
            }

            _requestWindow.Add(request);

            // Send immediately on this thread only if there seems to be a single caller. If the last batch of replies
            // completed several calls, more requests are likely to follow, and it is better to batch them.
            runInline = _requestWindow.Count == 1 && _outcomeCountInLastReplyFrame <= 1;
            if (_requestWindow.Count == 1)
            {
                _lastReplyAt = _settings.Clock.GetTimestamp();
            }

            if (!_isReceiveLoopRunning)
            {
                _isReceiveLoopRunning = true;
                _receiveLoopTask = DetachedExecutionContext.RunAsync(RunReceiveLoopAndHandleFaultAsync);
            }

            startSendLoop = _requestStream is not null && !_isSendLoopRunning && !_isSessionLost;
            _isSendLoopRunning |= startSendLoop;
        }

        if (startSendLoop)
        {
            StartSendLoop(runInline);
        }

        return true;
    }

    /// <summary>Ends the wait of a caller whose token was canceled.</summary>
    public void CancelRequest(PendingRequest request)
    {
        Exception exception;
        lock (_lock)
        {
            if (!ReferenceEquals(_requestWindow.Find(request.RequestNumber), request))
            {
                return; // The request has already completed.
            }

            if (request.UnresolvedAttemptCount == 0)
            {
                RemoveRequest(request);
                exception = new OperationCanceledException(
                    "The call was canceled before its request was executed. Nothing was changed in the cluster.",
                    request.CancellationToken
                );
            }
            else
            {
                exception = request.DetachCallerAndCreateException();
            }
        }

        request.FailCallerTask(exception);
    }

    /// <summary>
    /// Fails expired requests, sends the retries that are due, and disconnects from a stalled member.
    /// </summary>
    public void ProcessTimeoutsAndRetries(long now)
    {
        List<(PendingRequest Request, Exception Failure)>? failed = null;
        MemberConnection? stalledConnection = null;
        var startSendLoop = false;
        lock (_lock)
        {
            if (_requestWindow.Count == 0)
            {
                return;
            }

            // The stall check below misses a dead member if every request expires before the stall timeout.
            _connection?.Channel.StallDetector?.ExpectResponse();
            failed = RemoveFailedRequestsLocked(
                static (stream, request, now) =>
                    request.Deadline <= now ? stream.CreateTimeoutException(request) : null,
                now
            );
            if (_requestStream is not null && _requestWindow.Count > 0)
            {
                stalledConnection =
                    _settings.Clock.GetElapsedTime(_lastReplyAt, now) > _settings.StallTimeout ? _connection : null;
                startSendLoop = CollectDueRetries(now) && !_isSendLoopRunning && !_isSessionLost;
                _isSendLoopRunning |= startSendLoop;
            }
        }

        FailRequests(failed);
        if (stalledConnection is not null)
        {
            _connectionManager.ReportFailureAndDisconnect(stalledConnection, "The member has stopped responding.");
        }

        if (startSendLoop)
        {
            StartSendLoop(runInline: false);
        }
    }

    public void Close()
    {
        List<(PendingRequest Request, Exception Failure)>? failed;
        lock (_lock)
        {
            _isClosed = true;
            failed = RemoveFailedRequestsLocked(static (_, request, _) => CreateClosedException(request), now: 0);
        }

        FailRequests(failed);
    }

    /// <summary>Removes each request for which <paramref name="getFailure"/> returns an exception.</summary>
    private List<(PendingRequest Request, Exception Failure)>? RemoveFailedRequestsLocked(
        Func<SessionStream, PendingRequest, long, Exception?> getFailure,
        long now
    )
    {
        List<(PendingRequest, Exception)>? failed = null;
        for (
            var number = _requestWindow.LowestPendingRequestNumber;
            number < _requestWindow.NextRequestNumber;
            number++
        )
        {
            if (
                _requestWindow.Find(number) is { } request
                && getFailure(this, request, now) is { } failure
                && RemoveRequest(request)
            )
            {
                (failed ??= []).Add((request, failure));
            }
        }

        return failed;
    }

    private static OrdoException CreateClosedException(PendingRequest request) =>
        request.UnresolvedAttemptCount == 0
            ? new OrdoUnavailableException("The client was closed before the request was executed.")
            : new OrdoOutcomeUnknownException(
                $"The client was closed while the request was in flight: {request.OutcomeUnknownPhrase}."
            );

    private static void FailRequests(List<(PendingRequest Request, Exception Failure)>? failed)
    {
        foreach (var (request, failure) in failed ?? [])
        {
            request.SetException(failure);
        }
    }

    private OrdoException CreateTimeoutException(PendingRequest request)
    {
        if (_connectionManager.PermanentError is { } permanentError && request.UnresolvedAttemptCount == 0)
        {
            return permanentError;
        }

        var timeoutPhrase = $"within {_settings.CallTimeout.TotalSeconds:0.###} s";
        return request.UnresolvedAttemptCount == 0
            ? new OrdoUnavailableException(
                $"No member accepted the request {timeoutPhrase}. Nothing was changed in the cluster. Last error: "
                    + $"{request.LastUnavailableMessage ?? _connectionManager.LastFailureMessage}"
            )
            : new OrdoOutcomeUnknownException(
                request.IdempotencyKey is null
                    ? $"No result arrived {timeoutPhrase}: {request.OutcomeUnknownPhrase}. "
                        + "Use an idempotency key to make a retry safe."
                    : $"No result arrived {timeoutPhrase}: {request.OutcomeUnknownPhrase}. "
                        + "Retry with the same idempotency key to get the result."
            );
    }

    private bool RemoveRequest(PendingRequest request)
    {
        if (request.RetryAt != 0)
        {
            _scheduledRetryCount--;
        }

        return _requestWindow.Remove(request);
    }
}
