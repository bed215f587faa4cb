using System.Collections.Concurrent;

namespace Ordo.Client.Requests;

/// <summary>
/// Requests that wait for their next caller, so that asking for an id allocates nothing that lives on.
/// </summary>
internal sealed class RequestPool
{
    private const int MaxIdleRequests = 4096; // What a client with many callers has under way at once; more go to the collector.

    private readonly ConcurrentQueue<PendingRequest> _idleRequests = new();
    private PendingRequest? _fastPathIdleRequest;
    private int _idleRequestCount;

    public PendingRequest Rent()
    {
        if (Interlocked.Exchange(ref _fastPathIdleRequest, null) is { } fastItem)
        {
            return fastItem;
        }

        if (_idleRequests.TryDequeue(out var request))
        {
            Interlocked.Decrement(ref _idleRequestCount);
            return request;
        }

        return new PendingRequest(this);
    }

    public void Return(PendingRequest request)
    {
        if (Interlocked.CompareExchange(ref _fastPathIdleRequest, request, null) is null)
        {
            return;
        }

        if (Interlocked.Increment(ref _idleRequestCount) <= MaxIdleRequests)
        {
            _idleRequests.Enqueue(request);
        }
        else
        {
            Interlocked.Decrement(ref _idleRequestCount);
        }
    }
}
