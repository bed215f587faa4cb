using Ordo.Primitives;

namespace Ordo.Replication.Tests;

public sealed class FormationTests
{
    private static readonly MemberId[] Members = [new(1), new(2), new(3)];

    [Fact]
    public void New_directories_form_a_cluster_once_all_have_met()
    {
        var formations = Members.Select(member => New(member, bootstrap: true)).ToArray();
        Meet(formations[0], formations[1]);
        Assert.All(formations, formation => Assert.Equal(FormationState.Forming, formation.State));
        Meet(formations[0], formations[2]);
        Meet(formations[0], formations[1]);
        Meet(formations[0], formations[2]);
        Assert.All(formations, formation => Assert.Equal(FormationState.Formed, formation.State));
        Assert.Single(formations.Select(formation => formation.Identity.Roster!.Cluster).Distinct());
        Array.ForEach(formations, formation => formation.Opened(formation.IdentityFor(new Incarnation(7, 1))));
        Assert.Null(formations[1].Take(formations[2].HelloTo(Members[1], default(Incarnation))));
    }

    [Fact]
    public void Without_being_told_to_a_new_directory_forms_nothing()
    {
        var formations = Members.Select(member => New(member, bootstrap: false)).ToArray();
        Meet(formations[0], formations[1]);
        Meet(formations[0], formations[2]);
        Assert.All(formations, formation => Assert.Equal(FormationState.NotFormed, formation.State));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_emptied_directory_never_votes_again_even_when_told_to_bootstrap(int emptied)
    {
        var formations = Formed();
        var returned = New(new MemberId(emptied), bootstrap: true);
        var other = formations[emptied == 1 ? 1 : 0];
        Assert.NotNull(returned.Take(other.HelloTo(new MemberId(emptied))));
        Assert.Equal(FormationState.Emptied, returned.State);
        Assert.Equal(other.Identity.Roster!.Cluster, returned.FoundCluster);
        Assert.Contains(
            "not the one",
            other.Take(returned.HelloTo(other.Identity.Member))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_member_that_restarts_before_it_heard_of_the_forming_is_taken_in()
    {
        var formations = Members.Select(member => New(member, bootstrap: true)).ToArray();
        Assert.Equal(
            new Refusal("Member 1 is not part of a formed cluster yet.", Passes: true),
            formations[0].Take(formations[1].HelloTo(Members[0]))
        );
        Assert.Equal(
            new Refusal("Member 3 is not part of a formed cluster yet.", Passes: true),
            formations[0].Take(formations[2].HelloTo(Members[0]))
        );
        var restarted = new Formation(Members, formations[1].Identity, bootstrap: false, Guid.NewGuid());
        Assert.True(restarted.Take(formations[0].HelloTo(Members[1]))!.Passes);
        Assert.Equal(FormationState.Formed, restarted.State);
    }

    [Fact]
    public void A_member_of_another_cluster_is_refused_with_both_names()
    {
        var here = Formed();
        var there = Formed();
        var reason = here[0].Take(there[1].HelloTo(Members[0]))!.Reason;
        Assert.Contains(here[0].Identity.Roster!.Cluster.ToString(), reason, StringComparison.Ordinal);
        Assert.Contains(there[0].Identity.Roster!.Cluster.ToString(), reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_looks_for_somebody_else_is_refused()
    {
        var formations = Formed();
        Assert.NotNull(formations[0].Take(formations[1].HelloTo(Members[2])));
        Assert.NotNull(formations[0].Take(new Hello(new MemberId(9), Members[0], Guid.NewGuid(), Roster: null)));
    }

    [Fact]
    public void Who_belongs_to_a_cluster_stands_in_its_roster_and_the_configuration_must_say_where_they_all_are()
    {
        var alone = Assert.Throws<MemberInvariantException>(() =>
            new Formation([Members[0]], Formed()[0].Identity, bootstrap: false, Guid.NewGuid())
        );
        Assert.Contains("1, 2, 3", alone.Message, StringComparison.Ordinal);
        Assert.Equal(
            FormationState.Formed,
            new Formation([.. Members, new MemberId(4)], Formed()[0].Identity, bootstrap: false, Guid.NewGuid()).State
        );
    }

    [Fact]
    public void A_new_directory_joins_once_the_roster_has_its_mark()
    {
        var (formed, newcomer) = (
            Formed()[0],
            new Formation([new MemberId(4)], Fresh(new MemberId(4)), bootstrap: false, Guid.NewGuid())
        );
        Assert.Contains(
            "ordo cluster add",
            formed.Take(newcomer.HelloTo(Members[0]))!.Reason,
            StringComparison.Ordinal
        );
        newcomer.Take(formed.HelloTo(newcomer.Identity.Member));
        Assert.Equal(
            (FormationState.NotFormed, formed.Identity.Roster!.Cluster),
            (newcomer.State, newcomer.FoundCluster)
        );

        formed.Follow(
            formed.Identity.Roster!.With(new Seat(newcomer.Identity.Member, newcomer.Identity.Mark, Votes: false))
        );
        newcomer.Take(formed.HelloTo(newcomer.Identity.Member));
        Assert.Equal(FormationState.Formed, newcomer.State);
    }

    [Fact]
    public void Another_directory_takes_the_place_of_a_lost_one_under_the_next_life_and_whoever_slept_learns_of_it()
    {
        var formations = Formed();
        var (roster, successor) = (formations[0].Identity.Roster!, Fresh(Members[1]));
        var awaited = roster.With(roster[2]! with { Id = new MemberId(2, Life: 1), Mark = Guid.Empty, Votes = false });
        formations[0].Follow(awaited);
        var joining = New(Members[1], bootstrap: false);
        Assert.True(formations[0].Take(joining.HelloTo(Members[0]))!.IsForLeader);

        formations[0].Follow(awaited.With(awaited[2]! with { Mark = successor.Mark }));
        foreach (var slept in new[] { formations[1], formations[2] })
        {
            slept.Take(formations[0].HelloTo(slept.Identity.Member));
        }

        Assert.Equal((FormationState.Removed, FormationState.Formed), (formations[1].State, formations[2].State)); // The lost directory was found again: too late.
        Assert.Equal(new MemberId(2, Life: 1), formations[2].Identity.Roster!.Of(successor.Mark)!.Id);
        Assert.Contains(
            "not the one",
            formations[2].Take(formations[1].HelloTo(Members[2]))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_damaged_directory_asks_to_be_replaced_and_is_given_up_only_once_another_one_is_awaited()
    {
        var formations = Formed();
        Array.ForEach(formations, formation => formation.Opened(formation.IdentityFor(new Incarnation(7, 1))));
        var damaged = formations[1];
        Assert.True(damaged.TryAskForAnother());
        Assert.True(damaged.HelloTo(Members[0]).IsDamaged);
        Assert.True(formations[0].Take(damaged.HelloTo(Members[0], default(Incarnation)))!.IsForLeader);
        Assert.NotNull(damaged.Take(formations[0].HelloTo(Members[1], default(Incarnation))));
        Assert.Equal(FormationState.Damaged, damaged.State);

        var roster = formations[0].Identity.Roster!;
        var awaited = roster.With(roster[2]! with { Id = new MemberId(2, Life: 1), Mark = Guid.Empty, Votes = false });
        var late = new Formation(Members, damaged.Identity, bootstrap: false, Guid.NewGuid());
        late.Follow(awaited.With(awaited[2]! with { Mark = Guid.NewGuid() }));
        damaged.Follow(awaited);
        Assert.Equal((FormationState.Replaced, FormationState.Removed), (damaged.State, late.State));
    }

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(2, 2, false)]
    [InlineData(3, 3, true)]
    [InlineData(3, 1, true)] // The last one is a learner.
    public void Without_a_majority_of_others_a_damaged_directory_is_for_people(int members, int voters, bool asks)
    {
        var ids = Enumerable.Range(1, members).Select(id => new MemberId(id)).ToList();
        var last = Formation.FormAtOnce(Guid.NewGuid(), ids, Guid.NewGuid, voters)[^1];
        var formation = new Formation(ids, last, bootstrap: false, Guid.NewGuid());
        Assert.Equal(asks, formation.TryAskForAnother());
        Assert.Equal(asks ? FormationState.Damaged : FormationState.Formed, formation.State);
    }

    [Fact]
    public void A_name_stands_for_a_cluster_that_a_majority_begins_and_others_join_late()
    {
        var formations = Members
            .Select(member => Start(Formation.ByName("one", Members, member), new Incarnation(Boot: 7, Record: 1)))
            .ToArray();
        Assert.Null(formations[0].Take(formations[1].HelloTo(Members[0], default(Incarnation))));
        Assert.Null(formations[2].Take(formations[0].HelloTo(Members[2], default(Incarnation))));

        Assert.True(formations[2].Identity.Roster!.IsNamed);
        Assert.False(Formed()[0].Identity.Roster!.IsNamed);

        var other = Start(Formation.ByName("two", Members, Members[1]), new Incarnation(Boot: 7, Record: 1));
        Assert.Contains(
            "belongs to cluster",
            formations[0].Take(other.HelloTo(Members[0], default(Incarnation)))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_emptied_directory_of_a_named_cluster_is_known_by_the_starts_that_it_lacks()
    {
        var emptied = Start(Formation.ByName("one", Members, Members[0]), new Incarnation(Boot: 9, Record: 1));
        Assert.NotNull(Remember(emptied, new Incarnation(7, 1)));
        Assert.Equal(FormationState.OldCopy, emptied.State);
    }

    [Fact]
    public void A_single_member_forms_its_cluster_alone() =>
        Assert.Equal(
            FormationState.Formed,
            new Formation([Members[0]], Fresh(Members[0]), bootstrap: true, Guid.NewGuid()).State
        );

    [Fact]
    public void What_the_others_remember_of_a_directory_must_be_in_it()
    {
        var before = Formed()[0];
        before.Opened(before.IdentityFor(new Incarnation(Boot: 7, Record: 1)));
        var copy = before.Identity;
        var original = Start(copy, new Incarnation(Boot: 8, Record: 5));
        original.FlushedRecord = 20;
        Assert.Null(Remember(original, new Incarnation(7, 4)));
        Assert.Null(Remember(original, new Incarnation(8, 20)));
        Assert.Null(Remember(original, default));

        Assert.Equal(FormationState.OldCopy, Judged(copy, new Incarnation(9, 5), new Incarnation(8, 5))); // Another start has used it.
        Assert.Equal(FormationState.OldCopy, Judged(copy, new Incarnation(9, 5), new Incarnation(7, 5))); // It was copied while the member ran.
        Assert.Equal(FormationState.OldCopy, Judged(copy, new Incarnation(9, 500), new Incarnation(8, 20))); // It has written more than it forgot.
        Assert.Equal(FormationState.Formed, Judged(copy, new Incarnation(9, 5), new Incarnation(7, 4)));
    }

    [Fact]
    public void An_older_copy_knows_that_it_is_one_and_is_refused_by_all()
    {
        var formations = Formed();
        Array.ForEach(formations, formation => formation.Opened(formation.IdentityFor(new Incarnation(7, 1))));
        Assert.Contains("older copy", Remember(formations[0], new Incarnation(8, 1))!.Reason, StringComparison.Ordinal);
        var again = new Formation(Members, formations[0].Identity, bootstrap: true, Guid.NewGuid());
        Assert.Equal(FormationState.OldCopy, again.State);
        Assert.Contains("older copy", formations[1].Take(again.HelloTo(Members[1]))!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Members_greet_each_other_in_vain_until_both_have_read_their_logs()
    {
        var formations = Formed();
        Assert.True(formations[0].Take(formations[1].HelloTo(Members[0], default(Incarnation)))!.Passes);
        formations[0].Opened(formations[0].IdentityFor(new Incarnation(7, 1)));
        Assert.True(formations[0].Take(formations[1].HelloTo(Members[0]))!.Passes);
        Assert.Null(formations[0].Take(formations[1].HelloTo(Members[0], default(Incarnation))));
    }

    private static FormationState Judged(DirectoryIdentity directory, Incarnation start, Incarnation remembered)
    {
        var formation = Start(directory, start);
        Remember(formation, remembered);
        return formation.State;
    }

    private static Formation Start(DirectoryIdentity directory, Incarnation start)
    {
        var formation = new Formation(Members, directory, bootstrap: false, Guid.NewGuid());
        formation.Opened(formation.IdentityFor(start));
        return formation;
    }

    private static Refusal? Remember(Formation formation, Incarnation remembered) =>
        formation.Take(
            new Hello(
                Members[1],
                Members[0],
                formation.Identity.Roster![2]!.Mark,
                formation.Identity.Roster,
                remembered
            )
        );

    private static Formation[] Formed() =>
        [
            .. Formation
                .FormAtOnce(Guid.NewGuid(), Members, Guid.NewGuid)
                .Select(identity => new Formation(Members, identity, bootstrap: false, Guid.NewGuid())),
        ];

    private static Formation New(MemberId member, bool bootstrap) =>
        new(Members, Fresh(member), bootstrap, Guid.NewGuid());

    private static DirectoryIdentity Fresh(MemberId member) => new(member, Guid.NewGuid(), Roster: null);

    private static void Meet(Formation one, Formation two)
    {
        var hello = one.HelloTo(two.Identity.Member);
        one.Take(two.HelloTo(one.Identity.Member));
        two.Take(hello);
    }
}
