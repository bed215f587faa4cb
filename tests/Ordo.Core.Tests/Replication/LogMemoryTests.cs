using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests that followers that do not answer cost the leader only a bounded amount of memory.</summary>
public sealed class LogMemoryTests
{
    private const int MessageBytes = 50_000;
    private const int MaxCachedMessages = ThreeMemberCluster.MaxCachedLogBytes / MessageBytes;

    private static readonly PublishCommand Publish = new("t", [new MessageContent(new byte[MessageBytes])]);

    private readonly ThreeMemberCluster _cluster = new();

    public LogMemoryTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.RunFor(100);
    }

    [Fact]
    public void Leader_limits_the_bytes_in_flight_to_each_follower()
    {
        _cluster.ShouldInterceptMessage = message => message is AppendRequest;

        PublishMessages(count: 15);

        var sentCount = _cluster.InterceptedMessages.Cast<AppendRequest>().Sum(request => request.Entries.Length);
        Assert.InRange(sentCount / 2, 1, (ThreeMemberCluster.MaxInflightBytes / MessageBytes) + 1);
    }

    [Fact]
    public void Follower_that_lags_beyond_the_cached_log_gets_entries_from_the_disk()
    {
        var (leader, follower) = (_cluster[_cluster.LeaderId], _cluster.FirstFollowerId);
        _cluster.IsolatedMemberIds.Add(follower);
        PublishMessages(3 * MaxCachedMessages);
        Assert.InRange(leader.AppliedIndex - leader.Raft.LastCompactedIndex, 1, MaxCachedMessages + 1);

        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => _cluster[follower].AppliedIndex == leader.AppliedIndex);

        Assert.DoesNotContain(_cluster.EventsByMember[follower].Delivered, delivered => delivered is SnapshotInstalled);
    }

    private void PublishMessages(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _cluster.SubmitCommand(_cluster.LeaderId, Publish);
            _cluster.RunFor(1);
        }
    }
}
