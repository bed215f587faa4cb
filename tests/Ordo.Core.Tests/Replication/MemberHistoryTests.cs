using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests how members move their history to disk, and how they repair it.</summary>
public sealed class MemberHistoryTests
{
    private const int TailBytes = 4096;

    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];
    private static readonly NextIdsCommand OldRequest = new("orders", IdempotencyKey: "old");

    /// <summary>What a damaged member's applied configuration contains under the learner's number.</summary>
    public enum KnownLearner
    {
        None,
        SameGeneration,
        OtherGeneration,
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Retry_that_hits_damage_gets_no_second_id(int damagedCount)
    {
        var cluster = StartWithStoredKey();
        var leader = cluster.LeaderId;
        MemberId[] damaged = [leader, cluster.FirstFollowerId];
        Array.ForEach(damaged[..damagedCount], cluster.DamageHistory);

        Assert.NotNull(cluster.TryExecute(leader, OldRequest).Failure);
        RunUntilEqual(cluster);

        Assert.All(MemberIds, id => Assert.True(cluster.TryExecute(id, OldRequest).Result?.IsReplayed));
    }

    [Fact]
    public void Damaged_member_passes_on_its_log_and_counts_for_the_quorum()
    {
        var cluster = StartWithStoredKey();
        var (leader, damaged) = (cluster.LeaderId, cluster.FirstFollowerId);
        var lagging = MemberIds.Single(id => id != leader && id != damaged);
        cluster.GetSnapshotReplyDelay = _ => 60_000;
        cluster.EnqueueInput(damaged, new HistoryDamagedInput("Damaged."));
        cluster.IsolatedMemberIds.Add(lagging);
        var request = new NextIdsCommand("orders", IdempotencyKey: "new");
        Assert.NotNull(cluster.TryExecute(leader, request).Result);

        cluster.KillMemberWithPowerLoss(leader);
        cluster.IsolatedMemberIds.Clear();
        var read = cluster.SubmitRead(damaged, local: true);
        cluster.RunUntil(() => cluster.LeaderId == lagging);

        Assert.True(cluster.TryExecute(lagging, request).Result?.IsReplayed);
        Assert.Equal(Member.HistoryDamagedFailure, read.Failure);
        Assert.True(cluster[damaged].IsAwaitingRepair);
    }

    [Theory]
    [InlineData(KnownLearner.SameGeneration)]
    [InlineData(KnownLearner.OtherGeneration)]
    [InlineData(KnownLearner.None)]
    public void Damaged_leader_hands_over_to_a_voter_whose_promotion_it_cannot_apply(KnownLearner known)
    {
        var cluster = StartWithStoredKey(voterCount: 2);
        var (leader, learner) = (cluster.LeaderId, MemberIds[2]);
        var damaged = MemberIds.First(id => id != leader);
        if (known != KnownLearner.SameGeneration)
        {
            // It then resembles a member whose snapshot was saved before the learner joined or was replaced.
            var members = cluster.Configuration.Members;
            var other = members[2] with { Id = learner with { Generation = 1 } };
            var status = cluster[leader].GetInfo().PeerStatuses[learner].Status;
            cluster.Configuration = cluster.Configuration with
            {
                Members = known == KnownLearner.None ? [members[0], members[1]] : [members[0], members[1], other],
            };
            cluster.KillMemberWithPowerLoss(damaged);
            cluster.StartMember(damaged);
            cluster.EnqueueInput(damaged, new PeerMessageInput(other.Id, status));
        }

        cluster.GetSnapshotReplyDelay = _ => 60_000;
        cluster.EnqueueInput(damaged, new HistoryDamagedInput("Damaged."));
        cluster.RunFor(1000);
        var promotion = new MembershipChange.PromoteLearner(learner.Value);
        cluster.SubmitMembershipChange(leader, promotion);
        cluster.RunUntil(() => cluster[learner].Configuration.Voters.Contains(learner));

        cluster.EnqueueInput(leader, new TransferLeadershipInput(damaged));
        cluster.RunUntil(() => cluster.LeaderId == damaged);
        cluster.KillMemberWithPowerLoss(leader);
        cluster.RunUntil(() => cluster.LeaderId == learner);

        Assert.True(cluster.TryExecute(learner, OldRequest).Result?.IsReplayed);
        Assert.DoesNotContain(learner, cluster[damaged].Configuration.Voters);
    }

    [Fact]
    public void Idle_peer_saves_a_snapshot_for_a_repair_at_the_same_index()
    {
        var cluster = StartWithStoredKey();
        var follower = cluster.FirstFollowerId;
        cluster.TryExecute(follower, new NextIdsCommand("orders"));
        var index = cluster[follower].AppliedIndex;

        cluster.EnqueueInput(follower, new HistoryDamagedInput("Damaged."));
        cluster.RunUntil(() => cluster[follower].IsAwaitingRepair);
        RunUntilEqual(cluster);

        Assert.Equal(index, cluster[follower].AppliedIndex);
    }

    [Fact]
    public void Only_voter_serves_until_a_command_hits_the_damage()
    {
        var cluster = StartWithStoredKey(voterCount: 1);
        var voter = cluster.LeaderId;
        cluster.DamageHistory(voter);
        cluster.RunUntil(() => cluster[voter].HistoryDamage is not null);

        Assert.Contains("damaged", cluster[voter].GetInfo().Problem, StringComparison.Ordinal);
        Assert.NotNull(cluster.TryExecute(voter, new NextIdsCommand("orders")).Result);
        cluster.GetSnapshotReplyDelay = _ => 60_000;
        Assert.NotNull(cluster.TryExecute(voter, OldRequest).Failure);
        Assert.True(cluster[voter].IsAwaitingRepair);
    }

    [Fact]
    public void Only_voter_repairs_its_history_from_its_standby()
    {
        var cluster = StartWithStoredKey(voterCount: 1);
        var voter = cluster.LeaderId;
        cluster.DamageHistory(voter);

        Assert.NotNull(cluster.TryExecute(voter, OldRequest).Failure);
        RunUntilEqual(cluster);

        Assert.True(cluster.TryExecute(voter, OldRequest).Result?.IsReplayed);
    }

    [Fact]
    public void Member_reloads_only_after_its_files_are_intact_again()
    {
        var cluster = StartWithStoredKey();
        Array.ForEach(MemberIds, cluster.DamageHistory);
        cluster.RunFor(70_000);
        Assert.All(MemberIds, id => Assert.True(cluster[id].IsAwaitingRepair));
        Assert.Empty(cluster.ReloadingMemberIds);

        cluster.DamageHistory(MemberIds[0]);

        cluster.RunUntil(() => cluster.ReloadingMemberIds.Count > 0, timeoutMs: 31_000);
        Assert.Equal([MemberIds[0]], cluster.ReloadingMemberIds);
    }

    [Theory]
    [InlineData(0, new[] { 2, 4, 8, 16, 30, 30 })]
    [InlineData(3, new[] { 16, 30 })]
    public void Delay_between_checks_of_the_files_doubles_even_across_reloads(int reloadCount, int[] seconds)
    {
        var (schedule, now) = (new FileCheckSchedule(reloadCount), new Instant(1));
        foreach (var delay in seconds.Select(count => TimeSpan.FromSeconds(count)))
        {
            Assert.False(schedule.TryStart(now));
            now += delay;
            Assert.False(schedule.TryStart(now + TimeSpan.FromMilliseconds(-1)));
            Assert.True(schedule.TryStart(now));
            Assert.False(schedule.TryStart(now));
            schedule.OnCheckEnded();
        }
    }

    [Fact]
    public void Leader_that_cannot_save_its_tail_pauses_until_it_has_space()
    {
        var cluster = StartWithStoredKey();
        var (full, other) = (cluster.LeaderId, cluster.FirstFollowerId);
        var disk = cluster.GetDisk(full);
        disk.CapacityBytes -= disk.FreeBytes;

        for (var key = 0; key < 400; key++)
        {
            Assert.NotNull(cluster.TryExecute(other, new NextIdsCommand("orders", IdempotencyKey: $"{key}")).Result);
        }

        cluster.RunUntil(() => !cluster.LeaderId.IsNone && cluster.LeaderId != full);
        var history = cluster[full].State.History;
        Assert.InRange(history.TailBytes + history.FrozenTails.Sum(tail => tail.Items.SizeBytes), 1, 3 * TailBytes);
        Assert.Equal(Member.DiskFullMessage, cluster.TryExecute(full, OldRequest).Failure?.Reason);

        disk.CapacityBytes = long.MaxValue;
        RunUntilEqual(cluster);
    }

    [Fact]
    public void Deleted_history_causes_one_snapshot_on_each_idle_member()
    {
        var cluster = StartWithStoredKey();
        var snapshots = cluster.TotalSnapshotsTaken;

        cluster.TryExecute(cluster.LeaderId, new ExpireSequenceKeysCommand("orders"));

        cluster.RunUntil(() => cluster.TotalSnapshotsTaken == snapshots + MemberIds.Length, timeoutMs: 31_000);
    }

    [Fact]
    public void Members_take_turns_even_after_simultaneous_snapshots_a_restart_and_a_transfer()
    {
        var cluster = StartWithStoredKey(); // All members have just saved a snapshot, as for a backup.
        var (leader, follower) = (cluster.LeaderId, cluster.FirstFollowerId);
        var keyCount = 0;
        AssertTurnsAreApart();

        cluster.KillMemberWithPowerLoss(follower);
        cluster.StartMember(follower);
        AssertTurnsAreApart();

        cluster.KillMemberWithPowerLoss(follower);
        cluster.RunUntilSilentPeersTimeOut();
        while (keyCount < 700)
        {
            AddKey();
        }

        cluster.StartMember(follower);
        AssertTurnsAreApart();
        Assert.NotEmpty(cluster.StoredSnapshotReplies);

        void AddKey() => cluster.TryExecute(leader, new NextIdsCommand("orders", IdempotencyKey: $"{keyCount++}"));

        void AssertTurnsAreApart()
        {
            RunUntilEqual(cluster);
            List<(MemberId Member, ulong Volume)> snapshots = [];
            while (snapshots.Count < 7)
            {
                AddKey();
                RunUntilEqual(cluster);
                var savers = MemberIds.Where(id => cluster[id].State.History.TailBytes == 0);
                snapshots.AddRange(savers.Select(id => (id, cluster[id].State.AppliedVolume)));
            }

            Assert.All(snapshots.Zip(snapshots.Skip(1)), pair =>
                Assert.InRange((int)(pair.Second.Volume - pair.First.Volume), TailBytes / 4, TailBytes / 2)
            );
        }
    }

    private static ThreeMemberCluster StartWithStoredKey(int voterCount = 3)
    {
        var cluster = new ThreeMemberCluster(TailBytes, voterCount);
        cluster.TryExecute(MemberIds[0], OldRequest);
        RunUntilEqual(cluster);
        Array.ForEach(MemberIds, id => cluster.EnqueueInput(id, new SnapshotDueInput()));
        cluster.RunUntil(() => MemberIds.All(id => cluster[id].State.History is { TailBytes: 0, FrozenTails: [] }));
        return cluster;
    }

    private static void RunUntilEqual(ThreeMemberCluster cluster) =>
        cluster.RunUntil(() =>
            MemberIds.All(id => cluster[id].IsCaughtUp && cluster[id].State.Hash == cluster[MemberIds[0]].State.Hash)
        );
}
