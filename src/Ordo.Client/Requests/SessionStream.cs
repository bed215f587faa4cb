using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>One session and its stream: up to <see cref="RequestWindow.Capacity"/> callers at a time.</summary>
/// <remarks>
/// Callers put their requests into the window; one pump at a time sends what gathered while it sent the frame before,
/// and a loop takes the answers. When the stream breaks, everything that waits is sent again over the next one with its
/// number, and the cluster does each number once. Everything that is shared changes under one lock; callers are told
/// outside it.
/// </remarks>
internal sealed partial class SessionStream : IThreadPoolWorkItem
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(250);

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

    /// <summary>The session, to end it; 0 when there is none.</summary>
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

    /// <summary>Takes a request. False when the window is full, or the client is closed.</summary>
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
            runInline = _requestWindow.Count == 1 && _outcomeCountInLastReplyFrame <= 1; // The first of many who were told together is alone for a moment only.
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

    /// <summary>Ends the wait of a caller whose token was cancelled.</summary>
    public void CancelRequest(PendingRequest request)
    {
        Exception exception;
        lock (_lock)
        {
            if (!ReferenceEquals(_requestWindow.Find(request.RequestNumber), request))
            {
                return; // It has ended.
            }

            if (request.UnresolvedAttemptCount == 0)
            {
                RemoveRequest(request);
                exception = new OperationCanceledException(
                    "The wait was cancelled before the request had left: nothing was done.",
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
    /// Ends requests whose time is over, sends again what is due, and leaves a member that does not answer.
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
            _connectionManager.ReportFailureAndDisconnect(stalledConnection, "it leaves requests without an answer.");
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

    /// <summary>Takes those requests out of the window for which <paramref name="getFailure"/> has an exception.</summary>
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
            ? new OrdoUnavailableException("The client was closed before the request had left.")
            : new OrdoOutcomeUnknownException(
                $"The client was closed while the request was under way: {request.OutcomeUnknownPhrase}."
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
        if (_connectionManager.ClusterMismatchError is { } clusterMismatch && request.UnresolvedAttemptCount == 0)
        {
            return clusterMismatch;
        }

        var timeoutPhrase = $"within {_settings.CallTimeout.TotalSeconds:0.###} s";
        return request.UnresolvedAttemptCount == 0
            ? new OrdoUnavailableException(
                $"No member took the request {timeoutPhrase}: none of it was done. Last: {request.LastUnavailableMessage ?? _connectionManager.LastFailureMessage}"
            )
            : new OrdoOutcomeUnknownException(
                request.IdempotencyKey is null
                    ? $"The outcome was not seen {timeoutPhrase}: {request.OutcomeUnknownPhrase}. Give requests a key to be able to ask again."
                    : $"The outcome was not seen {timeoutPhrase}: {request.OutcomeUnknownPhrase}. Ask again with the same key to learn it."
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
