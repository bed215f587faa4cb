using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>What a member does with principals, besides passing them to the state machine.</summary>
public sealed class MemberAccessTests
{
    private static readonly MemberId[] Ids = [new(1), new(2), new(3)];

    private readonly Trio _trio = new();

    public MemberAccessTests()
    {
        _trio.RunUntil(() => !_trio.Leader.IsNone);
        foreach (var (id, other) in Ids.SelectMany(id => Ids.Where(other => other != id).Select(other => (id, other))))
        {
            _trio.Post(id, new GreetedInput(new Hello(other, id, _trio.Roster.Of(other)!.Mark, _trio.Roster)));
        }

        Grant("root");
    }

    [Fact]
    public void The_leader_rejects_a_membership_change_from_a_revoked_or_anonymous_client()
    {
        var fired = Grant("fired");
        Apply(new SetAccessCommand("fired", default, []));

        foreach (var principal in new[] { fired, Principal.Anonymous })
        {
            var caller = new Caller();
            _trio.Post(_trio.Leader, new ChangeInput(caller, new MemberChange.Remove(_trio.Follower.Value), principal));
            _trio.RunUntil(() => caller.Failure is not null || caller.Result is not null);
            Assert.Contains("admin permission", caller.Failure?.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_member_that_restarts_without_a_quorum_knows_a_revocation_that_was_the_last_command()
    {
        Grant("fired");
        Apply(new SetAccessCommand("fired", default, []));
        _trio.RunFor(1000);
        Array.ForEach(Ids, _trio.Kill);

        _trio.Start(Ids[0]);
        _trio.RunFor(100);

        Assert.Equal("root", Assert.Single(_trio[Ids[0]].State.Access.Users).Name);
    }

    [Fact]
    public void One_user_cannot_fill_the_queue_of_pending_commands()
    {
        var (greedy, modest) = (Grant("greedy"), Grant("modest"));
        var next = new NextCommand("ids");

        var flood = Enumerable
            .Range(0, 17_000)
            .Select(_ => _trio.Submit(_trio.Leader, next, principal: greedy))
            .ToList();
        var other = _trio.Submit(_trio.Leader, next, principal: modest);
        _trio.RunUntil(() => other.Result is not null || other.Failure is not null);

        Assert.NotNull(flood[^1].Failure);
        Assert.NotNull(other.Result);
        var later = _trio.Submit(_trio.Leader, next, principal: greedy);
        _trio.RunUntil(() => later.Result is not null);
    }

    private Principal Grant(string name)
    {
        Apply(new SetAccessCommand(name, default, [new AccessRule(Right.Admin, "")]));
        return _trio[_trio.Leader].State.Access.Users.Single(user => user.Name == name).TokenPrincipal;
    }

    private void Apply(Command command)
    {
        var caller = _trio.Submit(_trio.Leader, command);
        _trio.RunUntil(() => caller.Result is not null || caller.Failure is not null);
        Assert.Equal(CommandStatus.Ok, caller.Result?.Status);
    }
}
