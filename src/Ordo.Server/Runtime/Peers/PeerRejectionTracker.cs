using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Shared;

namespace Ordo.Server.Runtime;

/// <summary>
/// Tracks which peers are currently rejected, and throttles the warnings about them. This class is thread-safe.
/// </summary>
internal sealed class PeerRejectionTracker(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, LogThrottle> _logThrottles = [];
    private readonly Dictionary<MemberId, string> _rejectionReasonsByPeer = [];

    /// <summary>
    /// Why this member currently rejects a peer's handshake, or null if it rejects no peer. If several peers are
    /// rejected, the one with the lowest ID is reported.
    /// </summary>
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
    /// Records the result of a handshake, where null means accepted. Returns whether to log a warning.
    /// </summary>
    public bool RecordHandshakeResult(MemberId peer, HandshakeRejection? rejection)
    {
        // Track the peer without its generation, the part of its ID that changes when its data directory is replaced. A
        // successful handshake can then clear a rejection from before the replacement.
        peer = peer.WithoutGeneration;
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
                _logThrottles[peer] = throttle = new LogThrottle(clock);
            }

            return throttle.TryAcquireLogPermit(rejection.Reason);
        }
    }
}
