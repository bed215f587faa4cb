namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests restoring a backup into a new cluster. IDs that were issued after the backup must not be issued again.
/// </summary>
public sealed class RestoreTests
{
    private const long RestoreTimeUnixMs = 1_800_000_000_000;

    private readonly StateMachineDriver _driver = new();

    public RestoreTests()
    {
        _driver.NextIds("a", 10);
        _driver.NextIds("b", key: "k");
        _driver.Apply(new CreateSequenceCommand("tens", 10, 10));
    }

    [Fact]
    public void Sequence_is_fenced_after_a_restore_until_it_is_released()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        var rejected = restored.NextIds("a");
        Assert.Equal(
            (CommandStatus.FencedAfterRestore, 11),
            (rejected.Status, rejected.GetPayload<FencedSequence>().NextId)
        );
        Assert.Equal(
            CommandStatus.FencedAfterRestore,
            restored.NextIds("new since the backup".Replace(' ', '.')).Status
        );
        // The backup contains the idempotency key "k", so a retry still gets the original ID.
        Assert.Equal(1, restored.NextIds("b", key: "k").Ids.FirstId);

        Assert.Equal(CommandStatus.Ok, restored.Apply(new ReleaseFenceCommand("a", LastUsedId: 500)).Status);
        Assert.Equal(501, restored.NextIds("a").Ids.FirstId);
        // The sequence is already unblocked, so the next two commands must not skip any IDs.
        restored.Apply(new ReleaseFenceCommand("a", LastUsedId: 500));
        restored.Apply(new ReleaseFenceCommand("a", SkipIdCount: 500));
        Assert.Equal(502, restored.NextIds("a").Ids.FirstId);
        // Reporting a higher last used ID still advances the sequence.
        restored.Apply(new ReleaseFenceCommand("a", LastUsedId: 900));
        Assert.Equal(901, restored.NextIds("a").Ids.FirstId);
        Assert.Equal(CommandStatus.FencedAfterRestore, restored.NextIds("b").Status);
    }

    [Theory]
    [InlineData(0, 0, 10)]
    [InlineData(10, 0, 20)]
    [InlineData(11, 0, 30)]
    [InlineData(0, 5, 60)]
    public void Fence_release_keeps_IDs_aligned_to_the_step(long lastUsedId, long skipCount, long expectedNextId)
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        restored.Apply(new ReleaseFenceCommand("tens", lastUsedId, skipCount));
        Assert.Equal(expectedNextId, restored.NextIds("tens").Ids.FirstId);
    }

    [Fact]
    public void Sequence_missing_from_the_backup_resumes_after_the_last_used_ID()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        restored.Apply(new ReleaseFenceCommand("c", LastUsedId: 70));
        Assert.Equal(71, restored.NextIds("c").Ids.FirstId);
    }

    [Fact]
    public void Releasing_all_sequences_does_not_affect_those_already_released()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        restored.Apply(new ReleaseFenceCommand("a"));
        restored.Apply(new ReleaseFenceCommand("", SkipIdCount: 100));
        Assert.Equal((11, 102), (restored.NextIds("a").Ids.FirstId, restored.NextIds("b").Ids.FirstId));

        // A sequence that is missing from the backup must still refuse to issue IDs, because the lost cluster may have
        // used that sequence. The last issued ID is therefore unknown.
        Assert.Equal(CommandStatus.FencedAfterRestore, restored.NextIds("c").Status);
        restored.Apply(new ReleaseFenceCommand(""));
        Assert.Equal(1, restored.NextIds("c").Ids.FirstId);
        Assert.Empty(restored.State.Sequences.ListActiveRestoreFences());
    }

    [Fact]
    public void Releasing_all_fences_fails_if_one_sequence_would_be_exhausted()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        Assert.Equal(
            CommandStatus.SequenceExhausted,
            restored.Apply(new ReleaseFenceCommand("", SkipIdCount: long.MaxValue / 10)).Status
        );
        Assert.Equal(
            CommandStatus.SequenceExhausted,
            restored.Apply(new ReleaseFenceCommand("a", LastUsedId: long.MaxValue)).Status
        );
        Assert.Equal(CommandStatus.FencedAfterRestore, restored.NextIds("a").Status);
    }

    /// <summary>
    /// Checks that no ID is repeated after the operator unblocks each sequence by stating its last used ID. This must
    /// also hold for sequences that are missing from the backup.
    /// </summary>
    [Fact]
    public void No_ID_is_issued_twice_after_restoring_a_stale_backup()
    {
        for (var seed = 1; seed <= 200; seed++)
        {
            var random = new Random(seed);
            var driver = new StateMachineDriver();
            var lastIssued = new Dictionary<string, long>();
            IssueRandomIds(driver, random.Next(20));
            var backup = driver.State.ToSnapshotBytes();
            IssueRandomIds(driver, random.Next(20));
            var state = SnapshotHelpers.LoadStateFromSnapshot(backup);
            state.PrepareForRestoredCluster([1, 2, 3], RestoreTimeUnixMs);
            var restored = new StateMachineDriver(state);
            foreach (var (name, lastUsedId) in lastIssued.ToList())
            {
                Assert.Equal(CommandStatus.FencedAfterRestore, restored.NextIds(name).Status);
                restored.Apply(new ReleaseFenceCommand(name, lastUsedId));
                Assert.True(restored.NextIds(name).Ids.FirstId > lastUsedId, $"Seed {seed}: {name} reissued an ID.");
            }

            void IssueRandomIds(StateMachineDriver target, int requestCount)
            {
                for (; requestCount > 0; requestCount--)
                {
                    var name = $"s{random.Next(5)}";
                    lastIssued[name] = target.NextIds(name, random.Next(1, 4)).Ids.LastId;
                }
            }
        }
    }

    [Theory]
    [InlineData(30, CommandStatus.SequenceRemoved, 31)]
    [InlineData(40, CommandStatus.Ok, 41)]
    public void Removed_name_is_recreated_only_if_its_last_ID_is_newer_than_the_removal(
        long lastUsedId,
        CommandStatus status,
        long expectedNextId
    )
    {
        _driver.NextIds("gone", 30);
        _driver.Apply(new RemoveSequenceCommand("gone"));
        var restored = BackUpAndRestoreIntoNewDriver();
        restored.Apply(new ReleaseFenceCommand("gone", lastUsedId));
        var result = new StateMachineDriver(
            SnapshotHelpers.LoadStateFromSnapshot(restored.State.ToSnapshotBytes())
        ).NextIds("gone");
        Assert.Equal(
            (status, expectedNextId),
            (result.Status, (result.Payload as RemovedSequence)?.NextId ?? result.Ids.FirstId)
        );
    }

    [Fact]
    public void Stored_fence_rejection_survives_a_snapshot()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        Assert.Equal(
            CommandStatus.FencedAfterRestore,
            restored.Apply(new NextIdsCommand("a"), new SessionRequestId(restored.OpenSession(), 1, 1)).Status
        );
        Assert.Equal(restored.State.Hash, SnapshotHelpers.LoadStateFromSnapshot(restored.State.ToSnapshotBytes()).Hash);
    }

    [Fact]
    public void Fences_survive_a_snapshot()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        restored.Apply(new ReleaseFenceCommand("b"));
        restored.Apply(new ReleaseFenceCommand("a"));
        var loaded = SnapshotHelpers.LoadStateFromSnapshot(restored.State.ToSnapshotBytes());
        Assert.Equal(restored.State.Hash, loaded.Hash);
        Assert.Equal(CommandStatus.FencedAfterRestore, new StateMachineDriver(loaded).NextIds("tens").Status);
    }

    [Fact]
    public void Restore_ends_sessions_advances_the_position_and_changes_topic_IDs()
    {
        var session = _driver.OpenSession();
        _driver.Apply(new SetTopicCommand("news", default));
        var (position, id) = (_driver.State.Position, _driver.State.Topics.Find("news")!.Id);
        var restored = BackUpAndRestoreIntoNewDriver();
        Assert.True(restored.State.Position > position + (1UL << 50));
        Assert.Equal(
            CommandStatus.SessionNotFound,
            restored.Apply(new NextIdsCommand("a"), new SessionRequestId(session, 1, 1)).Status
        );
        Assert.NotEqual(id, restored.State.Topics.Find("news")!.Id);
    }

    private StateMachineDriver BackUpAndRestoreIntoNewDriver()
    {
        var state = SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes());
        state.PrepareForRestoredCluster([1, 2, 3], RestoreTimeUnixMs);
        state.CreateSnapshot().VerifyContentHash();
        return new StateMachineDriver(state);
    }
}
