namespace Ordo.Client.Requests;

/// <summary>The requests of one session that wait for an answer, by number.</summary>
/// <remarks>Not safe for several threads: its lane has the lock.</remarks>
internal sealed class RequestWindow
{
    /// <summary>How many numbers, from the lowest awaited one on, may be in use.</summary>
    /// <remarks>The cluster keeps no more answers for one session (proto/ordo/v1/sequences.proto).</remarks>
    public const int Capacity = 1024;

    private readonly PendingRequest?[] _requests = new PendingRequest?[Capacity];

    /// <summary>The lowest number that is awaited; the next one when none is.</summary>
    public ulong LowestPendingRequestNumber { get; private set; } = 1;

    public ulong NextRequestNumber { get; private set; } = 1;
    public int Count { get; private set; }
    public bool HasCapacity => NextRequestNumber - LowestPendingRequestNumber < Capacity;

    /// <summary>Takes a request in and gives it its number.</summary>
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
    }

    /// <summary>The request of a number; null when it no longer waits, or never did.</summary>
    public PendingRequest? Find(ulong number) =>
        number >= LowestPendingRequestNumber && number < NextRequestNumber ? _requests[number % Capacity] : null;

    public bool Remove(PendingRequest request)
    {
        if (!ReferenceEquals(Find(request.RequestNumber), request))
        {
            return false;
        }

        _requests[request.RequestNumber % Capacity] = null;
        Count--;
        while (
            LowestPendingRequestNumber < NextRequestNumber && _requests[LowestPendingRequestNumber % Capacity] is null
        )
        {
            LowestPendingRequestNumber++;
        }

        return true;
    }
}
