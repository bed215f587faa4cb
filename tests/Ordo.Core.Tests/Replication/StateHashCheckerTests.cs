using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class StateHashCheckerTests
{
    private static readonly StateHash DifferentHash = new(1, 1);
    private static readonly MemberId Member2 = new(2);
    private static readonly MemberId Member3 = new(3);

    private readonly StateHashChecker _checker = new() { MemberCount = 3 };
    private readonly OrdoState _state = new();

    [Fact]
    public void Member_with_no_matching_peer_stops_on_a_repeated_mismatch()
    {
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
        ReceiveHash(Member3, peerIndex: 1, DifferentHash, appliedIndex: 1);
        Assert.Contains(
            "member 2 and 3,",
            Assert
                .Throws<StateCorruptException>(() => ReceiveHash(Member3, peerIndex: 1, DifferentHash, appliedIndex: 1))
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Hash_for_a_future_index_is_compared_when_that_index_is_applied()
    {
        ReceiveHash(Member2, peerIndex: 5, DifferentHash, appliedIndex: 3);
        _checker.OnApplied(new LogIndex(5), _state);
        ReceiveHash(Member2, peerIndex: 7, DifferentHash, appliedIndex: 5);
        _checker.OnApplied(new LogIndex(6), _state);
        Assert.Throws<StateCorruptException>(() => _checker.OnApplied(new LogIndex(7), _state));
    }

    [Fact]
    public void Member_matching_a_quorum_continues_until_the_matching_peer_is_removed()
    {
        ReceiveHash(Member3, peerIndex: 1, _state.Hash, appliedIndex: 1);
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
        ReceiveHash(Member2, peerIndex: 0, default, appliedIndex: 1); // What is behind is compared there.
        _checker.RemovePeer(Member3);
        Assert.Throws<StateCorruptException>(() => ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1));
    }

    [Fact]
    public void Peer_restart_or_matching_hash_resets_the_mismatch_count()
    {
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
        _checker.RemovePeer(Member2);
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
        ReceiveHash(Member2, peerIndex: 1, _state.Hash, appliedIndex: 1);
        ReceiveHash(Member2, peerIndex: 1, DifferentHash, appliedIndex: 1);
    }

    private void ReceiveHash(MemberId from, long peerIndex, StateHash hash, long appliedIndex) =>
        _checker.HandlePeerHash(from, new LogIndex(peerIndex), hash, new LogIndex(appliedIndex), _state);
}
