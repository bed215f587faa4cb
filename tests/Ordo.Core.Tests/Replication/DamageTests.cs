using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>
/// What goes bad on the disk of a running member is written anew: nobody but its next start would have noticed.
/// </summary>
public sealed class DamageTests
{
    private readonly Dictionary<MemberId, MemoryDisk> _disks = Enumerable
        .Range(1, 3)
        .ToDictionary(id => new MemberId(id), _ => new MemoryDisk());
    private readonly Trio _trio;

    public DamageTests()
    {
        _trio = new Trio(Guid.NewGuid(), _disks, TimeSpan.Zero);
        _trio.RunUntil(() => !_trio.Leader.IsNone);
        Take(ids: 40);
    }

    [Fact]
    public void A_damaged_log_is_covered_by_a_snapshot_and_goes_although_nobody_writes()
    {
        var (damaged, disk) = (_trio.Follower, _disks[_trio.Follower]);
        var (segment, term) = (
            disk.List().First(name => name.StartsWith("wal-", StringComparison.Ordinal)),
            _trio[damaged].Order.Term
        );
        disk.FlipBits(segment, 300, 1);
        _trio.RunUntil(() => !disk.List().Contains(segment));
        Assert.Contains(disk.List(), IsSnapshot);

        _trio.Kill(damaged);
        _trio.Start(damaged);
        Assert.Equal((term, 40UL), (_trio[damaged].Order.Term, _trio[damaged].State.Position));
    }

    [Fact]
    public void A_damaged_snapshot_is_written_again_and_whoever_was_getting_it_gets_that_one()
    {
        var (leader, behind) = (_trio.Leader, _trio.Follower);
        _trio.CutOff.Add(behind);
        Take(ids: 40);
        _trio.Post(leader, new DamageInput("A reason to write one."));
        _trio.RunUntil(() => _trio[leader].Order.BaseIndex > _trio[behind].Order.LastIndex);

        var snapshot = _disks[leader].List().Single(IsSnapshot);
        _disks[leader].FlipBits(snapshot, 100, 1);
        _trio.CutOff.Clear();
        _trio.RunUntil(() => _trio[behind].State.Position == _trio[leader].State.Position);
    }

    private void Take(int ids)
    {
        for (; ids > 0; ids--)
        {
            var caller = _trio.Submit(_trio.Leader, new NextCommand("orders"));
            _trio.RunUntil(() => caller.Result is not null);
        }

        _trio.RunFor(1100); // Everybody has heard of it, and told so.
    }

    private static bool IsSnapshot(string name) => name.StartsWith("snapshot-", StringComparison.Ordinal);
}
