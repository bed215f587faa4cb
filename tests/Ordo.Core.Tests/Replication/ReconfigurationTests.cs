using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>What an operator asks of a leader, and what becomes of it.</summary>
public sealed class ReconfigurationTests
{
    private readonly Trio _trio = new();

    public ReconfigurationTests()
    {
        _trio.RunUntil(() => !_trio.Leader.IsNone);
        _trio.RunFor(1500); // Everybody has told how it stands.
    }

    private MemberId[] Others => [.. _trio.Roster.Seats.Select(seat => seat.Id).Where(id => id != _trio.Leader)];

    [Fact]
    public void Members_change_once_all_that_stay_are_known_to_know_how()
    {
        var (stays, goes) = (Others[0], Others[1]);
        Assert.Contains(
            $"Member {stays} was not seen",
            RefusalOf(new MemberChange.Remove(goes.Value)),
            StringComparison.Ordinal
        );
        Tell(stays, FeatureLevel.Topics);
        Assert.Contains(
            $"Member {stays} runs a version whose members cannot change",
            RefusalOf(new MemberChange.Remove(goes.Value)),
            StringComparison.Ordinal
        );
        Tell(stays, FeatureLevel.Members);
        Assert.Null(Ask(new MemberChange.Remove(goes.Value)).Failure);
        Assert.Equal(2, _trio[_trio.Leader].Roster.Seats.Count);
    }

    [Fact]
    public void What_would_leave_no_majority_is_refused()
    {
        Array.ForEach(Others, other => Tell(other, FeatureLevel.Members));
        var silent = Others[0];
        _trio.CutOff.Add(silent);
        _trio.RunFor(2500);
        Assert.Contains(
            $"{silent} cannot be heard",
            RefusalOf(new MemberChange.Remove(Others[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "is there with its directory",
            RefusalOf(new MemberChange.Replace(Others[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Null(Ask(new MemberChange.Replace(silent.Value)).Failure);
        Assert.True(_trio[_trio.Leader].Roster[silent.Value]!.IsAwaited);
    }

    [Fact]
    public void Who_does_not_lead_names_who_does_and_two_operators_do_not_meet()
    {
        Array.ForEach(Others, other => Tell(other, FeatureLevel.Members));
        var asked = new Caller();
        _trio.Post(_trio.Follower, new ChangeInput(asked, new MemberChange.Remove(1), Principal.System));
        _trio.RunUntil(() => asked.Failure is not null);
        Assert.Equal(
            new Failure(
                FailureKind.NotDone,
                $"Member {_trio.Leader} leads, and this one does not. Send the request there."
            ),
            asked.Failure
        );

        var (one, other) = (new Caller(), new Caller());
        _trio.Post(_trio.Leader, new ChangeInput(one, new MemberChange.Remove(Others[0].Value), Principal.System));
        _trio.Post(_trio.Leader, new ChangeInput(other, new MemberChange.Remove(Others[1].Value), Principal.System));
        _trio.RunUntil(() => one.Result is not null && other.Failure is not null);
        Assert.Contains(
            "Another change of the members is under way",
            other.Failure!.Value.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Who_waits_for_a_change_hears_that_another_member_leads()
    {
        Array.ForEach(Others, other => Tell(other, FeatureLevel.Members));
        var (leader, asked) = (_trio.Leader, new Caller());
        _trio.Holds = _ => true; // Nothing arrives any more.
        _trio.Post(leader, new ChangeInput(asked, new MemberChange.Remove(Others[0].Value), Principal.System));
        _trio.RunFor(5);
        _trio.CutOff.Add(leader);
        _trio.Holds = _ => false;
        _trio.RunUntil(() => !_trio.Leader.IsNone);
        _trio.CutOff.Clear();
        _trio.RunUntil(() => asked.Failure is not null);
        Assert.Equal(FailureKind.Unknown, asked.Failure!.Value.Kind);
    }

    [Fact]
    public void One_damaged_directory_is_let_go_and_a_second_one_is_for_people_until_the_first_member_votes_again()
    {
        Array.ForEach(Others, other => Tell(other, FeatureLevel.Known));
        var (leader, first, second) = (_trio.Leader, Others[0], Others[1]);
        _trio.CutOff.Add(first);
        Tell(first, FeatureLevel.Known, isDamaged: true);
        _trio.RunUntil(() => _trio[leader].Roster[first.Value]!.IsAwaited);

        Tell(second, FeatureLevel.Known, isDamaged: true);
        _trio.RunFor(1500);
        Assert.False(_trio[leader].Roster[second.Value]!.IsAwaited); // What the first one had is nowhere else.
    }

    private void Tell(MemberId member, int level, bool isDamaged = false) =>
        _trio.Post(
            _trio.Leader,
            new GreetedInput(
                new Hello(
                    member,
                    _trio.Leader,
                    _trio.Roster[member.Value]!.Mark,
                    _trio.Roster,
                    Level: level,
                    IsDamaged: isDamaged
                )
            )
        );

    private string RefusalOf(MemberChange change)
    {
        var failure = Ask(change).Failure!.Value;
        Assert.Equal(FailureKind.Refused, failure.Kind);
        return failure.Reason;
    }

    private Caller Ask(MemberChange change)
    {
        var asked = new Caller();
        _trio.Post(_trio.Leader, new ChangeInput(asked, change, Principal.System));
        _trio.RunUntil(() => asked.Failure is not null || asked.Result is not null);
        return asked;
    }
}
