using System.Text;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Etcd.Tests;

/// <summary>Tests a backend whose member has applied only one of three committed entries.</summary>
public sealed class EtcdLogBackendTests
{
    private static readonly MemberId SelfId = new(1);

    private readonly EtcdLogBackend _backend;

    public EtcdLogBackendTests()
    {
        var identity = new StorageIdentity(Guid.NewGuid(), SelfId);
        var options = new WalOptions { SegmentBytes = 256 * 1024, MaxPayloadBytes = 32 * 1024 };
        using var storage = MemberStorage.Open(new MemoryDisk(), identity, options, SimpleHistoryStore.Open, random: 0);

        var configuration = new ClusterConfiguration(Guid.NewGuid(), [new MemberEntry(SelfId, Guid.NewGuid())]);
        var memberOptions = new MemberOptions
        {
            RaftOptions = new RaftOptions
            {
                Self = SelfId,
                Voters = [SelfId],
                ElectionTimeoutMin = default,
                ElectionTimeoutMax = default,
                HeartbeatInterval = default,
            },
            InitialConfiguration = configuration,
        };

        // The backend needs no queues until etcd is available.
        _backend = new EtcdLogBackend(
            new(memberOptions, storage.RecoveredState, configuration, null!, null!, Seed: 0, Start: default)
        );
        Deliver(first: 1, count: 3);
        _backend.EndStep(appliedCount: 1, new MemberEffects());
    }

    [Fact]
    public void The_next_step_is_due_at_once() => Assert.Equal(default, _backend.NextStepAt);

    [Theory]
    [InlineData(0, 20, true)]
    [InlineData(0, 19, false)]
    [InlineData(1, 20, false)]
    public void The_last_voter_needs_its_own_snapshot_of_the_trimmed_log(int generation, int covered, bool canContinue)
    {
        var configuration = new ClusterConfiguration(Guid.NewGuid(), [new MemberEntry(SelfId, Guid.NewGuid())]);
        var key = EtcdReadResult.GetCoveredKey(new MemberId(1, generation));
        var result = new EtcdReadResult(
            Revision: 30,
            [new("floor", 1, 1, "20"u8.ToArray()), new(key, 1, 1, Encoding.UTF8.GetBytes($"{covered}"))]
        );

        _backend.HandleInput(result.FindStateHolders(configuration));

        Assert.Equal(canContinue, _backend.CheckCanContinueWith([SelfId], unreachable: []) is null);
    }

    [Fact]
    public void A_snapshot_is_needed_until_one_reaches_the_start_of_the_log()
    {
        _backend.HandleInput(new EtcdInput.LogTrimmed(new Term(20)));

        _backend.TryInstallSnapshot(new LogIndex(4), new Term(19), configuration: null!);
        Assert.Empty(_backend.CommittedEntries);
        Assert.Equal(new LogIndex(5), _backend.NeededSnapshot?.MinIndex);

        _backend.TryInstallSnapshot(new LogIndex(5), new Term(20), configuration: null!);
        Assert.Null(_backend.NeededSnapshot);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Applying_continues_right_after_the_snapshot_of_a_repair(int index)
    {
        _backend.SetApplyMode(ApplyMode.AwaitingRepair);
        Assert.Equal(Instant.DistantFuture, _backend.NextStepAt);
        Assert.Equal(new LogIndex(1), _backend.NeededSnapshot?.MinIndex);

        Assert.True(_backend.TryInstallSnapshot(new LogIndex(index), new Term(index), configuration: null!));
        Deliver(first: 4, count: 3);

        Assert.Equal(index + 1, _backend.CommittedEntries[0].Index.Value);
        Assert.Equal(6 - index, _backend.CommittedEntries.Count);
    }

    private void Deliver(int first, int count)
    {
        var entries = Enumerable
            .Range(first, count)
            .Select(i => new RaftEntry(new(i), new(i), EntryKind.NoOp, default));
        _backend.HandleInput(new EtcdInput.EntriesCommitted([.. entries]));
    }
}
