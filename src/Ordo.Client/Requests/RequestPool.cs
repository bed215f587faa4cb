using System.Collections.Concurrent;

namespace Ordo.Client.Requests;

/// <summary>Reuses request objects, so that a request for an ID does not allocate one.</summary>
internal sealed class RequestPool<TResult>
{
    // The pool keeps enough objects for a busy process. When the pool is full, it discards returned objects.
    private const int MaxIdleRequests = 4096;

    private readonly ConcurrentQueue<PendingRequest<TResult>> _idleRequests = new();
    private PendingRequest<TResult>? _fastPathIdleRequest;
    private int _idleRequestCount;

    public PendingRequest<TResult> Rent()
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

        return new PendingRequest<TResult>();
    }

    public void Return(PendingRequest<TResult> request)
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
