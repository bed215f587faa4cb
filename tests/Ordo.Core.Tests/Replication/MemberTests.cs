using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.StateMachine.Tests;

namespace Ordo.Replication.Tests;

public sealed class MemberTests
{
    private static readonly NextIdsCommand NextIdCommand = new("orders");
    private static readonly PublishCommand PublishNewsCommand = new(
        "news",
        [new MessageContent("hello"u8.ToArray(), "text/plain")]
    );

    [Fact]
    public void Ids_are_consecutive_across_members()
    {
        var cluster = StartClusterWithLeader();
        var callbacks = new List<ResultRecordingCallback>();
        for (var i = 0; i < 30; i++)
        {
            callbacks.Add(cluster.SubmitCommand(new MemberId((i % 3) + 1), NextIdCommand));
            cluster.RunUntil(() => callbacks[^1].Result is not null);
        }

        Assert.Equal(
            Enumerable.Range(1, 30).Select(i => (long)i),
            callbacks.Select(callback => callback.Result!.Value.Ids.FirstId)
        );
        Assert.All([1, 2, 3], id =>
            Assert.InRange(
                cluster.EventsByMember[new MemberId(id)].Delivered.OfType<IdsIssued>().Sum(issued => issued.Count),
                28,
                30
            )
        );
    }

    [Fact]
    public void Commands_submitted_in_one_step_get_consecutive_ids()
    {
        var cluster = StartClusterWithLeader();
        var callbacks = Enumerable
            .Range(0, 100)
            .Select(_ => cluster.SubmitCommand(cluster.LeaderId, NextIdCommand))
            .ToList();
        cluster.RunUntil(() => callbacks.All(callback => callback.Result is not null));
        Assert.Equal(
            Enumerable.Range(1, 100).Select(i => (long)i),
            callbacks.Select(callback => callback.Result!.Value.Ids.FirstId)
        );
    }

