using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>Tests which entries <c>ordo cluster recover</c> takes from the disk of one member.</summary>
public sealed class MemberRecoveryTests
{
    private static readonly NextIdsCommand NextId = new("orders");

    [Fact]
    public void Entries_that_a_quorum_never_stored_are_dropped()
    {
        var cluster = StartAndIssueOneId();
        var leader = cluster.LeaderId;
        cluster.IsolatedMemberIds.Add(leader);

        cluster.SubmitCommand(leader, NextId with { IdempotencyKey = "order-A" });
        cluster.RunFor(milliseconds: 1000);

        Assert.Equal((LastId: 1, DroppedEntryCount: 1), Recover(cluster, leader));
    }

    [Fact]
    public void A_standby_drops_entries_that_the_voters_have_not_committed()
    {
        var cluster = StartAndIssueOneId(voterCount: 2);
        var standby = new MemberId(3);
        cluster.IsolatedMemberIds.Add(new MemberId(3 - cluster.LeaderId.Value));

        cluster.SubmitCommand(cluster.LeaderId, NextId);
        cluster.RunFor(milliseconds: 1000);

        Assert.Equal((LastId: 1, DroppedEntryCount: 1), Recover(cluster, standby));
    }

    [Fact]
    public void No_member_of_a_quiet_cluster_loses_anything()
    {
        var cluster = StartAndIssueOneId();

        cluster.RunFor(milliseconds: 200);

        Assert.All([1, 2, 3], id =>
            Assert.Equal((LastId: 1, DroppedEntryCount: 0), Recover(cluster, new MemberId(id)))
        );
    }

    [Fact]
    public void An_idle_member_stores_its_commit_index_only_once()
    {
        var cluster = StartAndIssueOneId();
        cluster.RunFor(milliseconds: 200);
        var recordNumber = cluster[cluster.LeaderId].FlushedRecordNumber;

        cluster.RunFor(milliseconds: 2000);

        Assert.Equal(recordNumber, cluster[cluster.LeaderId].FlushedRecordNumber);
    }

    [Fact]
    public void A_member_that_is_stopped_stores_its_commit_index_at_once()
    {
        var cluster = StartAndIssueOneId();
        var follower = cluster.FirstFollowerId;
        cluster.Execute(follower, NextId);

        cluster.EnqueueInput(follower, new DrainInput());
        cluster.RunUntil(() => cluster[follower].ShutdownProgress == ShutdownProgress.Drained);

        Assert.Equal((LastId: 2, DroppedEntryCount: 0), Recover(cluster, follower));
    }

    [Fact]
    public void A_leader_that_commits_while_it_is_stopped_does_not_wait_for_a_timer()
    {
        var cluster = StartAndIssueOneId(voterCount: 1);
        var leader = cluster.LeaderId;
        cluster.RunFor(milliseconds: 200);

        cluster.SubmitCommand(leader, NextId);
        cluster.EnqueueInput(leader, new DrainInput());
        cluster.RunWithStoppedClock(leader);

        Assert.Equal(ShutdownProgress.Drained, cluster[leader].ShutdownProgress);
    }

    [Fact]
    public void The_whole_log_of_a_sole_voter_counts_as_committed()
    {
        var cluster = StartAndIssueOneId(voterCount: 1);

        Assert.Equal((LastId: 1, DroppedEntryCount: 0), Recover(cluster, new MemberId(1)));
    }

    private static ThreeMemberCluster StartAndIssueOneId(int voterCount = 3)
    {
        var cluster = new ThreeMemberCluster(voterCount: voterCount);
        cluster.Execute(new MemberId(1), NextId);
        return cluster;
    }

    private static MemoryDisk CopyDirectory(ThreeMemberCluster cluster, MemberId member)
    {
        var disk = cluster.GetDisk(member).Copy();
        var directoryId = cluster.Configuration[member.Value]!.DirectoryId;
        MemberDirectory.SaveIdentity(
            disk,
            new DirectoryIdentity(member, directoryId, cluster.Configuration) { HasEverStarted = true }
        );
        return disk;
    }

    private static (long LastId, int DroppedEntryCount) Recover(ThreeMemberCluster cluster, MemberId member)
    {
        using var target = new SnapshotImport(new MemoryDisk(), SimpleHistoryStore.Open);

        var recovered = MemberRecovery.Read(CopyDirectory(cluster, member), "data", target, CounterModule.Modules);

        recovered.State.Sequences.TryGet(NextId.Name, out var sequence);
        return (sequence.LastId, recovered.DroppedEntryCount);
    }
}
