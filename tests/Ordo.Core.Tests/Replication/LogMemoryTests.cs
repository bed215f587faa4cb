using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests that followers that do not answer cost the leader only a bounded amount of memory.</summary>
public sealed class LogMemoryTests
{
    private const int MessageBytes = 50_000;
    private const int MessagesPerRetainedLog = ThreeMemberCluster.MaxRetainedLogBytes / MessageBytes;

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
    public void Follower_that_lags_beyond_the_retained_log_gets_a_snapshot()
    {
        var follower = _cluster.FirstFollowerId;

        LagAndCatchUp(follower, MessagesPerRetainedLog + 5);

        Assert.Contains(_cluster.EventsByMember[follower].Delivered, delivered => delivered is SnapshotInstalled);
    }

    [Fact]
    public void Leader_retains_a_log_that_is_smaller_than_the_snapshot_that_it_has_sent()
    {
        var follower = _cluster.FirstFollowerId;

        LagAndCatchUp(follower, 3 * MessagesPerRetainedLog);
        LagAndCatchUp(follower, MessagesPerRetainedLog + 5);

        Assert.Single(_cluster.EventsByMember[follower].Delivered, delivered => delivered is SnapshotInstalled);
    }

    private void LagAndCatchUp(MemberId follower, int messageCount)
    {
        _cluster.IsolatedMemberIds.Add(follower);
        PublishMessages(messageCount);
        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => _cluster[follower].AppliedIndex == _cluster[_cluster.LeaderId].AppliedIndex);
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
