using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class StateComparisonTests
{
    private static readonly StateHash Other = new(1, 1);
    private static readonly MemberId Two = new(2);
    private static readonly MemberId Three = new(3);

    private readonly StateComparison _comparison = new() { Members = 3 };
    private readonly OrdoState _state = new();

    [Fact]
    public void A_member_that_nobody_agrees_with_stops_when_it_is_told_twice()
    {
        Hear(Two, at: 1, Other, own: 1);
        Hear(Three, at: 1, Other, own: 1);
        Assert.Contains(
            "member 2 and 3,",
            Assert.Throws<StateCorruptException>(() => Hear(Three, at: 1, Other, own: 1)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void What_is_ahead_is_compared_once_this_member_gets_there()
    {
        Hear(Two, at: 5, Other, own: 3);
        _comparison.Applied(new LogIndex(5), _state);
        Hear(Two, at: 7, Other, own: 5);
        _comparison.Applied(new LogIndex(6), _state);
        Assert.Throws<StateCorruptException>(() => _comparison.Applied(new LogIndex(7), _state));
    }

    [Fact]
    public void One_that_a_majority_agrees_with_goes_on_until_that_one_is_gone()
    {
        Hear(Three, at: 1, _state.Hash, own: 1);
        Hear(Two, at: 1, Other, own: 1);
        Hear(Two, at: 1, Other, own: 1);
        Hear(Two, at: 0, default, own: 1); // What is behind is compared there.
        _comparison.Forget(Three);
        Assert.Throws<StateCorruptException>(() => Hear(Two, at: 1, Other, own: 1));
    }

    [Fact]
    public void Who_started_again_is_judged_anew()
    {
        Hear(Two, at: 1, Other, own: 1);
        _comparison.Forget(Two);
        Hear(Two, at: 1, Other, own: 1);
        Hear(Two, at: 1, _state.Hash, own: 1);
        Hear(Two, at: 1, Other, own: 1);
    }

    private void Hear(MemberId from, long at, StateHash hash, long own) =>
        _comparison.Hear(from, new LogIndex(at), hash, new LogIndex(own), _state);
}
