using Ordo.Primitives;

namespace Ordo.Replication.Tests;

/// <summary>Tests how the leader handles requests to change the membership.</summary>
public sealed class ReconfigurationTests
{
    private readonly ThreeMemberCluster _cluster = new();

    public ReconfigurationTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.RunFor(1500); // Let all members report their status.
    }

    private MemberId[] FollowerIds =>
        [.. _cluster.Configuration.Members.Select(entry => entry.Id).Where(id => id != _cluster.LeaderId)];

    [Fact]
    public void Removes_a_member()
    {
        var (remaining, removed) = (FollowerIds[0], FollowerIds[1]);
        SendHandshakeToLeader(remaining);
        Assert.Null(_cluster.ChangeMembership(new MembershipChange.RemoveMember(removed.Value)));
        Assert.Equal(2, _cluster[_cluster.LeaderId].Configuration.Members.Count);
    }

    [Fact]
    public void Rejects_a_change_that_would_lose_the_quorum()
    {
        Array.ForEach(FollowerIds, other => SendHandshakeToLeader(other));
        var unreachable = FollowerIds[0];
        _cluster.IsolatedMemberIds.Add(unreachable);
        _cluster.RunFor(2500);
        Assert.Contains(
            $"unreachable members first: {unreachable}.",
            RequestChangeAndGetRejectionReason(new MembershipChange.RemoveMember(FollowerIds[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "is running with its data directory",
            RequestChangeAndGetRejectionReason(new MembershipChange.ReplaceMember(FollowerIds[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Null(_cluster.ChangeMembership(new MembershipChange.ReplaceMember(unreachable.Value)));
        Assert.True(_cluster[_cluster.LeaderId].Configuration[unreachable.Value]!.IsWaitingToJoin);
    }

    [Fact]
    public void Follower_redirects_to_the_leader_and_a_concurrent_change_fails()
    {
        Array.ForEach(FollowerIds, other => SendHandshakeToLeader(other));
        var callback = _cluster.SubmitMembershipChange(_cluster.FirstFollowerId, new MembershipChange.RemoveMember(1));
        _cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(FailureKind.Unavailable, callback.Failure?.Kind);
        Assert.Contains($"member {_cluster.LeaderId}", callback.Failure?.Reason, StringComparison.Ordinal);

        var first = _cluster.SubmitMembershipChange(
            _cluster.LeaderId,
            new MembershipChange.RemoveMember(FollowerIds[0].Value)
        );
        var second = _cluster.SubmitMembershipChange(
            _cluster.LeaderId,
            new MembershipChange.RemoveMember(FollowerIds[1].Value)
        );
        _cluster.RunUntil(() => first.Result is not null && second.Failure is not null);
        Assert.Equal(FailureKind.Rejected, second.Failure?.Kind);
        Assert.Contains(
            "Another membership change is in progress",
            second.Failure!.Value.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Pending_change_fails_as_outcome_unknown_when_the_leader_changes()
    {
        Array.ForEach(FollowerIds, other => SendHandshakeToLeader(other));
        var leader = _cluster.LeaderId;
        _cluster.ShouldInterceptMessage = _ => true; // No further message is delivered.
        var callback = _cluster.SubmitMembershipChange(leader, new MembershipChange.RemoveMember(FollowerIds[0].Value));
        _cluster.RunFor(5);
        _cluster.IsolatedMemberIds.Add(leader);
        _cluster.ShouldInterceptMessage = _ => false;
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(FailureKind.OutcomeUnknown, callback.Failure!.Value.Kind);
    }

    [Fact]
    public void Only_one_corrupt_member_is_replaced_automatically_at_a_time()
    {
        Array.ForEach(FollowerIds, other => SendHandshakeToLeader(other));
        var (leader, first, second) = (_cluster.LeaderId, FollowerIds[0], FollowerIds[1]);
        _cluster.IsolatedMemberIds.Add(first);
        SendHandshakeToLeader(first, isCorrupt: true);
        _cluster.RunUntil(() => _cluster[leader].Configuration[first.Value]!.IsWaitingToJoin);

        SendHandshakeToLeader(second, isCorrupt: true);
        _cluster.RunFor(1500);
        // Repairing a corrupt member discards its data. The leader must not start to repair the second member until the
        // first has recovered.
        Assert.False(_cluster[leader].Configuration[second.Value]!.IsWaitingToJoin);
    }

    private void SendHandshakeToLeader(MemberId member, bool isCorrupt = false) =>
        _cluster.EnqueueInput(
            _cluster.LeaderId,
            new HandshakeReceivedInput(
                new Handshake(
                    member,
                    _cluster.LeaderId,
                    _cluster.Configuration[member.Value]!.DirectoryId,
                    _cluster.Configuration,
                    IsSenderDirectoryCorrupt: isCorrupt
                )
            )
        );

    private string RequestChangeAndGetRejectionReason(MembershipChange change)
    {
        var failure = _cluster.ChangeMembership(change)!.Value;
        Assert.Equal(FailureKind.Rejected, failure.Kind);
        return failure.Reason;
    }
}
