using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Compares this member's state with the others' after equal entries, and throws when no majority agrees (INVARIANTS
/// 9b).
/// </summary>
/// <remarks>
/// A member tells the hash of its state with its status; one that is behind keeps it until it gets there.
/// </remarks>
internal sealed class StateHashChecker
{
    private static readonly LogIndex NoPendingCheckIndex = new(long.MaxValue);

    private readonly Dictionary<MemberId, (LogIndex AppliedIndex, StateHash Hash)> _pendingPeerHashes = [];
    private readonly HashSet<MemberId> _matchingPeers = [];
    private readonly HashSet<MemberId> _mismatchingPeers = [];
    private LogIndex _nextCheckIndex = NoPendingCheckIndex;

    /// <summary>How many members are heard here: those who vote, or all where none does.</summary>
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
            CompareHashAndThrowIfDiverged(from, hash, localIndex, state);
        }
    }

    /// <summary>Another member has ended: its next life has another state.</summary>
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
                CompareHashAndThrowIfDiverged(from, hash, localIndex, state);
            }
        }
    }

    /// <summary>
    /// Who is told a difference twice has heard everybody else meanwhile, and goes on only with a majority that agrees.
    /// </summary>
    private void CompareHashAndThrowIfDiverged(MemberId from, StateHash hash, LogIndex localIndex, OrdoState state)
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
            throw new StateCorruptException(
                $"After entry {localIndex} the state of this member is not that of member {string.Join(" and ", _mismatchingPeers.Select(member => member.Value).Order())}, and no majority is known to agree with it. "
                    + "Start it again: it recovers from its snapshot and its log. If it says this once more, members have ordered different things: see docs/OPERATIONS.md, \"Never restore a directory\"."
            );
        }
    }
}
