using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>
/// Remembers recently rejected files. A client retries a rejected file several times, but the user should see only one
/// report.
/// </summary>
internal sealed class RejectionReportDeduplicator
{
    /// <summary>
    /// The maximum number of remembered rejections, which limits memory use during a flood of start messages. A
    /// rejection that was evicted may be reported again.
    /// </summary>
    private const int MaxEntries = 256;

    /// <summary>
    /// How long to remember a rejection. A client retries for 2.5 seconds. This time is longer, so the retries cause no
    /// further reports.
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
