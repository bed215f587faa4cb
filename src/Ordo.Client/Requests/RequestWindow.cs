namespace Ordo.Client.Requests;

/// <summary>A sliding window of the pending batches of one session, indexed by request number.</summary>
internal sealed class RequestWindow
{
    /// <summary>
    /// The size of the window. For example, while request 1 is pending, the client can send requests up to number
    /// 1,024.
    /// </summary>
    /// <remarks>The cluster stores at most this many responses for one session.</remarks>
    public const int Capacity = 1024;

    /// <summary>
    /// The window is also full when its requests reach this size. A burst of large messages would otherwise exceed a
    /// member's memory for requests.
    /// </summary>
    private const int MaxRequestBytes = 4 * 1024 * 1024;

    /// <summary>The same holds for this many keys, document numbers and messages, however small they are.</summary>
    private const int MaxDistinctRequests = 4096;

    private readonly Batch?[] _batches = new Batch?[Capacity];
    private int _distinctRequestCount;

    /// <summary>
    /// The request number of the oldest pending batch, or <see cref="NextRequestNumber"/> if the window is empty.
    /// </summary>
    public ulong LowestPendingRequestNumber { get; private set; } = 1;

    public ulong NextRequestNumber { get; private set; } = 1;
    public int Count { get; private set; }
    public int RequestBytes { get; private set; }
    public Batch? Oldest => Find(LowestPendingRequestNumber);
    public bool HasFreeNumber => NextRequestNumber - LowestPendingRequestNumber < Capacity;
    public bool HasCapacity =>
        HasFreeNumber && RequestBytes < MaxRequestBytes && _distinctRequestCount < MaxDistinctRequests;

    /// <summary>Closes a batch, adds it, and assigns it the next request number.</summary>
    public void Add(Batch batch)
    {
        if (!HasFreeNumber)
        {
            throw new InvalidOperationException("The window is full.");
        }

        batch.Close();
        batch.RequestNumber = NextRequestNumber;
        _batches[NextRequestNumber % Capacity] = batch;
        NextRequestNumber++;
        Count++;
        RequestBytes += batch.RequestBytes;
        _distinctRequestCount += batch.DistinctRequestCount;
    }

    /// <summary>Returns the pending batch with this number, or null.</summary>
    public Batch? Find(ulong number) =>
        number >= LowestPendingRequestNumber && number < NextRequestNumber ? _batches[number % Capacity] : null;

    /// <summary>Lists the pending batches, oldest first. The caller may remove batches meanwhile.</summary>
    public IEnumerable<Batch> ListBatches()
    {
        for (var number = LowestPendingRequestNumber; number < NextRequestNumber; number++)
        {
            if (Find(number) is { } batch)
            {
                yield return batch;
            }
        }
    }

    public bool Remove(Batch batch)
    {
        if (!ReferenceEquals(Find(batch.RequestNumber), batch))
        {
            return false;
        }

        _batches[batch.RequestNumber % Capacity] = null;
        Count--;
        RequestBytes -= batch.RequestBytes;
        _distinctRequestCount -= batch.DistinctRequestCount;
        while (
            LowestPendingRequestNumber < NextRequestNumber && _batches[LowestPendingRequestNumber % Capacity] is null
        )
        {
            LowestPendingRequestNumber++;
        }

        return true;
    }
}
