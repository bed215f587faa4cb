using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd.Tests;

/// <summary>Tests a backend whose member has applied only one of three committed entries.</summary>
public sealed class EtcdLogBackendTests
{
    private readonly EtcdLogBackend _backend;

    public EtcdLogBackendTests()
    {
        var identity = new StorageIdentity(Guid.NewGuid(), new MemberId(1));
        var options = new WalOptions { SegmentBytes = 256 * 1024, MaxPayloadBytes = 32 * 1024 };
        using var storage = MemberStorage.Open(new MemoryDisk(), identity, options, random: 0);

        // The backend needs nothing else until etcd is available.
        _backend = new EtcdLogBackend(new(null!, storage.RecoveredState, null!, null!, null!, Seed: 0, Start: default));
        var entries = Enumerable.Range(1, 3).Select(i => new RaftEntry(new(i), default, EntryKind.NoOp, default));
        _backend.HandleInput(new EtcdInput.EntriesCommitted([.. entries]));
        _backend.EndStep(appliedCount: 1, new MemberEffects());
    }

    [Fact]
    public void The_next_step_is_due_at_once() => Assert.Equal(default, _backend.NextStepAt);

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
}
