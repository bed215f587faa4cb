using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests a cluster of two voters, and a learner that has little memory.</summary>
public sealed class SmallMemberTests
{
    private const long SmallBudget = 100_000;

    private static readonly MemberId LearnerId = new(3);

    private readonly ThreeMemberCluster _cluster = new(voterCount: 2);

    public SmallMemberTests()
    {
        _cluster.KillMemberWithPowerLoss(LearnerId);
        _cluster.MaxBudgetByMember[LearnerId] = SmallBudget;
        _cluster.StartMember(LearnerId);
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        SendHandshake(CreateHandshake(LearnerId, SmallBudget));
        _cluster.RunFor(1500); // Let all members report their status.
    }

    private Member Leader => _cluster[_cluster.LeaderId];

    [Fact]
    public void Learner_lowers_the_budget_only_after_its_promotion()
    {
        Assert.Equal(MemoryBudget.DefaultBytes, Leader.State.Quotas.Memory.Bytes);

        Assert.Null(Change(new MembershipChange.PromoteLearner(LearnerId.Value)));

        _cluster.RunUntil(() => Leader.State.Quotas.Memory.Bytes == SmallBudget);
        Assert.Equal([LearnerId], Leader.GetMembersThatLimitBudget(BudgetKind.Memory));
    }

    [Fact]
    public void Member_is_neither_added_nor_promoted_if_the_data_would_reach_its_reserve()
    {
        FillTo(SmallBudget * 3 / 4);
        var handshake = CreateHandshake(new MemberId(4), SmallBudget);

        AssertTooSmall(Change(new MembershipChange.AddMember(handshake, IsLearner: true)));
        AssertTooSmall(Change(new MembershipChange.AddMember(handshake, IsLearner: false)));
        AssertTooSmall(Change(new MembershipChange.PromoteLearner(LearnerId.Value)));
    }

    [Fact]
    public void Member_is_not_added_if_the_history_would_fill_its_disk_budget()
    {
        _cluster.Execute(_cluster.LeaderId, new NextIdsCommand("s", IdempotencyKey: "k"));
        var handshake = CreateHandshake(new MemberId(4), SmallBudget) with
        {
            MaxDiskBudgetBytes = Leader.State.Quotas.Disk.UsedBytes,
        };

        var refusal = Change(new MembershipChange.AddMember(handshake, IsLearner: false));

        Assert.Contains("has too little disk space", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Member_as_large_as_the_voters_can_join_a_nearly_full_cluster()
    {
        Assert.Null(Change(new MembershipChange.PromoteLearner(LearnerId.Value)));
        FillTo(SmallBudget * 3 / 4);
        var handshake = CreateHandshake(new MemberId(4), SmallBudget - 1);

        Assert.Null(Change(new MembershipChange.AddMember(handshake, IsLearner: false)));
    }

    [Fact]
    public void Replacement_joins_only_with_enough_memory()
    {
        _cluster.KillMemberWithPowerLoss(LearnerId);
        FillTo(SmallBudget);
        _cluster.RunFor(2500);
        Assert.Null(Change(new MembershipChange.ReplaceMember(LearnerId.Value)));

        SendHandshake(CreateHandshake(LearnerId, SmallBudget));
        _cluster.RunFor(1000);
        var entry = Leader.Configuration[LearnerId.Value]!;
        Assert.True(entry.IsWaitingToJoin);
        AssertTooSmall(Leader.GetInfo().Refusals[entry.Id]);

        SendHandshake(CreateHandshake(LearnerId, 2 * SmallBudget));
        _cluster.RunUntil(() => !Leader.Configuration[LearnerId.Value]!.IsWaitingToJoin);
    }

    [Fact]
    public void Outgrown_learner_stops_and_the_voters_continue()
    {
        var failure = Assert.Throws<MemberInvariantException>(() =>
        {
            FillTo(SmallBudget + 1);
            _cluster.RunFor(1000);
        });
        AssertTooSmall(failure.Message);

        _cluster.KillMemberWithPowerLoss(LearnerId);
        FillTo(2 * SmallBudget);
    }

    [Fact]
    public void Learner_that_was_outgrown_while_it_was_away_stops_without_receiving_the_data()
    {
        _cluster.IsolatedMemberIds.Add(LearnerId);
        FillTo(SmallBudget + 1);
        _cluster.ShouldInterceptMessage = message => message is AppendRequest or LogCompacted;

        _cluster.IsolatedMemberIds.Clear();

        AssertTooSmall(Assert.Throws<MemberInvariantException>(() => _cluster.RunFor(1000)).Message);
    }

    private static void AssertTooSmall(string? message) =>
        Assert.Contains("has too little memory", message, StringComparison.Ordinal);

    private static Handshake CreateHandshake(MemberId from, long capacity) =>
        new(from, MemberId.None, Guid.NewGuid(), SenderConfiguration: null)
        {
            MaxBudgetBytes = capacity,
            MaxFeatureLevel = byte.MaxValue,
        };

    private void SendHandshake(Handshake handshake) =>
        _cluster.EnqueueInput(_cluster.LeaderId, new HandshakeReceivedInput(handshake));

    private void FillTo(long bytes)
    {
        while (Leader.State.Quotas.Memory.UsedBytes < bytes)
        {
            var result = _cluster.Execute(_cluster.LeaderId, new NextIdsCommand($"s{Leader.State.Position}"));
            Assert.Equal(CommandStatus.Ok, result.Status);
        }
    }

    /// <summary>Returns why the change has failed, or null.</summary>
    private string? Change(MembershipChange change) => _cluster.ChangeMembership(change)?.Reason;
}
