using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests that the cluster's budget is limited by the member with the least capacity, and that snapshots become less
/// frequent as the state grows.
/// </summary>
public sealed class MemberQuotaTests
{
    private const long SmallBudget = 1_000_000;

    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];

    private readonly ThreeMemberCluster _cluster = new(snapshotIntervalBytes: 1000);

    [Fact]
    public void Member_with_the_least_capacity_lowers_the_cluster_budget()
    {
        RestartMemberWithMaxBudget(MemberIds[2], SmallBudget);

        _cluster.RunUntil(() => MemberIds.All(id => _cluster[id].State.Quotas.Memory.Bytes == SmallBudget));
        var position = _cluster[MemberIds[0]].State.Position;
        _cluster.RunFor(3000);

        Assert.Equal(position, _cluster[MemberIds[0]].State.Position);
    }

    [Fact]
    public void Budget_rises_only_after_the_smallest_member_returns_with_more_capacity()
    {
        RestartMemberWithMaxBudget(MemberIds[2], SmallBudget);
        _cluster.RunUntil(() => MemberIds.All(id => _cluster[id].State.Quotas.Memory.Bytes == SmallBudget));
        _cluster.KillMemberWithPowerLoss(MemberIds[2]);
        RestartMemberWithMaxBudget(MemberIds[0], MemoryBudget.DefaultBytes);
        RestartMemberWithMaxBudget(MemberIds[1], MemoryBudget.DefaultBytes);

        _cluster.RunFor(5000);
        Assert.Equal(SmallBudget, _cluster[MemberIds[0]].State.Quotas.Memory.Bytes);

        _cluster.MaxBudgetByMember.Clear();
        _cluster.StartMember(MemberIds[2]);
        _cluster.RunUntil(() =>
            MemberIds.All(id => _cluster[id].State.Quotas.Memory.Bytes == MemoryBudget.DefaultBytes)
        );
    }

    [Fact]
    public void Each_budget_follows_its_own_smallest_voter()
    {
        RestartMemberWithMaxBudget(MemberIds[1], SmallBudget);
        var quotas = _cluster[MemberIds[0]].State.Quotas;
        for (var diskBytes = 2 * SmallBudget; diskBytes <= 3 * SmallBudget; diskBytes += SmallBudget)
        {
            var expected = (SmallBudget, diskBytes);
            _cluster.MaxDiskBudgetByMember[MemberIds[2]] = diskBytes;
            RestartMemberWithMaxBudget(MemberIds[2], MemoryBudget.DefaultBytes);
            _cluster.RunUntil(() => (quotas.Memory.Bytes, quotas.Disk.Bytes) == expected);
        }
    }

    [Fact]
    public void Snapshot_interval_grows_with_the_size_of_the_state()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        var leader = _cluster.LeaderId;
        Run(Enumerable.Range(0, 2000).Select(number => new NextIdsCommand($"ids-{number}")));
        var snapshots = _cluster.TotalSnapshotsTaken;

        // These commands write enough log bytes for about 30 snapshots at the configured interval. However, a member
        // lengthens the interval as its state grows. The state here is larger than all these commands together, so very
        // few snapshots are expected.
        for (var round = 0; round < 30; round++)
        {
            Run(Enumerable.Repeat(new NextIdsCommand("ids"), 20));
        }

        Assert.InRange(_cluster.TotalSnapshotsTaken - snapshots, 0, MemberIds.Length);

        void Run(IEnumerable<Command> commands)
        {
            var last = commands.Select(command => _cluster.SubmitCommand(leader, command)).ToList()[^1];
            _cluster.RunUntil(() => last.Result is not null);
        }
    }

    private void RestartMemberWithMaxBudget(MemberId id, long maxBudgetBytes)
    {
        _cluster.KillMemberWithPowerLoss(id);
        _cluster.MaxBudgetByMember[id] = maxBudgetBytes;
        _cluster.StartMember(id);
    }
}
