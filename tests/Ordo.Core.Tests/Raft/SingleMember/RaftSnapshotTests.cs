using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests when a follower needs a snapshot.</summary>
public sealed class RaftSnapshotTests
{
    private static readonly LogCompacted Compacted = new(new Term(1), new LogIndex(2), LeaderCommit: new LogIndex(5));

    [Fact]
    public void Snapshot_at_the_applied_index_is_not_installed()
    {
        var follower = CreateFollower(CreateEntry(1));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(1)));

        Assert.False(follower.Machine.TryInstallSnapshot(new LogIndex(1), follower.Term));
    }

    [Fact]
    public void Repair_accepts_no_entries_that_a_later_term_may_have_committed()
    {
        var follower = CreateFollower(CreateEntry(1));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(1)));
        follower.Machine.ApplyMode = ApplyMode.AwaitingRepair;

        follower.Machine.OnPeerApplied(new LogIndex(5), follower.Term);
        follower.Machine.OnPeerApplied(new LogIndex(9), follower.Term.Next());

        Assert.Equal((new LogIndex(1), new LogIndex(5)), follower.Machine.NeededSnapshot);
        Assert.True(follower.Machine.TryInstallSnapshot(new LogIndex(1), follower.Term));
    }

    [Theory]
    [InlineData(30, 30)]
    [InlineData(40, 31)]
    public void Paused_follower_acknowledges_only_a_limited_backlog(int mebibytes, long acknowledged)
    {
        var follower = CreateFollower();
        follower.Machine.ApplyMode = ApplyMode.Paused;
        var command = new byte[1024 * 1024];
        var (previous, lastAcknowledged) = (default(RaftEntry), 0L);

        for (var i = 1; i <= mebibytes; i++)
        {
            var entry = CreateEntry(i) with { Command = command };
            var effects = follower.Receive(
                2,
                new AppendRequest(follower.Term, previous.Index, previous.Term, entry.Index, new[] { entry })
            );
            Assert.Empty(effects.CommittedEntries);
            var replies = effects.MessagesToSend.Select(sent => sent.Message).OfType<AppendAccepted>();
            lastAcknowledged = replies.LastOrDefault()?.MatchIndex.Value ?? lastAcknowledged;
            previous = entry;
        }

        Assert.Equal(acknowledged, lastAcknowledged);
        Assert.True(follower.Machine.NextTickAt > follower.Now);
    }

    [Fact]
    public void No_snapshot_is_needed_once_the_log_catches_up()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2));
        follower.Receive(2, Compacted);
        Assert.NotNull(follower.Machine.NeededSnapshot);

        follower.Receive(2, new CommitNotice(follower.Term, Compacted.StartIndex));

        Assert.Null(follower.Machine.NeededSnapshot);
    }

    [Fact]
    public void No_snapshot_is_needed_before_the_term_is_durable()
    {
        var follower = new RaftDriver();
        follower.Machine.Receive(new MemberId(2), Compacted, follower.Now);
        Assert.Null(follower.Machine.NeededSnapshot);

        follower.Step(_ => { });

        Assert.NotNull(follower.Machine.NeededSnapshot);
    }

    [Fact]
    public void New_term_ends_the_need_for_a_snapshot()
    {
        var follower = CreateFollower();
        follower.Receive(2, Compacted);

        follower.Receive(3, new Heartbeat(new Term(2), default, Round: 1));

        Assert.Null(follower.Machine.NeededSnapshot);
    }

    [Theory]
    [InlineData(1, 5, 2, 5)]
    [InlineData(2, 4, 2, 5)]
    [InlineData(3, 5, 3, 5)]
    [InlineData(2, 6, 2, 6)]
    public void Range_of_the_needed_snapshot_only_moves_forward(long start, long commit, long min, long max)
    {
        var follower = CreateFollower();
        follower.Receive(2, Compacted);

        follower.Receive(2, new LogCompacted(follower.Term, new LogIndex(start), new LogIndex(commit)));

        Assert.Equal((new LogIndex(min), new LogIndex(max)), follower.Machine.NeededSnapshot);
    }
}
