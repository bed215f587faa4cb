using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class StateHashCheckerTests
{
    private static readonly StateHash MismatchingStateHash = new(1, 1);
    private static readonly MemberId Member2Id = new(2);
    private static readonly MemberId Member3Id = new(3);

    private readonly StateHashChecker _checker = new() { ParticipatingMemberCount = 3 };
    private readonly OrdoState _state = new();

    [Fact]
    public void Member_with_no_matching_peer_stops_on_a_repeated_mismatch()
    {
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        ReceivePeerStateHash(Member3Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        Assert.Contains(
            "member 2 and 3",
            Assert
                .Throws<StateCorruptException>(() =>
                    ReceivePeerStateHash(Member3Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1)
                )
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Hash_for_a_future_index_is_compared_when_that_index_is_applied()
    {
        ReceivePeerStateHash(Member2Id, peerIndex: 5, MismatchingStateHash, appliedIndex: 3);
        _checker.OnApplied(new LogIndex(5), _state);
        ReceivePeerStateHash(Member2Id, peerIndex: 7, MismatchingStateHash, appliedIndex: 5);
        _checker.OnApplied(new LogIndex(6), _state);
        Assert.Throws<StateCorruptException>(() => _checker.OnApplied(new LogIndex(7), _state));
    }

    [Fact]
    public void Member_matching_a_quorum_continues_until_the_matching_peer_is_removed()
    {
        ReceivePeerStateHash(Member3Id, peerIndex: 1, _state.Hash, appliedIndex: 1);
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        // This member has applied index 1, so it ignores a hash for index 0. When two members are at different indexes,
        // the member that is behind compares the hashes.
        ReceivePeerStateHash(Member2Id, peerIndex: 0, default, appliedIndex: 1);
        _checker.RemovePeer(Member3Id);
        Assert.Throws<StateCorruptException>(() =>
            ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1)
        );
    }

    [Fact]
    public void Peer_restart_or_matching_hash_resets_the_mismatch_count()
    {
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        _checker.RemovePeer(Member2Id);
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
        ReceivePeerStateHash(Member2Id, peerIndex: 1, _state.Hash, appliedIndex: 1);
        ReceivePeerStateHash(Member2Id, peerIndex: 1, MismatchingStateHash, appliedIndex: 1);
    }

    private void ReceivePeerStateHash(MemberId from, long peerIndex, StateHash hash, long appliedIndex) =>
        _checker.HandlePeerHash(from, new LogIndex(peerIndex), hash, new LogIndex(appliedIndex), _state);
}
