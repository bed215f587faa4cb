using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests snapshot transfers that are interrupted or overtaken by the log.</summary>
public sealed class RaftSnapshotTests
{
    private readonly SnapshotPart _snapshot = new(new LogIndex(1), new Term(1), Offset: 0, TotalBytes: 4, default);
    private readonly SnapshotChunk _firstChunk = new(
        new Term(1),
        new LogIndex(1),
        new Term(1),
        Offset: 0,
        TotalBytes: 4,
        new byte[2]
    );

    [Fact]
    public void Snapshot_at_the_applied_index_is_not_installed()
    {
        var follower = CreateFollower(CreateEntry(1));
        follower.Receive(2, new CommitNotice(follower.Term, _snapshot.Index));

        Assert.False(follower.Machine.TryInstallSnapshot(_snapshot.Index, _snapshot.Term));
    }

    [Fact]
    public void Each_acknowledged_chunk_makes_room_for_one_new_chunk()
    {
        var leader = CreateLeaderThatSendsSnapshot();
        var chunkBytes = leader.Options.SnapshotChunkBytes;
        var windowBytes = leader.Options.MaxInflightSnapshotChunks * chunkBytes;
        var snapshot = _snapshot with { TotalBytes = 2 * windowBytes, Bytes = new byte[2 * windowBytes] };
        leader.Machine.OnOutgoingSnapshotOpened(snapshot);
        leader.Step(machine => machine.OnSnapshotPartRead(new MemberId(3), snapshot));

        var effects = leader.Receive(3, new SnapshotProgress(leader.Term, snapshot.Index, NextOffset: 2 * chunkBytes));

        var offsets = effects.MessagesToSend.Select(sent => Assert.IsType<SnapshotChunk>(sent.Message).Offset);
        Assert.Equal([windowBytes, windowBytes + chunkBytes], offsets);
    }

    [Fact]
    public void Partial_snapshot_is_discarded_when_the_log_catches_up()
    {
        var follower = CreateFollower(CreateEntry(1));
        follower.Receive(2, _firstChunk);

        var effects = follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(1)));

        Assert.Equal(0, Assert.Single(effects.ReceivedSnapshotParts).TotalBytes);
        Assert.False(effects.ReceivedSnapshotParts[0].IsLast);
    }

    [Fact]
    public void Full_disk_continues_a_transfer_but_starts_none()
    {
        var follower = CreateFollower();
        follower.Receive(2, _firstChunk);
        follower.Machine.OnFreeSpaceChanged(hasFreeSpace: false, follower.Now);

        Assert.True(Assert.Single(follower.Receive(2, _firstChunk with { Offset = 2 }).ReceivedSnapshotParts).IsLast);
        Assert.Empty(
            follower.Receive(2, _firstChunk with { LastIncludedIndex = new LogIndex(2) }).ReceivedSnapshotParts
        );
    }

    [Theory]
    [InlineData(2, 1, 4, 2)] // Another index.
    [InlineData(1, 2, 4, 2)] // Another term.
    [InlineData(1, 1, 5, 2)] // Another size.
    [InlineData(1, 1, 4, 3)] // The chunk ends after the snapshot.
    [InlineData(1, 1, 4, 0)] // The chunk is empty.
    public void Chunk_that_does_not_continue_the_snapshot_is_not_written(long index, long term, long size, int length)
    {
        var follower = CreateFollower();
        follower.Receive(2, _firstChunk);
        var chunk = new SnapshotChunk(
            follower.Term,
            new LogIndex(index),
            new Term(term),
            Offset: 2,
            size,
            new byte[length]
        );

        Assert.Empty(follower.Receive(2, chunk).ReceivedSnapshotParts);
    }

    [Theory]
    [InlineData(1, 2, 1)]
    [InlineData(2, 2, 0)]
    [InlineData(1, 0, 0)]
    [InlineData(1, 3, 0)]
    public void Only_writes_of_the_current_transfer_are_acknowledged(long index, long endOffset, int messageCount)
    {
        var follower = CreateFollower();
        follower.Receive(2, _firstChunk);

        var effects = follower.Step(machine => machine.OnSnapshotPartWritten(new LogIndex(index), endOffset));

        Assert.Equal(messageCount, effects.MessagesToSend.Count);
    }

    [Fact]
    public void Compaction_keeps_the_entries_after_the_snapshot_that_is_being_sent()
    {
        var leader = CreateLeaderThatSendsSnapshot();
        leader.Step(machine => machine.TryPropose(MemberId.None, default));
        leader.Receive(2, new AppendAccepted(leader.Term, new LogIndex(2)));

        leader.Machine.CompactLog(new LogIndex(2), retainEntries: 0, retainBytes: 0);

        Assert.Equal(_snapshot.Index, leader.Machine.LastCompactedIndex);
        Assert.False(leader.Machine.NeedsNewSnapshot);
    }

    [Fact]
    public void Replaced_snapshot_is_sent_from_its_start()
    {
        var leader = CreateLeaderThatSendsSnapshot();
        leader.Step(machine => machine.OnSnapshotPartRead(new MemberId(3), _snapshot with { Bytes = new byte[4] }));

        var effects = leader.Step(machine => machine.OnOutgoingSnapshotReplaced());
        Assert.True(effects.ShouldCloseOutgoingSnapshot);
        Assert.True(effects.ShouldOpenOutgoingSnapshot);

        effects = leader.Step(machine => machine.OnOutgoingSnapshotOpened(_snapshot));
        Assert.Equal([(new MemberId(3), 0)], effects.SnapshotPartsToRead);
    }

    [Fact]
    public void Deposed_leader_closes_its_snapshot()
    {
        var leader = CreateLeaderThatSendsSnapshot();

        Assert.True(leader.Receive(2, new Heartbeat(new Term(2), default, Round: 1)).ShouldCloseOutgoingSnapshot);
        Assert.True(leader.Step(machine => machine.OnOutgoingSnapshotOpened(_snapshot)).ShouldCloseOutgoingSnapshot);
    }

    private RaftDriver CreateLeaderThatSendsSnapshot()
    {
        var leader = CreateLeader();
        leader.Step(machine => machine.CompactLog(_snapshot.Index, retainEntries: 0, retainBytes: 0));
        Assert.Single(leader.Step(machine => machine.OnOutgoingSnapshotOpened(_snapshot)).SnapshotPartsToRead);
        return leader;
    }
}
