using Ordo.Primitives;

namespace Ordo.Server.Etcd;

/// <summary>
/// Decides how long a batch waits for more commands. The cost of a put hardly depends on its size, so larger batches
/// increase throughput.
/// </summary>
/// <remarks>
/// Clients often send their next request as soon as they receive a response. The next batch therefore waits for as many
/// new requests as the previous batch contained. It waits no longer than the previous put took, so the added latency is
/// at most that of one put. The policy counts requests, because one command can contain many requests.
/// </remarks>
internal sealed class EtcdBatchLingerPolicy
{
    private const int MinCallersToLinger = 8;

    /// <summary>Limits the wait after an unusually slow put, such as one during an etcd election.</summary>
    private static readonly TimeSpan MaxLinger = TimeSpan.FromMilliseconds(10);

    private int _lastRequestCount;
    private Instant _lastSentAt;
    private int _expectedRequestCount;
    private Instant _lingerUntil;

    /// <summary>Returns the time until which to wait for more commands, or null to send the batch now.</summary>
    public Instant? GetLingerDeadline(Instant now, int pendingRequests) =>
        _expectedRequestCount >= MinCallersToLinger && pendingRequests < _expectedRequestCount && now < _lingerUntil
            ? _lingerUntil
            : null;

    /// <summary>Records that a batch was sent. After a full batch, the remaining commands do not wait.</summary>
    public void OnBatchSent(Instant now, int requests, bool wasFull) =>
        (_lastRequestCount, _lastSentAt) = (wasFull ? 0 : requests, now);

    /// <summary>
    /// Records that the last batch was read back from etcd. The next batch now starts to wait for commands.
    /// </summary>
    public void OnBatchCommitted(Instant now, int pendingRequests) =>
        (_expectedRequestCount, _lingerUntil) = (
            _lastRequestCount + pendingRequests,
            Instant.Min(now + (now - _lastSentAt), now + MaxLinger)
        );
}
