using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>Tracks recent rejections, so that a retransmitted start message is reported only once.</summary>
internal sealed class RejectionReportDeduplicator
{
    /// <summary>
    /// The maximum number of remembered rejections, which limits memory use during a flood of start messages. A
    /// rejection that was evicted may be reported again.
    /// </summary>
    private const int MaxEntries = 256;

    /// <summary>
    /// How long a rejection is remembered. The time exceeds the 2.5 seconds for which a client retries a start message,
    /// so the retries are not reported again.
    /// </summary>
    private static readonly TimeSpan EntryLifetime = TimeSpan.FromSeconds(3);

    private readonly HashSet<(PeerEndPoint From, StopAndWaitStartMessage Start)> _entries = [];
    private readonly Queue<(Instant AddedAt, PeerEndPoint From, StopAndWaitStartMessage Start)> _expiryQueue = new();

    public bool TryAdd(Instant now, PeerEndPoint from, StopAndWaitStartMessage start)
    {
        while (
            _expiryQueue.TryPeek(out var oldest)
            && (now - oldest.AddedAt > EntryLifetime || _expiryQueue.Count == MaxEntries)
        )
        {
            _expiryQueue.Dequeue();
            _entries.Remove((oldest.From, oldest.Start));
        }

        if (!_entries.Add((from, start)))
        {
            return false;
        }

        _expiryQueue.Enqueue((now, from, start));
        return true;
    }
}
