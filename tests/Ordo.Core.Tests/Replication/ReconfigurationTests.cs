using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>What an operator asks of a leader, and what becomes of it.</summary>
public sealed class ReconfigurationTests
{
    private readonly ThreeMemberCluster _cluster = new();

    public ReconfigurationTests()
    {
        _cluster.RunUntil(() => !_cluster.Leader.IsNone);
        _cluster.RunFor(1500); // Everybody has told how it stands.
    }

    private MemberId[] Followers =>
        [.. _cluster.Configuration.Members.Select(entry => entry.Id).Where(id => id != _cluster.Leader)];

    [Fact]
    public void Change_requires_support_from_all_remaining_members()
    {
        var (remaining, removed) = (Followers[0], Followers[1]);
        Assert.Contains(
            $"Member {remaining} was not seen",
            GetRejectionReason(new MembershipChange.RemoveMember(removed.Value)),
            StringComparison.Ordinal
        );
        SendHandshakeToLeader(remaining, FeatureLevel.Topics);
        Assert.Contains(
            $"Member {remaining} runs a version whose members cannot change",
            GetRejectionReason(new MembershipChange.RemoveMember(removed.Value)),
            StringComparison.Ordinal
        );
        SendHandshakeToLeader(remaining, FeatureLevel.MembershipChanges);
        Assert.Null(RequestMembershipChange(new MembershipChange.RemoveMember(removed.Value)).Failure);
        Assert.Equal(2, _cluster[_cluster.Leader].Configuration.Members.Count);
    }

    [Fact]
    public void Rejects_a_change_that_would_lose_the_quorum()
    {
        Array.ForEach(Followers, other => SendHandshakeToLeader(other, FeatureLevel.MembershipChanges));
        var unreachable = Followers[0];
        _cluster.IsolatedMembers.Add(unreachable);
        _cluster.RunFor(2500);
        Assert.Contains(
            $"{unreachable} cannot be heard",
            GetRejectionReason(new MembershipChange.RemoveMember(Followers[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "is there with its directory",
            GetRejectionReason(new MembershipChange.ReplaceMember(Followers[1].Value)),
            StringComparison.Ordinal
        );
        Assert.Null(RequestMembershipChange(new MembershipChange.ReplaceMember(unreachable.Value)).Failure);
        Assert.True(_cluster[_cluster.Leader].Configuration[unreachable.Value]!.IsWaitingToJoin);
    }

    [Fact]
    public void Follower_redirects_to_the_leader_and_a_concurrent_change_fails()
    {
        Array.ForEach(Followers, other => SendHandshakeToLeader(other, FeatureLevel.MembershipChanges));
        var callback = new RecordingCallback();
        _cluster.EnqueueInput(
            _cluster.Follower,
            new MembershipChangeInput(callback, new MembershipChange.RemoveMember(1), Principal.System)
        );
        _cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(
            new Failure(
                FailureKind.Unavailable,
                $"Member {_cluster.Leader} leads, and this one does not. Send the request there."
            ),
            callback.Failure
        );

        var (first, second) = (new RecordingCallback(), new RecordingCallback());
        _cluster.EnqueueInput(
            _cluster.Leader,
            new MembershipChangeInput(first, new MembershipChange.RemoveMember(Followers[0].Value), Principal.System)
        );
        _cluster.EnqueueInput(
            _cluster.Leader,
            new MembershipChangeInput(second, new MembershipChange.RemoveMember(Followers[1].Value), Principal.System)
        );
        _cluster.RunUntil(() => first.Result is not null && second.Failure is not null);
        Assert.Contains(
            "Another change of the members is under way",
            second.Failure!.Value.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Pending_change_fails_as_outcome_unknown_when_the_leader_changes()
    {
        Array.ForEach(Followers, other => SendHandshakeToLeader(other, FeatureLevel.MembershipChanges));
        var (leader, callback) = (_cluster.Leader, new RecordingCallback());
        _cluster.ShouldIntercept = _ => true; // Nothing arrives any more.
        _cluster.EnqueueInput(
            leader,
            new MembershipChangeInput(callback, new MembershipChange.RemoveMember(Followers[0].Value), Principal.System)
        );
        _cluster.RunFor(5);
        _cluster.IsolatedMembers.Add(leader);
        _cluster.ShouldIntercept = _ => false;
        _cluster.RunUntil(() => !_cluster.Leader.IsNone);
        _cluster.IsolatedMembers.Clear();
        _cluster.RunUntil(() => callback.Failure is not null);
        Assert.Equal(FailureKind.OutcomeUnknown, callback.Failure!.Value.Kind);
    }

    [Fact]
    public void Only_one_corrupt_member_is_replaced_automatically_at_a_time()
    {
        Array.ForEach(Followers, other => SendHandshakeToLeader(other, FeatureLevel.MaxSupported));
        var (leader, first, second) = (_cluster.Leader, Followers[0], Followers[1]);
        _cluster.IsolatedMembers.Add(first);
        SendHandshakeToLeader(first, FeatureLevel.MaxSupported, isCorrupt: true);
        _cluster.RunUntil(() => _cluster[leader].Configuration[first.Value]!.IsWaitingToJoin);

        SendHandshakeToLeader(second, FeatureLevel.MaxSupported, isCorrupt: true);
        _cluster.RunFor(1500);
        Assert.False(_cluster[leader].Configuration[second.Value]!.IsWaitingToJoin); // What the first one had is nowhere else.
    }

    private void SendHandshakeToLeader(MemberId member, int level, bool isCorrupt = false) =>
        _cluster.EnqueueInput(
            _cluster.Leader,
            new HandshakeInput(
                new Handshake(
                    member,
                    _cluster.Leader,
                    _cluster.Configuration[member.Value]!.DirectoryId,
                    _cluster.Configuration,
                    MaxFeatureLevel: level,
                    IsCorrupt: isCorrupt
                )
            )
        );

    private string GetRejectionReason(MembershipChange change)
    {
        var failure = RequestMembershipChange(change).Failure!.Value;
        Assert.Equal(FailureKind.Rejected, failure.Kind);
        return failure.Reason;
    }

    private RecordingCallback RequestMembershipChange(MembershipChange change)
    {
        var callback = new RecordingCallback();
        _cluster.EnqueueInput(_cluster.Leader, new MembershipChangeInput(callback, change, Principal.System));
        _cluster.RunUntil(() => callback.Failure is not null || callback.Result is not null);
        return callback;
    }
}
