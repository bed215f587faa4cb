using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests that a running member replaces its corrupt files, which would otherwise go unnoticed until a restart.
/// </summary>
public sealed class CorruptionRepairTests
{
    private readonly Dictionary<MemberId, MemoryDisk> _disks = Enumerable
        .Range(1, 3)
        .ToDictionary(id => new MemberId(id), _ => new MemoryDisk());
    private readonly ThreeMemberCluster _cluster;

    public CorruptionRepairTests()
    {
        _cluster = new ThreeMemberCluster(Guid.NewGuid(), _disks, TimeSpan.Zero);
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        AllocateIds(count: 40);
    }

    [Fact]
    public void Corrupt_log_segment_is_replaced_by_a_snapshot_while_idle()
    {
        var (follower, disk) = (_cluster.FirstFollowerId, _disks[_cluster.FirstFollowerId]);
        var (segment, term) = (
            disk.ListFiles().First(name => name.StartsWith("wal-", StringComparison.Ordinal)),
            _cluster[follower].Raft.Term
        );
        disk.FlipBits(segment, 300, 1);
        _cluster.RunUntil(() => !disk.ListFiles().Contains(segment));
        Assert.Contains(disk.ListFiles(), IsSnapshotFileName);

        _cluster.KillMemberWithPowerLoss(follower);
        _cluster.StartMember(follower);
        Assert.Equal((term, 40UL), (_cluster[follower].Raft.Term, _cluster[follower].State.Position));
    }

    [Fact]
    public void Corrupt_snapshot_is_rewritten_and_sent_to_the_lagging_follower()
    {
        var (leader, laggingFollower) = (_cluster.LeaderId, _cluster.FirstFollowerId);
        _cluster.IsolatedMemberIds.Add(laggingFollower);
        AllocateIds(count: 40);
        _cluster.EnqueueInput(leader, new DiskCorruptionFoundInput("A reason to write one."));
        _cluster.RunUntil(() => _cluster[leader].Raft.LastCompactedIndex > _cluster[laggingFollower].Raft.LastIndex);

        var snapshot = _disks[leader].ListFiles().Single(IsSnapshotFileName);
        _disks[leader].FlipBits(snapshot, 100, 1);
        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => _cluster[laggingFollower].State.Position == _cluster[leader].State.Position);
    }

    private void AllocateIds(int count)
    {
        for (; count > 0; count--)
        {
            _cluster.Execute(_cluster.LeaderId, new NextIdsCommand("orders"));
        }

        _cluster.RunFor(1100); // Let all members apply the commands and report their status.
    }

    private static bool IsSnapshotFileName(string name) => name.EndsWith(".snap", StringComparison.Ordinal);
}
