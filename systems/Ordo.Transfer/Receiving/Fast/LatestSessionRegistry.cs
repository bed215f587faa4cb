using Ordo.Transfer.Core;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Which session of each sender is the latest: only that one stores files.</summary>
/// <remarks>
/// A sender that begins another session offers again what it has not heard of. Were the earlier session still storing,
/// a search for what is stored already could miss it.
/// </remarks>
internal sealed class LatestSessionRegistry
{
    private readonly Dictionary<PeerEndPoint, IncomingFileWorker> _latestWorkerByPeer = [];

    /// <summary>A session begins. When this returns the one before of that sender stores nothing more.</summary>
    public void RegisterAndSupersedePrevious(PeerEndPoint from, IncomingFileWorker worker)
    {
        IncomingFileWorker? previous;
        lock (_latestWorkerByPeer)
        {
            _latestWorkerByPeer.Remove(from, out previous);
            _latestWorkerByPeer.Add(from, worker);
        }

        previous?.MarkSuperseded();
    }

    public void Unregister(PeerEndPoint from, IncomingFileWorker worker)
    {
        lock (_latestWorkerByPeer)
        {
            if (_latestWorkerByPeer.TryGetValue(from, out var latest) && latest == worker)
            {
                _latestWorkerByPeer.Remove(from);
            }
        }
    }
}
