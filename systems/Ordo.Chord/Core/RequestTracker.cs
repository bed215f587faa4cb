using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Core;

/// <summary>The open questions of a node; each ends once, with its reply or with null.</summary>
/// <remarks>Null means that the node asked is silent, out of reach or no part of the ring.</remarks>
internal sealed class RequestTracker(NodeContext context)
{
    private readonly Dictionary<ulong, PendingRequest> _pendingRequests = [];
    private readonly Queue<(Instant Due, ulong RequestId)> _timeoutQueue = new();
    private readonly List<ulong> _failedRequestIds = [];
    private ulong _lastRequestId = context.Random.NextUInt64() >> 1; // Answers to an earlier life of this node find no question.

    /// <summary>Called with each node that did not answer, before the question ends.</summary>
    public Action<NodeRef> OnPeerUnresponsive { get; set; } = _ => { };

    /// <summary>Called with each node that is on no ring, before the question ends.</summary>
    public Action<NodeRef> OnPeerNotOnRing { get; set; } = _ => { };

    /// <summary>When the next question is to be sent again or given up; at the earliest.</summary>
    public Instant NextDeadline => _timeoutQueue.TryPeek(out var first) ? first.Due : Instant.DistantFuture;

    /// <summary>Asks a node.</summary>
    /// <param name="createRequest">Makes the question with the number it gets.</param>
    /// <param name="callback">What follows: the reply, or null.</param>
    public void Send(NodeRef to, Func<ulong, RingRequest> createRequest, Action<RingResponse?> callback) =>
        StartRequest(
            new PendingRequest(to, createRequest(++_lastRequestId), acceptsAnyNode: false, (_, response) =>
                callback(response)
            )
        );

    /// <summary>Asks whichever node there is at an address.</summary>
    /// <param name="createRequest">Makes the question with the number it gets.</param>
    /// <param name="callback">What follows: who answered and what, or null.</param>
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
    /// Ends the question of a reply; one from another node at the same address means that the one asked is gone.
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

    /// <summary>Ends all questions to an address that cannot be reached.</summary>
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

    /// <summary>Sends again what is due, and gives up what was sent often enough.</summary>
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