    [Fact]
    public void Command_without_a_leader_fails_as_unavailable_at_its_deadline()
    {
        var cluster = new ThreeMemberCluster();
        cluster.IsolatedMemberIds.UnionWith([new(1), new(2), new(3)]);
        var callback = cluster.SubmitCommand(new MemberId(1), NextIdCommand, deadlineMs: 700);
        cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(FailureKind.Unavailable, callback.Failure!.Value.Kind);
        var outage = cluster[new MemberId(1)].LogBackend.Health.Outage!;
        Assert.EndsWith(outage, callback.Failure.Value.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Shutdown_does_not_wait_for_a_failed_final_snapshot()
    {
        var cluster = StartClusterWithLeader();
        cluster.Execute(cluster.LeaderId, NextIdCommand);
        var member = cluster[cluster.LeaderId];
        var time = new StepTime(new Instant(cluster.NowMicroseconds), ThreeMemberCluster.StartUnixMs);
        member.Step(time, [new SaveFinalSnapshotInput()]);
        member.EndStep();
        Assert.Equal(ShutdownProgress.None, member.ShutdownProgress);

        member.Step(time, [new SnapshotSavedInput(member.AppliedIndex, Succeeded: false)]);
        member.EndStep();
        Assert.Equal(ShutdownProgress.FinalSnapshotEnded, member.ShutdownProgress);
    }

    [Fact]
    public void Proposed_command_times_out_as_outcome_unknown_and_is_applied_once()
    {
        var cluster = StartClusterWithLeader();
        var leader = cluster.LeaderId;
        cluster.IsolatedMemberIds.Add(leader);
        var callback = cluster.SubmitCommand(leader, NextIdCommand, deadlineMs: 100);
        cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(FailureKind.OutcomeUnknown, callback.Failure!.Value.Kind);
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        cluster.IsolatedMemberIds.Clear();
        cluster.Execute(cluster.LeaderId, NextIdCommand);
        cluster.RunFor(1500);
        var last = cluster.Execute(cluster.LeaderId, NextIdCommand);
        Assert.Equal(3, last.Ids.FirstId);
    }

    [Fact]
    public void Forwarded_command_survives_a_leader_crash_and_is_applied_once()
    {
        var cluster = StartClusterWithLeader();
        var oldLeader = cluster.LeaderId;
        var follower = cluster.FirstFollowerId;
        cluster.MemberIdsWithStalledDisk.Add(oldLeader);
        var callback = cluster.SubmitCommand(follower, NextIdCommand);
        cluster.RunFor(20);
        cluster.KillMemberWithPowerLoss(oldLeader);
        cluster.EnqueueInput(new MemberId(1), new PeerDisconnectedInput(oldLeader));
        cluster.EnqueueInput(new MemberId(2), new PeerDisconnectedInput(oldLeader));
        cluster.EnqueueInput(new MemberId(3), new PeerDisconnectedInput(oldLeader));
        cluster.RunUntil(() => callback.Result is not null);
        Assert.Equal(1, callback.Result!.Value.Ids.FirstId);
        var second = cluster.Execute(follower, NextIdCommand);
        Assert.Equal(2, second.Ids.FirstId);
    }

    [Fact]
    public void Killed_member_recovers_its_state_with_a_new_incarnation()
    {
        var cluster = StartClusterWithLeader();
        var victim = cluster.LeaderId;
        cluster.Execute(victim, NextIdCommand);
        var incarnation = cluster[victim].Incarnation;
        cluster.KillMemberWithPowerLoss(victim);
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        cluster.StartMember(victim);
        Assert.True(cluster[victim].Incarnation > incarnation);
        var after = cluster.Execute(victim, NextIdCommand);
        Assert.Equal(2, after.Ids.FirstId);
    }

    [Fact]
    public void Linearizable_read_sees_acknowledged_writes_and_fails_on_an_isolated_leader()
    {
        var cluster = StartClusterWithLeader();
        cluster.Execute(cluster.LeaderId, NextIdCommand);
        var read = cluster.SubmitRead(cluster.FirstFollowerId, local: false);
        cluster.RunUntil(() => read.StatePositionAtRead is not null);
        Assert.Equal(1UL, read.StatePositionAtRead);

        var isolatedLeader = cluster.LeaderId;
        cluster.IsolatedMemberIds.Add(isolatedLeader);
        var stale = cluster.SubmitRead(isolatedLeader, local: false, deadlineMs: 500);
        cluster.RunUntil(() => stale.Failure is not null);
        Assert.Null(stale.StatePositionAtRead);
        var local = cluster.SubmitRead(isolatedLeader, local: true);
        cluster.RunUntil(() => local.StatePositionAtRead is not null);
    }

    [Fact]
    public void Lagging_follower_acknowledges_a_write_only_when_local_reads_see_it()
    {
        var cluster = StartClusterWithLeader();
        var leader = cluster[cluster.LeaderId];
        var follower = cluster.FirstFollowerId;

        // The follower stores the command, but does not learn that the leader has committed it.
        cluster.ShouldInterceptMessage = message => message is ConsensusMessage && leader.State.Position > 0;
        var write = cluster.SubmitCommand(follower, NextIdCommand);
        cluster.RunUntil(() => leader.State.Position > 0);
        cluster.RunFor(100);
        Assert.Equal(0UL, ReadLocalPosition());
        Assert.Null(write.Result);

        cluster.ShouldInterceptMessage = _ => false;
        cluster.RunUntil(() => write.Result is not null);
        cluster.IsolatedMemberIds.Add(follower);
        Assert.Equal(1UL, ReadLocalPosition());

        ulong? ReadLocalPosition()
        {
            var read = cluster.SubmitRead(follower, local: true);
            cluster.RunUntil(() => read.StatePositionAtRead is not null);
            return read.StatePositionAtRead;
        }
    }

    [Fact]
    public void Lagging_member_restores_idempotency_keys_from_a_snapshot()
    {
        var cluster = StartClusterWithLeader(snapshotIntervalBytes: 4096);
        var laggingFollower = cluster.FirstFollowerId;
        cluster.IsolatedMemberIds.Add(laggingFollower);
        cluster.RunUntilSilentPeersTimeOut();
        var original = cluster.Execute(cluster.LeaderId, new NextIdsCommand("orders", IdempotencyKey: "k1"));
        for (var i = 0; i < 300; i++)
        {
            cluster.Execute(cluster.LeaderId, NextIdCommand);
        }

        Assert.InRange(cluster[cluster.LeaderId].Raft.LastCompactedIndex.Value, 100, 400);
        cluster.IsolatedMemberIds.Clear();
        cluster.RunUntil(() => cluster[laggingFollower].State.Position == cluster[cluster.LeaderId].State.Position);
        Assert.Equal(cluster[cluster.LeaderId].State.Hash, cluster[laggingFollower].State.Hash);
        var retry = cluster.Execute(laggingFollower, new NextIdsCommand("orders", IdempotencyKey: "k1"));
        Assert.Equal(original.Ids.FirstId, retry.Ids.FirstId);
        Assert.True(retry.IsReplayed);
    }

    [Fact]
    public void Read_index_reply_for_an_earlier_incarnation_is_ignored()
    {
        var cluster = StartClusterWithLeader();
        var (leader, follower) = (cluster.LeaderId, cluster.FirstFollowerId);
        cluster.ShouldInterceptMessage = message => message is ReadIndexReply;
        cluster.SubmitRead(follower, local: false);
        cluster.RunUntil(() => cluster.InterceptedMessages.Count > 0);
        var lateReply = cluster.InterceptedMessages[0];
        cluster.KillMemberWithPowerLoss(follower);
        cluster.StartMember(follower);
        cluster.RunUntil(() => cluster[follower].Raft.Leader == leader);

        var read = cluster.SubmitRead(follower, local: false);
        cluster.RunUntil(() => cluster.InterceptedMessages.Count > 1);
        cluster.EnqueueInput(follower, new PeerMessageInput(leader, lateReply));
        cluster.RunFor(50);
        Assert.Null(read.StatePositionAtRead);
        cluster.ShouldInterceptMessage = _ => false;
        cluster.RunUntil(() => read.StatePositionAtRead is not null);
    }

    [Fact]
    public void Leader_with_a_full_disk_is_unavailable_and_transfers_leadership()
    {
        var cluster = StartClusterWithLeader();
        var fullMember = cluster.LeaderId;
        cluster.EnqueueInput(fullMember, new FreeSpaceChangedInput(HasFreeSpace: false));
        var failed = cluster.SubmitCommand(fullMember, NextIdCommand);
        cluster.RunUntil(() => failed.Failure is not null);
        Assert.Equal(FailureKind.Unavailable, failed.Failure!.Value.Kind);
        cluster.RunUntil(() => !cluster.LeaderId.IsNone && cluster.LeaderId != fullMember);
        cluster.Execute(cluster.LeaderId, NextIdCommand);
    }

    [Fact]
    public void Malformed_forwarded_command_is_not_appended_to_the_log()
    {
        var cluster = StartClusterWithLeader();
        var before = cluster[cluster.LeaderId].Raft.LastIndex;
        cluster.EnqueueInput(
            cluster.LeaderId,
            new PeerMessageInput(cluster.FirstFollowerId, new ForwardedCommands(99, 0, 1, [new byte[] { 1, 2, 3 }]))
        );
        cluster.RunFor(100);
        Assert.Equal(before, cluster[cluster.LeaderId].Raft.LastIndex);
        cluster.Execute(cluster.LeaderId, NextIdCommand);
    }

    [Fact]
    public void Stop_fails_all_pending_commands_and_reads()
    {
        var cluster = new ThreeMemberCluster();
        cluster.IsolatedMemberIds.UnionWith([new(1), new(2), new(3)]);
        cluster.SubmitCommand(new MemberId(1), NextIdCommand);
        cluster.SubmitRead(new MemberId(1), local: false);
        cluster.RunFor(5);
        var effects = cluster[new MemberId(1)].Stop();
        Assert.Equal(FailureKind.Unavailable, Assert.Single(effects.CommandFailures).Failure.Kind);
        Assert.Single(effects.ReadFailures);
    }

    [Fact]
    public void Member_with_a_lower_feature_level_than_the_leader_is_not_added()
    {
        var cluster = StartClusterWithLeader();
        cluster.RunFor(1000);
        var handshake = new Handshake(
            new MemberId(4),
            MemberId.None,
            Guid.NewGuid(),
            SenderConfiguration: null,
            MaxFeatureLevel: FeatureLevel.Initial
        );

        var failure = cluster.ChangeMembership(new MembershipChange.AddMember(handshake, IsLearner: true));

        Assert.Equal(FailureKind.Rejected, failure?.Kind);
        Assert.Contains("older version", failure?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Followers_apply_a_publish_without_waiting_for_a_heartbeat()
    {
        var cluster = StartClusterWithLeader();
        for (var message = 1; message <= 3; message++)
        {
            cluster.Execute(cluster.LeaderId, PublishNewsCommand);
            var startedAt = cluster.NowMicroseconds;
            cluster.RunUntil(() =>
                GetOtherMemberIds(cluster.LeaderId)
                    .All(id => cluster[id].State.Topics.Find("news")?.LastOffset == message)
            );
            // The followers must apply the message within 2 ms, without waiting for the next heartbeat.
            Assert.InRange(cluster.NowMicroseconds - startedAt, 0, 2000);
        }
    }

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void One_clock_skewed_by_a_year_does_not_expire_idempotency_keys(int days)
    {
        var cluster = StartClusterWithLeader();
        cluster.Execute(cluster.LeaderId, new NextIdsCommand("orders", IdempotencyKey: "order-1"));
        foreach (var skewedMember in new[] { cluster.FirstFollowerId, cluster.LeaderId })
        {
            cluster.KillMemberWithPowerLoss(skewedMember);
            cluster.WallClockSkewByMember.Clear();
            cluster.WallClockSkewByMember[skewedMember] = TimeSpan.FromDays(days);
            cluster.RunUntil(() => !cluster.LeaderId.IsNone);
            cluster.StartMember(skewedMember);
            cluster.Execute(skewedMember, NextIdCommand);
            cluster.RunFor(600); // Let the member receive the cluster time from the leader.
        }

        var retry = cluster.Execute(cluster.FirstFollowerId, new NextIdsCommand("orders", IdempotencyKey: "order-1"));
        Assert.Equal((1, true), (retry.Ids.FirstId, retry.IsReplayed));
        Assert.InRange(
            cluster[cluster.LeaderId].State.ClusterTimeMs - ThreeMemberCluster.StartUnixMs,
            0,
            cluster.NowMicroseconds / 1000
        );

        // The cluster time must also keep advancing.
        Assert.InRange(
            SubmitCommandAndGetClusterTimeMs(cluster) - ThreeMemberCluster.StartUnixMs,
            (cluster.NowMicroseconds / 1000) - 5000,
            cluster.NowMicroseconds / 1000
        );
    }

    [Fact]
    public void Cluster_time_follows_a_quorum_of_clocks_after_a_full_restart()
    {
        var cluster = StartClusterWithLeader();
        cluster.Execute(cluster.LeaderId, new NextIdsCommand("orders", IdempotencyKey: "order-1"));
        var before = cluster[cluster.LeaderId].State.ClusterTimeMs;
        cluster.RunFor(2000); // Let all members persist the cluster time.
        RestartAllWithClocksShiftedByDays(cluster, 0.5, 0.5, 400);
        Assert.InRange(
            TimeSpan.FromMilliseconds(SubmitCommandAndGetClusterTimeMs(cluster) - before).TotalDays,
            0.5,
            0.501
        );
        // If all clocks jump backward, the cluster time continues from its previous value.
        RestartAllWithClocksShiftedByDays(cluster, -300, -300, -300);
        Assert.InRange(
            TimeSpan.FromMilliseconds(SubmitCommandAndGetClusterTimeMs(cluster) - before).TotalDays,
            0.5,
            0.501
        );
        cluster.RunFor(60_000);
        Assert.InRange(
            TimeSpan.FromMilliseconds(SubmitCommandAndGetClusterTimeMs(cluster) - before).TotalSeconds,
            (0.5 * 86_400) + 55,
            (0.5 * 86_400) + 90
        );
    }

    private static MemberId[] GetOtherMemberIds(MemberId member) =>
        [.. Enumerable.Range(1, 3).Select(id => new MemberId(id)).Where(id => id != member)];

    /// <summary>
    /// Kills all members, shifts each wall clock by the given number of days, and restarts the members.
    /// </summary>
    private static void RestartAllWithClocksShiftedByDays(ThreeMemberCluster cluster, params double[] days)
    {
        for (var index = 0; index < days.Length; index++)
        {
            var member = new MemberId(index + 1);
            cluster.KillMemberWithPowerLoss(member);
            cluster.WallClockSkewByMember[member] =
                cluster.WallClockSkewByMember.GetValueOrDefault(member) + TimeSpan.FromDays(days[index]);
        }

        foreach (var member in Enumerable.Range(1, days.Length))
        {
            cluster.StartMember(new MemberId(member));
        }

        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
    }

    private static long SubmitCommandAndGetClusterTimeMs(ThreeMemberCluster cluster)
    {
        cluster.Execute(cluster.LeaderId, NextIdCommand);
        return cluster[cluster.LeaderId].State.ClusterTimeMs;
    }

    private static ThreeMemberCluster StartClusterWithLeader(long snapshotIntervalBytes = 16 * 1024 * 1024)
    {
        var cluster = new ThreeMemberCluster(snapshotIntervalBytes);
        cluster.RunUntil(() => !cluster.LeaderId.IsNone && cluster[cluster.LeaderId].Raft.CommitIndex.Value > 0);
        return cluster;
    }
}
