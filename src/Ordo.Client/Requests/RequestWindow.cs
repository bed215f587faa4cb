namespace Ordo.Client.Requests;

/// <summary>A sliding window of the pending requests of one session, indexed by request number.</summary>
internal sealed class RequestWindow
{
    /// <summary>
    /// The size of the window. For example, while request 1 is pending, the client can send requests up to number
    /// 1,024.
    /// </summary>
    /// <remarks>The cluster stores at most this many responses for one session.</remarks>
    public const int Capacity = 1024;

    /// <summary>
    /// The window is also full when its payloads reach this size. A burst of large messages would otherwise exceed a
    /// member's memory for requests.
    /// </summary>
    private const int MaxPayloadBytes = 4 * 1024 * 1024;

    private readonly PendingRequest?[] _requests = new PendingRequest?[Capacity];

    /// <summary>
    /// The request number of the oldest pending request, or <see cref="NextRequestNumber"/> if the window is empty.
    /// </summary>
    public ulong LowestPendingRequestNumber { get; private set; } = 1;

    public ulong NextRequestNumber { get; private set; } = 1;
    public int Count { get; private set; }
    public int PayloadBytes { get; private set; }
    public bool HasCapacity =>
        NextRequestNumber - LowestPendingRequestNumber < Capacity && PayloadBytes < MaxPayloadBytes;

    /// <summary>Adds a request and assigns it the next request number.</summary>
    public void Add(PendingRequest request)
    {
        if (!HasCapacity)
        {
            throw new InvalidOperationException("The window is full.");
        }

        request.RequestNumber = NextRequestNumber;
        _requests[NextRequestNumber % Capacity] = request;
        NextRequestNumber++;
        Count++;
        PayloadBytes += request.PayloadBytes;
    }

    /// <summary>Returns the pending request with this number, or null.</summary>
    public PendingRequest? Find(ulong number) =>
        number >= LowestPendingRequestNumber && number < NextRequestNumber ? _requests[number % Capacity] : null;

    /// <summary>Lists the pending requests, oldest first. The caller may remove requests meanwhile.</summary>
    public IEnumerable<PendingRequest> ListRequests()
    {
        for (var number = LowestPendingRequestNumber; number < NextRequestNumber; number++)
        {
            if (Find(number) is { } request)
            {
                yield return request;
            }
        }
    }

    /// <summary>Returns the group that awaits the reply with this number, or null if it has no request left.</summary>
    public RequestGroup? FindGroup(ulong itemNumber)
    {
        // An item has the number of its last request, which may have timed out before the others.
        for (var number = itemNumber; number >= LowestPendingRequestNumber && number < NextRequestNumber; number--)
        {
            if (Find(number) is { } request)
            {
                return request.Outcome.IsAwaitingReply && request.Group.LastNumber == itemNumber ? request.Group : null;
            }
        }

        return null;
    }

    public bool Remove(PendingRequest request)
    {
        if (!ReferenceEquals(Find(request.RequestNumber), request))
        {
            return false;
        }

        _requests[request.RequestNumber % Capacity] = null;
        Count--;
        PayloadBytes -= request.PayloadBytes;
        while (
            LowestPendingRequestNumber < NextRequestNumber && _requests[LowestPendingRequestNumber % Capacity] is null
        )
        {
            LowestPendingRequestNumber++;
        }

        return true;
    }
}
