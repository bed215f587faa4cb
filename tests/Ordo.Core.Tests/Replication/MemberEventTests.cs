using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests that a member notifies its listener of a state change before any reply or read reveals that change.
/// </summary>
public sealed class MemberEventTests
{
    private static readonly PublishCommand Publish = new("news", [new MessageContent(new byte[1])]);

    [Fact]
    public void Events_of_a_command_are_delivered_before_its_reply_and_before_reads_that_see_it()
    {
        var cluster = new ThreeMemberCluster();
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        var member = cluster.FirstFollowerId;
        var callback = new OrderCheckingCallback(cluster.EventsByMember[member].Delivered);

        // A read is submitted in every step, so that one of the reads runs in the same step that applies the command.
        cluster.EnqueueInput(
            member,
            new SubmitCommandInput(callback, Publish, null, Instant.DistantFuture, Principal.System)
        );
        cluster.RunUntil(() =>
        {
            cluster.EnqueueInput(member, new ReadInput(callback, true, Instant.DistantFuture));
            return callback is { HasReply: true, HasReadTopic: true };
        });
    }

    [Fact]
    public void Installing_a_snapshot_is_an_event()
    {
        var cluster = new ThreeMemberCluster(snapshotIntervalBytes: 1024);
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        var member = cluster.FirstFollowerId;
        cluster.KillMemberWithPowerLoss(member);
        for (var i = 0; i < 200; i++)
        {
            cluster.Execute(cluster.LeaderId, Publish);
        }

        cluster.RunUntilSilentPeersTimeOut();
        cluster.StartMember(member);
        cluster.RunUntil(() => cluster[member].State.Position == 200);

        var events = cluster.EventsByMember[member].Delivered;
        var installed = Assert.IsType<SnapshotInstalled>(events[0]);
        Assert.Equal(
            Enumerable.Range((int)installed.Position, 201 - (int)installed.Position),
            events.Select(delivered => (int)delivered.Position)
        );
    }

    private sealed class OrderCheckingCallback(List<StateEvent> delivered) : ICommandCallback, IStateReadCallback
    {
        public bool HasReply { get; private set; }

        public bool HasReadTopic { get; private set; }

        public void OnCompleted(in CommandResult result, ulong position)
        {
            AssertDeliveredUpTo(position);
            HasReply = true;
        }

        public void OnReadReady(IStateView state)
        {
            if (state.Topics.Count > 0)
            {
                AssertDeliveredUpTo(state.Position);
                HasReadTopic = true;
            }
        }

        public void OnFailed(in Failure failure) => Assert.Fail(failure.Reason);

        private void AssertDeliveredUpTo(ulong position) =>
            Assert.Equal(
                [
                    new TopicCreated("news") { Position = position },
                    new MessagesPublished("news", 1, 1) { Position = position },
                ],
                delivered
            );
    }
}
