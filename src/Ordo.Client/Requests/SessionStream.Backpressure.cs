using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Slows a burst down to what the cluster accepts, without changing the order of its requests.</summary>
/// <remarks>
/// Requests that do not fit into the window wait in a backlog. If the cluster has no space for a response, it rejects
/// that request and all later ones. The stream then awaits its replies, and starts again at the oldest request. As in
/// TCP's slow start, it first sends one request, and raises that limit with each result. All members of this part
/// require the lock.
/// </remarks>
internal sealed partial class SessionStream
{
    private const int MaxBacklogCount = 1_000_000;

    /// <summary>The requests that wait for a number, oldest first. It is empty unless the window is full.</summary>
    private readonly LinkedList<PendingRequest> _backlog = [];

    /// <summary>How many requests may be sent, counted from the oldest pending one.</summary>
    private int _sendLimit = RequestWindow.Capacity;
    private long _lastProgressAt;
    private int _throttleCountSinceProgress;
    private long? _resumeSendingAt;

    private bool IsThrottled => _resumeSendingAt is not null;

    /// <summary>The lowest request number that cannot be sent yet.</summary>
    private ulong EndOfSendableRequests =>
        Math.Min(_requestWindow.NextRequestNumber, _requestWindow.LowestPendingRequestNumber + (ulong)_sendLimit);

    private void RecordProgress(int outcomeCount)
    {
        if (outcomeCount > 0)
        {
            _lastProgressAt = _lastReplyAt;
            _throttleCountSinceProgress = 0;
            _lostSessionCountSinceProgress = 0;
            _sendLimit = Math.Min(_sendLimit + outcomeCount, RequestWindow.Capacity);
            RefillWindow();
        }
    }

    private void RefillWindow()
    {
        while (_requestWindow.HasCapacity && _backlog.First?.Value is { } request)
        {
            RemoveRequest(request);
            _requestWindow.Add(request);
        }
    }

    /// <summary>Returns the deadline. A request that is held back does not time out while others complete.</summary>
    private long UpdateDeadline(PendingRequest request)
    {
        if (request.IsHeldBack)
        {
            request.Deadline = Math.Max(request.Deadline, _lastProgressAt + _settings.CallTimeoutInTimestampTicks);
        }

        return request.Deadline;
    }

    /// <summary>Handles an attempt that was not executed because the cluster had no space for its response.</summary>
    private void Throttle(PendingRequest request, ResponseItem item)
    {
        request.IsHeldBack = true;

        // The cluster waits for the rejected item's number, so that request must not disappear in a larger group.
        request.IsMergeable &= request.RequestNumber != item.RequestNumber;
        if (!IsThrottled)
        {
            var delay = _settings.RetryPolicy.GetDelay(_throttleCountSinceProgress++);
            _resumeSendingAt = _lastReplyAt + (long)(delay.TotalSeconds * _settings.Clock.TimestampFrequency);
        }
    }

    private void ResumeSendingIfDue(long now)
    {
        if (!IsThrottled || HasRequestsInFlight())
        {
            return;
        }

        _lastReplyAt = now; // The member owes no reply, so the pause must not count as a stall.
        if (_resumeSendingAt <= now)
        {
            _resumeSendingAt = null;
            _sendLimit = 1;
            RewindToOldestRequest();
        }
    }
}
