using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>Tracks a node's outstanding requests. Each callback runs once, with the response or with null.</summary>
/// <remarks>Null means that the peer timed out, is unreachable, or is not in the ring.</remarks>
internal sealed class RequestTracker(NodeContext context)
{
    private readonly Dictionary<ulong, PendingRequest> _pendingRequests = [];
    private readonly Queue<(Instant Due, ulong RequestId)> _timeoutQueue = new();
    private readonly List<ulong> _failedRequestIds = [];

    // Request IDs start at a random number, so that a delayed response from before a restart does not match a new
    // request.
    private ulong _lastRequestId = context.Random.NextUInt64() >> 1;

    /// <summary>Called with the peer of a failed request, before the request's callback.</summary>
    public Action<NodeRef> OnPeerUnresponsive { get; set; } = _ => { };

    /// <summary>Called with a peer that is not in the ring, before the request's callback.</summary>
    public Action<NodeRef> OnPeerNotOnRing { get; set; } = _ => { };

    /// <summary>The earliest time at which a request can time out.</summary>
    public Instant NextDeadline => _timeoutQueue.TryPeek(out var first) ? first.Due : Instant.DistantFuture;

    /// <summary>Sends a request to a specific node.</summary>
    /// <param name="createRequest">Creates the request from its request ID.</param>
    /// <param name="callback">Receives the response, or null on failure.</param>
    public void Send(NodeRef to, Func<ulong, RingRequest> createRequest, Action<RingResponse?> callback) =>
        StartRequest(
            new PendingRequest(to, createRequest(++_lastRequestId), acceptsAnyNode: false, (_, response) =>
                callback(response)
            )
        );

    /// <summary>Sends a request that any node at an address may answer.</summary>
    /// <param name="createRequest">Creates the request from its request ID.</param>
    /// <param name="callback">Receives the responder and the response, which is null on failure.</param>
    public void SendToAddress(
        string address,
        Func<ulong, RingRequest> createRequest,
        Action<NodeRef, RingResponse?> callback
    ) =>
        StartRequest(
            new PendingRequest(
                NodeRef.WithUnknownId(address),
                createRequest(++_lastRequestId),
                acceptsAnyNode: true,
                callback
            )
        );

    /// <summary>
    /// Passes a response to the callback of its request. If the request was for a specific node and another node
    /// responded, the request fails. The intended node then no longer exists at that address.
    /// </summary>
    public void HandleResponse(NodeRef from, RingResponse response)
    {
        if (!_pendingRequests.Remove(response.RequestId, out var pending))
        {
            return;
        }

        if (response is NotOnRingResponse || (pending.To != from && !pending.AcceptsAnyNodeAtAddress))
        {
            OnPeerNotOnRing(pending.To);
            OnPeerUnresponsive(pending.To);
            pending.Callback(pending.To, null);
        }
        else
        {
            pending.Callback(from, response);
        }
    }

    /// <summary>Fails all outstanding requests to an unreachable address.</summary>
    public void OnConnectionLost(string address)
    {
        _failedRequestIds.Clear();
        foreach (var (requestId, pending) in _pendingRequests)
        {
            if (pending.To.Address == address)
            {
                _failedRequestIds.Add(requestId);
            }
        }

        foreach (var requestId in _failedRequestIds.ToArray())
        {
            FailRequest(requestId);
        }
    }

    /// <summary>Resends requests that have timed out, and fails those that have no attempts left.</summary>
    public void Tick()
    {
        while (_timeoutQueue.TryPeek(out var first) && first.Due <= context.Now)
        {
            _timeoutQueue.Dequeue();
            if (!_pendingRequests.TryGetValue(first.RequestId, out var pending))
            {
                continue;
            }

            if (pending.AttemptCount < context.Options.MaxRequestAttempts)
            {
                SendAttempt(pending);
            }
            else
            {
                FailRequest(first.RequestId);
            }
        }
    }

    private void StartRequest(PendingRequest pending)
    {
        _pendingRequests.Add(pending.Request.RequestId, pending);
        SendAttempt(pending);
    }

    private void SendAttempt(PendingRequest pending)
    {
        pending.AttemptCount++;
        _timeoutQueue.Enqueue((context.Now + context.Options.ResponseTimeout, pending.Request.RequestId));
        context.Send(pending.To, pending.Request);
    }

    private void FailRequest(ulong requestId)
    {
        if (_pendingRequests.Remove(requestId, out var pending))
        {
            OnPeerUnresponsive(pending.To);
            pending.Callback(pending.To, null);
        }
    }

    private sealed class PendingRequest(
        NodeRef to,
        RingRequest request,
        bool acceptsAnyNode,
        Action<NodeRef, RingResponse?> callback
    )
    {
        public NodeRef To => to;

        public bool AcceptsAnyNodeAtAddress => acceptsAnyNode;

        public RingRequest Request => request;

        public Action<NodeRef, RingResponse?> Callback => callback;

        public int AttemptCount { get; set; }
    }
}
