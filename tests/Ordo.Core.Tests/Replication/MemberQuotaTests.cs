using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests that the cluster's quotas are limited by the member with the least capacity, and that snapshots become less
/// frequent as the state grows.
/// </summary>
public sealed class MemberQuotaTests
{
    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];
    private static readonly Quotas SmallQuotas = new(MaxTotalTopicBytes: 10_000, MaxNonTopicStateBytes: 1_000_000);

    private readonly ThreeMemberCluster _cluster = new(snapshotIntervalBytes: 1000);

    [Fact]
    public void Member_with_the_least_capacity_lowers_the_cluster_quotas()
    {
        RestartMemberWithQuotaCapacity(MemberIds[2], SmallQuotas);

        _cluster.RunUntil(() => MemberIds.All(id => _cluster[id].State.Quotas.CurrentQuotas == SmallQuotas));
        var position = _cluster[MemberIds[0]].State.Position;
        _cluster.RunFor(3000);

        Assert.Equal(position, _cluster[MemberIds[0]].State.Position);
    }

    [Fact]
    public void Quotas_rise_only_after_the_smallest_member_returns_with_more_capacity()
    {
        RestartMemberWithQuotaCapacity(MemberIds[2], SmallQuotas);
        _cluster.RunUntil(() => MemberIds.All(id => _cluster[id].State.Quotas.CurrentQuotas == SmallQuotas));
        _cluster.KillMemberWithPowerLoss(MemberIds[2]);
        RestartMemberWithQuotaCapacity(MemberIds[0], Quotas.Default);
        RestartMemberWithQuotaCapacity(MemberIds[1], Quotas.Default);

        _cluster.RunFor(5000);
        Assert.Equal(SmallQuotas, _cluster[MemberIds[0]].State.Quotas.CurrentQuotas);

        _cluster.QuotaCapacityByMember.Clear();
        _cluster.StartMember(MemberIds[2]);
        _cluster.RunUntil(() => MemberIds.All(id => _cluster[id].State.Quotas.CurrentQuotas == Quotas.Default));
    }

    [Fact]
    public void Snapshot_interval_grows_with_the_size_of_the_state()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        var leader = _cluster.LeaderId;
        Run(Enumerable.Range(0, 2000).Select(key => new NextIdsCommand("ids", IdempotencyKey: $"key-{key}")));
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

    private void RestartMemberWithQuotaCapacity(MemberId id, Quotas capacity)
    {
        _cluster.KillMemberWithPowerLoss(id);
        _cluster.QuotaCapacityByMember[id] = capacity;
        _cluster.StartMember(id);
    }
}
