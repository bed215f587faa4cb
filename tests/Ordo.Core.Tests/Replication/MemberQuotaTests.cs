using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>The replicated quotas follow the smallest member, and snapshots follow the size of the state.</summary>
public sealed class MemberQuotaTests
{
    private static readonly MemberId[] Ids = [new(1), new(2), new(3)];
    private static readonly Quotas Small = new(TopicBytes: 10_000, TableBytes: 1_000_000);

    private readonly Trio _trio = new(snapshotEveryBytes: 1000);

    [Fact]
    public void The_smallest_member_lowers_the_quotas_of_all()
    {
        Restart(Ids[2], Small);

        _trio.RunUntil(() => Ids.All(id => _trio[id].State.Quotas.Current == Small));
        var position = _trio[Ids[0]].State.Position;
        _trio.RunFor(3000);

        Assert.Equal(position, _trio[Ids[0]].State.Position);
    }

    [Fact]
    public void The_quotas_rise_only_after_the_smallest_member_has_returned_with_more_memory()
    {
        Restart(Ids[2], Small);
        _trio.RunUntil(() => Ids.All(id => _trio[id].State.Quotas.Current == Small));
        _trio.Kill(Ids[2]);
        Restart(Ids[0], Quotas.Default);
        Restart(Ids[1], Quotas.Default);

        _trio.RunFor(5000);
        Assert.Equal(Small, _trio[Ids[0]].State.Quotas.Current);

        _trio.Capacities.Clear();
        _trio.Start(Ids[2]);
        _trio.RunUntil(() => Ids.All(id => _trio[id].State.Quotas.Current == Quotas.Default));
    }

    [Fact]
    public void A_state_full_of_keys_is_not_snapshotted_after_every_few_commands()
    {
        _trio.RunUntil(() => !_trio.Leader.IsNone);
        var leader = _trio.Leader;
        Run(Enumerable.Range(0, 2000).Select(key => new NextCommand("ids", Key: $"key-{key}")));
        var snapshots = _trio.SnapshotCount;

        // These commands are about 30 times the configured interval, but less than the state.
        for (var round = 0; round < 30; round++)
        {
            Run(Enumerable.Repeat(new NextCommand("ids"), 20));
        }

        Assert.InRange(_trio.SnapshotCount - snapshots, 0, Ids.Length);

        void Run(IEnumerable<Command> commands)
        {
            var last = commands.Select(command => _trio.Submit(leader, command)).ToList()[^1];
            _trio.RunUntil(() => last.Result is not null);
        }
    }

    private void Restart(MemberId id, Quotas capacity)
    {
        _trio.Kill(id);
        _trio.Capacities[id] = capacity;
        _trio.Start(id);
    }
}
