namespace Ordo.Client.Requests;

/// <summary>The unary calls that are in the <see cref="RequestWindow"/>. Their scopes do not intersect.</summary>
/// <remarks>
/// Unary calls in flight can overtake each other. A call therefore enters only after the earlier ones of its
/// <see cref="CallScope"/> have ended, with all their retries.
/// </remarks>
internal sealed class SessionCalls
{
    /// <summary>
    /// Behind a typical proxy, the <see cref="Connections.LongCallRouter"/> keeps 32 streams free. This leaves some of
    /// those to probes and reads.
    /// </summary>
    public const int Capacity = 24;

    /// <summary>
    /// The timeout of an attempt allows only for its own upload, so calls overlap only while their total size takes a
    /// second on a slow link. A larger call is sent alone.
    /// </summary>
    public const int MaxRequestBytes = 128 * 1024;

    private readonly List<Batch> _calls = [];
    private int _requestBytes;

    public int Count => _calls.Count;

    /// <param name="throttleLimit">
    /// The calls use at most half of the <see cref="SendThrottle.Limit"/>, so that the stream is not starved.
    /// </param>
    public bool TryAdd(Batch call, int throttleLimit)
    {
        if (Count > 0 && !CanOverlap(call, throttleLimit))
        {
            return false;
        }

        _calls.Add(call);
        _requestBytes += call.RequestBytes;
        return true;
    }

    public void Remove(Batch call)
    {
        if (_calls.Remove(call))
        {
            _requestBytes -= call.RequestBytes;
        }
    }

    /// <summary>Returns the oldest call that can be sent now and has a number below this one, or null.</summary>
    public Batch? FindDue(ulong endOfSendableNumbers)
    {
        foreach (var call in _calls)
        {
            if (call is { Outcome.IsAwaitingReply: false, RetryAt: null } && call.RequestNumber < endOfSendableNumbers)
            {
                return call;
            }
        }

        return null;
    }

    private bool CanOverlap(Batch call, int throttleLimit) =>
        Count < Math.Min(Capacity, throttleLimit / 2)
        && _requestBytes + call.RequestBytes <= MaxRequestBytes
        && !_calls.Exists(earlier => earlier.Scope.Intersects(call.Scope));
}
