namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests restoring a backup into a new cluster. IDs that were issued after the backup must not be issued again.
/// </summary>
public sealed class RestoreTests
{
    private const long RestoreTimeUnixMs = 1_800_000_000_000;

    private readonly StateMachineDriver _driver = new();

    public RestoreTests() => _driver.NextIds("a", 10);

    /// <summary>
    /// Checks that no ID is repeated after the operator resumes each sequence by stating its last used ID. This must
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
                Assert.Equal(CommandStatus.SequenceSuspended, restored.NextIds(name).Status);
                restored.Apply(new CreateSequenceCommand(name));
                restored.Apply(Resume.After(name, $"{lastUsedId}"));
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

    [Fact]
    public void Stored_rejection_of_a_suspended_sequence_survives_a_snapshot()
    {
        var restored = BackUpAndRestoreIntoNewDriver();
        Assert.Equal(
            CommandStatus.SequenceSuspended,
            restored.Apply(new NextIdsCommand("a"), new SessionRequestId(restored.OpenSession(), 1, 1)).Status
        );
        Assert.Equal(restored.State.Hash, restored.State.Reload().Hash);
    }

    [Fact]
    public void Restore_ends_sessions_advances_the_position_and_changes_topic_IDs()
    {
        var session = _driver.OpenSession();
        _driver.Apply(new CreateTopicCommand("news", default));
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
        var state = _driver.State.Reload();
        state.PrepareForRestoredCluster([1, 2, 3], RestoreTimeUnixMs);
        state.CreateSnapshot().VerifyContentHash();
        return new StateMachineDriver(state);
    }
}
