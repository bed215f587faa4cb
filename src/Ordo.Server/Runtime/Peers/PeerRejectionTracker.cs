using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// Which peers are refused at the moment, and when that is worth a line. Calls may come from several threads.
/// </summary>
internal sealed class PeerRejectionTracker(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, LogThrottle> _logThrottles = [];
    private readonly Dictionary<MemberId, string> _rejectionReasonsByPeer = [];

    /// <summary>Why the peer with the lowest number among those refused is so; null when none is.</summary>
    public string? CurrentReason
    {
        get
        {
            lock (_lock)
            {
                return _rejectionReasonsByPeer.Count == 0
                    ? null
                    : _rejectionReasonsByPeer.MinBy(pair => pair.Key.Value).Value;
            }
        }
    }

    /// <summary>
    /// Notes what was said to a peer, null when nothing stands against it. Gives whether it is worth a warning.
    /// </summary>
    public bool RecordHandshakeResult(MemberId peer, HandshakeRejection? rejection)
    {
        peer = peer.WithoutGeneration; // A later life starts with a clean slate.
        lock (_lock)
        {
            if (rejection is null or { IsTransient: true })
            {
                _rejectionReasonsByPeer.Remove(peer);
                return false;
            }

            _rejectionReasonsByPeer[peer] = rejection.Reason;
            if (!_logThrottles.TryGetValue(peer, out var throttle))
            {
                _logThrottles[peer] = throttle = new LogThrottle(time);
            }

            return throttle.TryAcquireLogPermit(rejection.Reason);
        }
    }
}
