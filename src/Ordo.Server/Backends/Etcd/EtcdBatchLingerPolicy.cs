using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// When the next batch of a member leaves: a put costs etcd the same whatever it holds, so callers share one.
/// </summary>
/// <remarks>Callers who are answered tend to ask again. The next batch waits for as many as the last one held, and no
/// longer than that one was under way: callers who do not come back cost the others one more put's time at
/// most.</remarks>
internal sealed class EtcdBatchLingerPolicy
{
    private const int MinCallersToLinger = 8; // Fewer wait for nobody.
    private static readonly TimeSpan MaxLinger = TimeSpan.FromMilliseconds(10); // A put that met an election says nothing of callers.

    private int _lastBatchSize;
    private Instant _lastSentAt;
    private int _expectedCommandCount;
    private Instant _lingerUntil;

    /// <summary>Until when so many commands wait for more; null when they go now.</summary>
    public Instant? GetLingerDeadline(Instant now, int pendingCount) =>
        _expectedCommandCount >= MinCallersToLinger && pendingCount < _expectedCommandCount && now < _lingerUntil
            ? _lingerUntil
            : null;

    /// <summary>A batch has left. When it had no room for all, the rest need not wait for its callers.</summary>
    public void OnBatchSent(Instant now, int commands, bool wasFull) =>
        (_lastBatchSize, _lastSentAt) = (wasFull ? 0 : commands, now);

    /// <summary>That batch is delivered, while so many commands wait.</summary>
    public void OnBatchCommitted(Instant now, int pendingCount) =>
        (_expectedCommandCount, _lingerUntil) = (
            _lastBatchSize + pendingCount,
            Instant.Min(now + (now - _lastSentAt), now + MaxLinger)
        );
}
