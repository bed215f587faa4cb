using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests how a follower catches up after it was isolated while the state grew to 4 MB.</summary>
public sealed class SnapshotTransferTests
{
    private const int PayloadBytes = 50_000;
    private const int WrittenBytesPerMillisecond = 500;

    private static readonly PublishCommand Publish = new("t", [new MessageContent(new byte[PayloadBytes])]);

    private readonly ThreeMemberCluster _cluster = new(snapshotIntervalBytes: 1024 * 1024);
    private readonly MemberId _leader;
    private readonly MemberId _follower;

    public SnapshotTransferTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.RunFor(1000);
        (_leader, _follower) = (_cluster.LeaderId, _cluster.FirstFollowerId);
        _cluster.IsolatedMemberIds.Add(_follower);
        for (var i = 0; i < 80; i++)
        {
            var node = new CreateNode($"/{i}", new byte[PayloadBytes]);
            _cluster.Execute(_leader, new UpdateTreeCommand([node], AclIdentity.Anyone));
        }

        _cluster.EnqueueInput(_leader, new SnapshotDueInput());
    }

    private int InstallCount => _cluster.EventsByMember[_follower].Delivered.OfType<SnapshotInstalled>().Count();

    private bool HasTransferRestarted => _cluster.StoredSnapshotReplies.Exists(stored => stored.IsRestart);

    [Theory]
    [InlineData(58, 0)]
    [InlineData(61, 1)]
    public void Log_is_retained_for_a_silent_peer_for_one_minute(int seconds, int installCount)
    {
        _cluster.RunFor(seconds * 1000);
        _cluster.IsolatedMemberIds.Clear();

        CatchUp();

        Assert.Equal(installCount, InstallCount);
    }

    [Fact]
    public void Transfer_finishes_on_a_link_that_is_twice_as_fast_as_the_writes()
    {
        StartTransfer(2 * WrittenBytesPerMillisecond);
        var snapshotsBefore = _cluster.TotalSnapshotsTaken;

        WriteAndSaveSnapshotsUntil(() => InstallCount > 0);
        CatchUp();

        Assert.True(_cluster.TotalSnapshotsTaken - snapshotsBefore >= 3);
        Assert.False(HasTransferRestarted);
        Assert.Equal(1, InstallCount);
    }

    [Fact]
    public void Transfer_restarts_when_the_retained_log_exceeds_its_limit()
    {
        StartTransfer(WrittenBytesPerMillisecond / 5);

        WriteAndSaveSnapshotsUntil(() => HasTransferRestarted);
        _cluster.GetSnapshotReplyDelay = _ => 0;
        CatchUp();

        Assert.Equal(1, InstallCount);
    }

    [Fact]
    public void Transfer_resumes_after_the_receiver_has_lost_power()
    {
        StartTransfer(2 * WrittenBytesPerMillisecond);
        WriteAndSaveSnapshotsUntil(() => _cluster.StoredSnapshotReplies[^1].Progress.ReceivedBytes > 2_000_000);
        _cluster.KillMemberWithPowerLoss(_follower);
        _cluster.StoredSnapshotReplies.Clear();

        _cluster.StartMember(_follower);
        CatchUp();

        Assert.NotEqual(0, _cluster.StoredSnapshotReplies[0].Progress.ReceivedBytes);
        Assert.False(HasTransferRestarted);
    }

    [Fact]
    public void Follower_catches_up_from_the_next_leader_if_the_sender_dies()
    {
        StartTransfer(2 * WrittenBytesPerMillisecond);

        _cluster.KillMemberWithPowerLoss(_leader);
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        CatchUp();

        Assert.Equal(1, InstallCount);
    }

    [Fact]
    public void Leader_repairs_its_snapshot_although_it_cannot_commit_without_the_receiver()
    {
        StartTransfer(2 * WrittenBytesPerMillisecond);
        _cluster.DamageSnapshots(_leader, offset: 2_000_000);
        var third = _cluster.Configuration.GetPeersOf(_leader).Single(peer => peer.Id != _follower);
        _cluster.KillMemberWithPowerLoss(third.Id);
        _cluster.SubmitCommand(_leader, Publish);

        CatchUp();
    }

    private void StartTransfer(int bytesPerMillisecond)
    {
        _cluster.RunUntilSilentPeersTimeOut();
        _cluster.GetSnapshotReplyDelay = reply =>
            reply is ChunkReply data ? data.Bytes.Length / bytesPerMillisecond : 0;
        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunUntil(() => _cluster.StoredSnapshotReplies.Count > 0);
    }

    private void WriteAndSaveSnapshotsUntil(Func<bool> condition)
    {
        for (var count = 1; !condition(); count++)
        {
            Assert.True(count < 600, "The condition was not met within a simulated minute.");

            // The wrong offset makes the command fail, so that the log grows but the state does not.
            _cluster.SubmitCommand(_leader, Publish with { ExpectedOffset = 2 });
            _cluster.RunFor(PayloadBytes / WrittenBytesPerMillisecond);
            if (count % 10 == 0)
            {
                _cluster.EnqueueInput(_leader, new SnapshotDueInput());
            }
        }
    }

    private void CatchUp()
    {
        var (leader, follower) = (_cluster[_cluster.LeaderId], _cluster[_follower]);
        _cluster.RunUntil(() => follower.AppliedIndex == leader.AppliedIndex);
        Assert.Equal(leader.State.Hash, follower.State.Hash);
    }
}
