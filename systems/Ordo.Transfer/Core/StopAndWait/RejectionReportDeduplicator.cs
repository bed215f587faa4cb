using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>
/// Which refusals were told just now: a client repeats a start that has no answer, and one word about it is enough.
/// </summary>
internal sealed class RejectionReportDeduplicator
{
    /// <summary>How many are known: more in this time are somebody's game, and are told again.</summary>
    private const int MaxEntries = 256;

    /// <summary>Clients repeat a start for two and a half seconds.</summary>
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
