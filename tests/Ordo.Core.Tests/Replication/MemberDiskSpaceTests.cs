using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests what two voters and a learner do when one of them measures little free disk space.</summary>
public sealed class MemberDiskSpaceTests
{
    private const long IntervalBytes = 64 * 1024;
    private const long AmpleBytes = 1L << 40;

    /// <summary>This is less than the reserve, but enough for a snapshot.</summary>
    private const long LowBytes = 3 * IntervalBytes;

    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];
    private static readonly MemberId LearnerId = MemberIds[2];
    private static readonly PublishCommand Publish = new("events", [new MessageContent(new byte[100])]);

    private readonly ThreeMemberCluster _cluster = new(IntervalBytes, voterCount: 2);
    private readonly MemberId _leader;
    private readonly MemberId _follower;

    public MemberDiskSpaceTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        (_leader, _follower) = (_cluster.LeaderId, _cluster.FirstFollowerId);
        Assert.NotNull(_cluster.TryExecute(_leader, Publish).Result);
    }

    [Fact]
    public void All_members_reject_messages_until_the_voter_has_space_again()
    {
        Measure(_follower, LowBytes);
        var position = _cluster[_leader].State.Position;

        Assert.All(MemberIds, id =>
        {
            var failure = Assert.NotNull(_cluster.TryExecute(id, Publish).Failure);
            Assert.Equal((FailureKind.Rejected, true), (failure.Kind, failure.IsDiskSpaceLow));
            Assert.StartsWith($"Member {_follower.Value} is low", failure.Reason, StringComparison.Ordinal);
        });
        Assert.Equal(position, _cluster[_leader].State.Position);

        Measure(_follower, AmpleBytes);
        Assert.All(MemberIds, id => Assert.NotNull(_cluster.TryExecute(id, Publish).Result));
    }

    [Fact]
    public void Numbers_small_nodes_trims_and_deletions_continue()
    {
        Measure(_leader, LowBytes);
        Command[] commands =
        [
            new NextIdsCommand("orders", IdempotencyKey: "key"),
            UpdateTree(new CreateNode("/lock", new byte[1024])),
            new TrimTopicCommand(Publish.TopicName, BeforeOffset: 2),
            new DeleteTopicCommand(Publish.TopicName),
        ];

        Assert.All(commands, command =>
            Assert.Equal(CommandStatus.Ok, _cluster.TryExecute(_leader, command).Result?.Status)
        );
        Assert.True(
            _cluster.TryExecute(_leader, UpdateTree(new CreateNode("/large", new byte[1025]))).Failure?.IsDiskSpaceLow
        );
        Assert.True(
            _cluster.TryExecute(_leader, UpdateTree(new SetNodeData("/lock", new byte[1025]))).Failure?.IsDiskSpaceLow
        );
        var small = new SetNodeData("/lock", new byte[600]);
        Assert.True(_cluster.TryExecute(_leader, UpdateTree(small, small)).Failure?.IsDiskSpaceLow);
    }

    [Fact]
    public void Retry_of_a_published_message_gets_its_result()
    {
        var keyed = Publish with { IdempotencyKey = "key" };
        _cluster.TryExecute(_leader, keyed);
        Measure(_leader, LowBytes);

        Assert.True(_cluster.TryExecute(_follower, keyed).Result?.IsReplayed);
    }

    [Fact]
    public void Message_that_is_already_proposed_is_applied_by_a_member_without_space()
    {
        _cluster.ShouldInterceptMessage = message => message is MemberStatus;
        Measure(_follower, LowBytes);

        Assert.NotNull(_cluster.TryExecute(_leader, Publish).Result);

        _cluster.RunUntil(() => _cluster[_follower].State.Hash == _cluster[_leader].State.Hash);
    }

    [Fact]
    public void Learner_does_not_count()
    {
        Measure(LearnerId, LowBytes);

        Assert.True(_cluster[LearnerId].IsDiskSpaceLow);
        Assert.All(MemberIds, id => Assert.NotNull(_cluster.TryExecute(id, Publish).Result));
    }

    [Fact]
    public void Voter_stops_counting_when_it_is_silent()
    {
        Measure(_follower, LowBytes);
        _cluster.KillMemberWithPowerLoss(_follower);

        Assert.Equal(_follower, _cluster[_leader].VoterWithLowDiskSpace);
        _cluster.RunUntil(() => _cluster[_leader].VoterWithLowDiskSpace.IsNone);
    }

    [Fact]
    public void Voter_that_awaits_a_repair_still_notices_free_space()
    {
        _cluster.GetSnapshotReplyDelay = _ => 60_000;
        Measure(_follower, LowBytes);
        _cluster.EnqueueInput(_follower, new HistoryDamagedInput("Damaged."));
        _cluster.RunUntil(() => _cluster[_follower].IsAwaitingRepair);

        Measure(_follower, AmpleBytes);

        Assert.NotNull(_cluster.TryExecute(_leader, Publish).Result);
    }

    [Fact]
    public void Applied_messages_count_before_the_next_measurement()
    {
        Measure(_leader, 5 * IntervalBytes);
        var large = Publish with { Messages = [new MessageContent(new byte[IntervalBytes / 2])] };

        Assert.NotNull(_cluster.TryExecute(_leader, large).Result);
        Assert.True(_cluster.TryExecute(_leader, large).Failure?.IsDiskSpaceLow);
    }

    [Theory]
    [InlineData(AmpleBytes, 0)]
    [InlineData(LowBytes, 1)]
    [InlineData(0, 0)]
    public void Deletion_causes_one_early_snapshot_if_space_is_low_and_the_snapshot_fits(long freeBytes, int count)
    {
        Measure(_follower, freeBytes);
        var before = _cluster.TotalSnapshotsTaken;

        _cluster.TryExecute(_leader, new DeleteTopicCommand(Publish.TopicName));
        _cluster.RunFor(5000);

        Assert.Equal(before + count, _cluster.TotalSnapshotsTaken);
    }

    [Theory]
    [InlineData(AmpleBytes, false)]
    [InlineData(LowBytes, true)]
    public void Log_for_an_absent_voter_never_takes_the_space_of_a_snapshot(long freeBytes, bool needsSnapshot)
    {
        var cluster = new ThreeMemberCluster(IntervalBytes);
        cluster.RunFor(3000);
        var (leader, absent) = (cluster.LeaderId, cluster.FirstFollowerId);
        cluster.IsolatedMemberIds.Add(absent);
        cluster.SubmitCommand(leader, new NextIdsCommand("orders"));
        cluster.RunFor(50);
        cluster.EnqueueInput(leader, new SnapshotDueInput(IsImmediate: true));
        cluster.RunFor(50);

        cluster.EnqueueInput(leader, new HostStatusInput(new(freeBytes, 0, 0)));
        cluster.RunFor(5);

        cluster.IsolatedMemberIds.Clear();
        cluster.RunUntil(() => cluster[absent].State.Position == cluster[leader].State.Position);
        Assert.Equal(needsSnapshot, cluster.StoredSnapshotReplies.Count > 0);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(8, true)]
    public void Messages_are_delayed_before_a_slow_snapshot_of_a_large_state_pauses_a_voter(int nodes, bool isDelayed)
    {
        for (var number = 0; number < nodes; number++)
        {
            _cluster.TryExecute(_leader, UpdateTree(new CreateNode($"/{number}", new byte[IntervalBytes])));
        }

        _cluster.RunFor(100);
        _cluster.MemberIdsWithStalledSnapshot.Add(_follower);
        var message = Publish with { Messages = [new MessageContent(new byte[IntervalBytes / 8])] };
        while (
            !_cluster[_leader].ShouldDelayMessages && _cluster[_follower].AppliedIndex == _cluster[_leader].AppliedIndex
        )
        {
            _cluster.TryExecute(_leader, message);
            _cluster.RunFor(100);
        }

        Assert.Equal(isDelayed, _cluster[_leader].ShouldDelayMessages);
        Assert.Equal(isDelayed, _cluster.TryExecute(_follower, new NextIdsCommand("orders")).Result is not null);

        _cluster.MemberIdsWithStalledSnapshot.Clear();
        _cluster.RunUntil(() => !_cluster[_leader].ShouldDelayMessages, timeoutMs: 100);
    }

    private static UpdateTreeCommand UpdateTree(params TreeOperation[] operations) =>
        new(operations, AclIdentity.Anyone);

    /// <summary>Reports a member's free space, and gives its status a few milliseconds to reach the others.</summary>
    private void Measure(MemberId id, long freeBytes)
    {
        _cluster.EnqueueInput(id, new HostStatusInput(new(freeBytes, BackupConfirmedAt: 0, CertificateExpiresAt: 0)));
        _cluster.RunFor(5);
    }
}
