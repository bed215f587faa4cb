using Ordo.Transfer.Core;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Ensures that only the latest session of each sender stores files.</summary>
/// <remarks>
/// After reconnecting, a sender repeats the offers of all files whose outcome it does not know. The new session checks
/// whether each file is already stored. If the old session could still store a file after that check, the file would be
/// stored twice.
/// </remarks>
internal sealed class LatestSessionRegistry
{
    private readonly Dictionary<PeerEndPoint, IncomingFileWorker> _latestWorkerByPeer = [];

    /// <summary>Registers a session. After this returns, the sender's previous session stores no more files.</summary>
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
