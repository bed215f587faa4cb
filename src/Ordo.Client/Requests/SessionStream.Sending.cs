using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>The send loop, which writes pending requests to the gRPC stream in batches called frames.</summary>
internal sealed partial class SessionStream
{
    // On the thread pool, the send loop is queued behind the callers that have just received results. Those callers can
    // therefore add their next requests first, and the loop sends the requests in one batch.
    void IThreadPoolWorkItem.Execute() => _ = SendLoopAsync();

    [MemberNotNullWhen(true, nameof(_requestStream))]
    private bool CanSend => _requestStream is not null && !_isSessionLost && !_mustReplaceStream && !IsThrottled;

    /// <summary>Returns true if the caller must start the send loop after it has released the lock.</summary>
    private bool TryClaimSendLoop()
    {
        var hasWork = _nextRequestNumberToSend < EndOfSendableRequests || _dueRetries.Count > 0;
        var mustStart = hasWork && CanSend && !_isSendLoopRunning;
        _isSendLoopRunning |= mustStart;
        return mustStart;
    }

    private void StartSendLoop(bool runInline)
    {
        // With only one caller there is nothing to batch, so send on the caller's thread to avoid a thread switch.
        if (runInline)
        {
            _ = SendLoopAsync();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>
    /// Sends until nothing is left. Only the thread that sets <see cref="_isSendLoopRunning"/> starts this loop.
    /// </summary>
    private async Task SendLoopAsync()
    {
        var faulted = true;
        try
        {
            while (BuildNextFrame() is var (frame, stream))
            {
                try
                {
                    await stream.WriteAsync(frame).ConfigureAwait(false);
                    OrdoClientTelemetry.RecordRetries(_resentRequestCountInFrame);
                }
                catch (Exception failure)
                    when (failure
                            is RpcException
                                or OperationCanceledException
                                or InvalidOperationException
                                or IOException
                                or HttpRequestException
                    )
                {
                    if (!ContinueSendingIfStreamReplaced(stream))
                    {
                        break;
                    }
                }
            }

            faulted = false;
        }
        finally
        {
            if (faulted)
            {
                OnSendLoopFaulted();
            }
        }
    }

    /// <summary>
    /// Decides whether the send loop continues after a failed write. Returns true if a new stream has replaced the
    /// failed one. The receive loop reports the failure.
    /// </summary>
    private bool ContinueSendingIfStreamReplaced(IClientStreamWriter<ExecuteRequest> failedStream)
    {
        lock (_lock)
        {
            _isSendLoopRunning = _requestStream is not null && _requestStream != failedStream;
            return _isSendLoopRunning;
        }
    }

    /// <summary>Closes the connection, so that a new stream repeats all pending requests.</summary>
    /// <remarks>
    /// The send loop failed because of a bug in this library. Its last frame may or may not have been sent.
    /// </remarks>
    private void OnSendLoopFaulted()
    {
        MemberConnection? connection;
        lock (_lock)
        {
            _isSendLoopRunning = false;
            connection = _connection;
        }

        if (connection is not null)
        {
            _connectionManager.Disconnect(
                connection,
                "The client failed to send a request for IDs because of a bug in Ordo.Client."
            );
        }
    }

    /// <summary>Returns the next frame to send, or null after marking the send loop as stopped.</summary>
    private (ExecuteRequest Frame, IClientStreamWriter<ExecuteRequest> Stream)? BuildNextFrame()
    {
        lock (_lock)
        {
            if (!CanSend)
            {
                _isSendLoopRunning = false;
                return null;
            }

            _resentRequestCountInFrame = 0;
            _frameBuilder.Reset(_sessionId, _requestWindow.LowestPendingRequestNumber);
            foreach (var request in _dueRetries)
            {
                if (
                    ReferenceEquals(_requestWindow.Find(request.RequestNumber), request)
                    && request.RetryAt != 0
                    && _frameBuilder.HasCapacityFor(request)
                )
                {
                    AddToFrame(request);
                }
            }

            _dueRetries.Clear();
            for (var end = EndOfSendableRequests; _nextRequestNumberToSend < end; _nextRequestNumberToSend++)
            {
                // A request that awaits a reply was sent in the group of an earlier one.
                if (_requestWindow.Find(_nextRequestNumberToSend) is { IsAwaitingReply: false } request)
                {
                    if (!_frameBuilder.HasCapacityFor(request))
                    {
                        break; // This frame is full, so the request is sent in the next frame.
                    }

                    AddToFrame(request);
                }
            }

            if (_frameBuilder.Frame.Items.Count > 0)
            {
                return (_frameBuilder.Frame, _requestStream);
            }

            _isSendLoopRunning = false;
            return null;
        }
    }

    /// <summary>Adds one item for a request and for the other requests of its group.</summary>
    private void AddToFrame(PendingRequest request)
    {
        var group = request.UnresolvedAttemptCount > 0 ? request.Group : FormGroup(request);
        for (var number = group.FirstNumber; number <= group.LastNumber; number++)
        {
            if (_requestWindow.Find(number) is { } grouped)
            {
                RecordAttempt(grouped, group);
            }
        }

        _frameBuilder.Add(request);
    }

    private RequestGroup FormGroup(PendingRequest first)
    {
        var lastNumber = first.RequestNumber;
        while (_settings.MergeIdRequests && _requestWindow.Find(lastNumber + 1) is { } next && first.CanMergeWith(next))
        {
            lastNumber++;
        }

        return new RequestGroup(first.RequestNumber, lastNumber, _frameBuilder.Nonce);
    }

    private void RecordAttempt(PendingRequest request, RequestGroup group)
    {
        UpdateDeadline(request);
        _resentRequestCountInFrame += request.WasSent ? 1 : 0;
        _scheduledRetryCount -= request.RetryAt != 0 ? 1 : 0;
        request.RetryAt = 0;
        request.Group = group;
        request.WasSent = true;
        request.IsHeldBack = false;
        request.IsAwaitingReply = true;
        request.UnresolvedAttemptCount++;
    }

    /// <summary>Collects the requests whose retry delay has passed.</summary>
    private void CollectDueRetries(long now)
    {
        if (_scheduledRetryCount == 0)
        {
            return;
        }

        _dueRetries.Clear();
        for (
            var number = _requestWindow.LowestPendingRequestNumber;
            number < _requestWindow.NextRequestNumber;
            number++
        )
        {
            if (_requestWindow.Find(number) is { RetryAt: > 0 } request && request.RetryAt <= now)
            {
                _dueRetries.Add(request);
            }
        }
    }
}
