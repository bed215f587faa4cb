using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>Tracks recent rejections, so that a retransmitted start message is reported only once.</summary>
internal sealed class RejectionReportDeduplicator
{
    /// <summary>Limits memory use during a flood. An evicted rejection may be reported again.</summary>
    private const int MaxEntries = 256;

    /// <summary>Longer than the 2.5 seconds for which a client retries a start message.</summary>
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
