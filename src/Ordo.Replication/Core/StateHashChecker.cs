using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Compares this member's state hash with those of its peers at the same log index. After a mismatch, this member keeps
/// running only if a quorum is known to share its hash.
/// </summary>
/// <remarks>
/// Peers send their hash with their status. A hash for a later index is kept until that index is applied.
/// </remarks>
internal sealed class StateHashChecker
{
    private static readonly LogIndex NoPendingCheckIndex = new(long.MaxValue);

    private readonly Dictionary<MemberId, (LogIndex AppliedIndex, StateHash Hash)> _pendingPeerHashes = [];
    private readonly HashSet<MemberId> _matchingPeers = [];
    private readonly HashSet<MemberId> _mismatchingPeers = [];
    private LogIndex _nextCheckIndex = NoPendingCheckIndex;

    /// <summary>How many members compare hashes. Only voters do.</summary>
    public required int ParticipatingMemberCount { get; set; }

    public void HandlePeerHash(MemberId from, LogIndex peerIndex, StateHash hash, LogIndex localIndex, OrdoState state)
    {
        if (peerIndex > localIndex)
        {
            _pendingPeerHashes[from] = (peerIndex, hash);
            _nextCheckIndex = LogIndex.Min(_nextCheckIndex, peerIndex);
        }
        else if (peerIndex == localIndex)
        {
            ThrowIfDiverged(from, hash, localIndex, state);
        }
    }

    /// <summary>
    /// Forgets the hashes of a disconnected or removed peer. The peer may restart and load its state again, so an
    /// earlier match or mismatch no longer says anything about it.
    /// </summary>
    public void RemovePeer(MemberId member)
    {
        _pendingPeerHashes.Remove(member);
        _matchingPeers.Remove(member);
        _mismatchingPeers.Remove(member);
    }

    public void OnApplied(LogIndex localIndex, OrdoState state)
    {
        if (localIndex < _nextCheckIndex)
        {
            return;
        }

        _nextCheckIndex = NoPendingCheckIndex;
        foreach (var (from, (peerIndex, hash)) in _pendingPeerHashes)
        {
            if (peerIndex > localIndex)
            {
                _nextCheckIndex = LogIndex.Min(_nextCheckIndex, peerIndex);
                continue;
            }

            _pendingPeerHashes.Remove(from);
            if (peerIndex == localIndex)
            {
                ThrowIfDiverged(from, hash, localIndex, state);
            }
        }
    }

    /// <summary>
    /// Compares a peer's hash with the local hash. Throws if this peer has now differed twice in a row, and the members
    /// that agree with this one are not a quorum.
    /// </summary>
    /// <remarks>
    /// A mismatch does not show which of the two members is wrong. The first one is therefore tolerated, which gives
    /// the other peers time to report their hashes.
    /// </remarks>
    private void ThrowIfDiverged(MemberId from, StateHash hash, LogIndex localIndex, OrdoState state)
    {
        if (hash == state.Hash)
        {
            _matchingPeers.Add(from);
            _mismatchingPeers.Remove(from);
            return;
        }

        _matchingPeers.Remove(from);
        if (!_mismatchingPeers.Add(from) && 2 * (1 + _matchingPeers.Count) <= ParticipatingMemberCount)
        {
            var peers = string.Join(" and ", _mismatchingPeers.Select(member => member.Value).Order());
            throw new StateCorruptException(
                $"After entry {localIndex}, the state of this member differs from that of member {peers}, and "
                    + "may be corrupt. Restart this member. If the error recurs, leave this member stopped, because "
                    + "the logs have diverged."
            );
        }
    }
}
