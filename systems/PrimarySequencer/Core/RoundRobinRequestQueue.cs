namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>The primary's queue. It yields one batch of requests from each server in rotation.</summary>
internal sealed class RoundRobinRequestQueue
{
    public const int MaxBatchSize = 128;

    private readonly Dictionary<int, SortedSet<long>> _requestIdsByServer = [];
    private readonly Queue<int> _roundRobinOrder = [];

    public bool IsEmpty => _roundRobinOrder.Count == 0;

    /// <summary>
    /// Adds a request. Returns false if the request is already queued, or if too many requests from the same server are
    /// queued.
    /// </summary>
    public bool TryEnqueue(int server, long requestId)
    {
        if (!_requestIdsByServer.TryGetValue(server, out var requests))
        {
            requests = _requestIdsByServer[server] = [];
            _roundRobinOrder.Enqueue(server);
        }

        return requests.Count < PendingRequestTable.MaxRequests && requests.Add(requestId);
    }

    public (int Server, IReadOnlyList<long> RequestIds) DequeueBatch()
    {
        var server = _roundRobinOrder.Dequeue();
        var requests = _requestIdsByServer[server];
        var batch = requests.Take(MaxBatchSize).ToList();
        requests.ExceptWith(batch);
        if (requests.Count > 0)
        {
            _roundRobinOrder.Enqueue(server);
        }
        else
        {
            _requestIdsByServer.Remove(server);
        }

        return (server, batch);
    }

    public void Clear()
    {
        _requestIdsByServer.Clear();
        _roundRobinOrder.Clear();
    }
}
