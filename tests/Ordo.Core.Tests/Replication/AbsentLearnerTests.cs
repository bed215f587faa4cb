using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests that two voters do not depend on a permanent learner whose link drops everything.</summary>
public sealed class AbsentLearnerTests
{
    private static readonly MemberId LearnerId = new(3);

    private readonly ThreeMemberCluster _cluster = new(voterCount: 2);
    private readonly Handshake _follower;

    public AbsentLearnerTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.RunFor(1500); // Let all members report their status.
        _cluster.IsolatedMemberIds.Add(LearnerId);
        _cluster.RunFor(2500);
        var entry = _cluster.Configuration.FindMember(_cluster.FirstFollowerId)!;
        _follower = new Handshake(entry.Id, _cluster.LeaderId, entry.DirectoryId, _cluster.Configuration);
    }

    private Member Leader => _cluster[_cluster.LeaderId];

    [Fact]
    public void TLS_becomes_mandatory()
    {
        var manager = new MembershipManager(
            _cluster.LeaderId,
            Leader.Configuration,
            isSecure: true,
            FeatureLevel.Initial,
            () => Leader.State.Quotas
        );
        manager.OnHandshake(_follower with { SenderSupportsTls = true }, now: default);

        manager.ProposeAutomaticChange(Leader.LogBackend, Leader.State, now: default);

        _cluster.RunUntil(() => Leader.Configuration.RequiresPeerTls);
    }

    [Fact]
    public void Corrupt_voter_is_replaced_while_the_learner_is_awaited()
    {
        var change = new MembershipChange.ReplaceMember(LearnerId.Value);
        Send(new MembershipChangeInput(new ResultRecordingCallback(), change, Principal.System));
        _cluster.RunUntil(() => Leader.Configuration[LearnerId.Value]!.IsWaitingToJoin);

        Send(new HandshakeReceivedInput(_follower with { IsSenderDirectoryCorrupt = true }));

        _cluster.RunUntil(() => Leader.Configuration[_follower.From.Value]!.IsWaitingToJoin);
    }

    [Theory]
    [InlineData(1L << 40, false)]
    [InlineData(0, true)]
    public void Log_is_released_before_the_disk_is_full(long freeBytes, bool needsSnapshot)
    {
        Send(new HostStatusInput(new HostStatus(freeBytes, BackupConfirmedAt: 0, CertificateExpiresAt: 0)));
        _cluster.Execute(_cluster.LeaderId, new NextIdsCommand("orders"));
        Send(new SnapshotDueInput(IsImmediate: true));
        _cluster.RunFor(1500);

        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => _cluster[LearnerId].State.Position == Leader.State.Position);

        Assert.Equal(needsSnapshot, _cluster.StoredSnapshotReplies.Count > 0);
    }

    private void Send(MemberInput input) => _cluster.EnqueueInput(_cluster.LeaderId, input);
}
