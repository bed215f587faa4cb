namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests the fences that a restore sets. A fence stops a sequence or a register's period from issuing numbers until an
/// operator releases the fence.
/// </summary>
public sealed class RestoreFenceTests
{
    private const string FencedStatusName = nameof(CommandStatus.FencedAfterRestore);

    private static readonly DateOnly SeptemberDate = new(2026, 9, 30);
    private static readonly DateOnly OctoberDate = new(2026, 10, 31);
    private static readonly DateOnly NovemberDate = new(2026, 11, 30);
    private static readonly DateOnly DecemberDate = new(2026, 12, 1);
    private static readonly ReleaseFenceCommand ReleaseAllFencesCommand = new("");
    private static readonly ReleaseFenceCommand ReleaseFenceForNewNamesCommand = new("")
    {
        AllowNewNamesOrPeriods = true,
    };

    private StateMachineDriver _driver = new();

    public RestoreFenceTests()
    {
        ApplyAndReloadFromSnapshot(BuildCreateMonthlyRegisterCommand("inv"));
        IssueNumberOrGetStatusName(SeptemberDate);
        IssueNumberOrGetStatusName(OctoberDate, key: "order-1");
        _driver.NextIds("ids", 10);
    }

    [Fact]
    public void Releasing_one_period_leaves_other_periods_fenced()
    {
        BackUpAndRestoreState();
        ReleaseFenceWithLastNumbers("INV-202612-001");
        Assert.Equal(
            [FencedStatusName, FencedStatusName, "INV-202612-002"],
            [
                IssueNumberOrGetStatusName(OctoberDate),
                IssueNumberOrGetStatusName(NovemberDate),
                IssueNumberOrGetStatusName(DecemberDate),
            ]
        );
        Assert.Equal("INV-202610-001", IssueNumberOrGetStatusName(OctoberDate, key: "order-1"));

        ReleaseFenceWithLastNumbers("INV-202611-000");
        Assert.Equal("INV-202611-001", IssueNumberOrGetStatusName(NovemberDate));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Skipping_IDs_does_not_release_a_sequence_created_after_the_restore(bool isRemovedInBackup)
    {
        var remove = new RemoveSequenceCommand("ids");
        if (isRemovedInBackup)
        {
            ApplyAndReloadFromSnapshot(remove);
        }

        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(remove);
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("ids"));

        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("", SkipIdCount: 2));
        Assert.Equal(FencedStatusName, NextIdOrGetStatusName("ids"));

        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids", LastUsedId: 12));
        Assert.Equal("13", NextIdOrGetStatusName("ids"));
    }

    [Fact]
    public void Reopening_a_period_does_not_release_it()
    {
        BackUpAndRestoreState();
        ReleaseFenceWithLastNumbers("INV-202612-001");
        foreach (var period in new[] { "2026-10", "2026-11" })
        {
            ApplyAndReloadFromSnapshot(new ClosePeriodCommand("inv", period));
            ApplyAndReloadFromSnapshot(new ClosePeriodCommand("inv", period, IsClosed: false));
        }

        Assert.Equal(
            [FencedStatusName, FencedStatusName],
            [IssueNumberOrGetStatusName(OctoberDate), IssueNumberOrGetStatusName(NovemberDate)]
        );
    }

    [Fact]
    public void Release_keeps_closed_periods_and_voided_numbers()
    {
        ApplyAndReloadFromSnapshot(new ClosePeriodCommand("inv", "2026-09"));
        ApplyAndReloadFromSnapshot(new VoidNumberCommand("inv", "INV-202610-001", "paid elsewhere"));
        BackUpAndRestoreState();
        ReleaseFenceWithLastNumbers("INV-202609-004", "INV-202610-001");
        Assert.Equal(nameof(CommandStatus.PeriodClosed), IssueNumberOrGetStatusName(SeptemberDate));
        Assert.Equal(nameof(CommandStatus.NumberVoided), IssueNumberOrGetStatusName(OctoberDate, key: "order-1"));

        ApplyAndReloadFromSnapshot(new ClosePeriodCommand("inv", "2026-09", IsClosed: false));
        Assert.Equal("INV-202609-005", IssueNumberOrGetStatusName(SeptemberDate));
    }

    [Fact]
    public void Allowing_new_periods_leaves_the_periods_of_the_backup_fenced()
    {
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("inv") { AllowNewNamesOrPeriods = true });
        Assert.Equal(
            [FencedStatusName, "INV-202612-001"],
            [IssueNumberOrGetStatusName(OctoberDate), IssueNumberOrGetStatusName(DecemberDate)]
        );
        Assert.Equal(
            CommandStatus.RegisterNotFound,
            ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids") { AllowNewNamesOrPeriods = true })
        );
        Assert.Equal(
            CommandStatus.SequenceNotFound,
            ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("other") { AllowNewNamesOrPeriods = true })
        );
        Assert.Equal(
            [FencedStatusName, FencedStatusName],
            [NextIdOrGetStatusName("ids"), NextIdOrGetStatusName("other")]
        );
    }

    [Fact]
    public void Allowing_new_names_does_not_release_names_known_to_be_used()
    {
        _driver.NextIds("gone");
        ApplyAndReloadFromSnapshot(new RemoveSequenceCommand("gone"));
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(BuildCreateMonthlyRegisterCommand("later"));
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("later") { LastUsedNumbers = ["INV-202612-007"] });
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("declared"));

        ApplyAndReloadFromSnapshot(ReleaseFenceForNewNamesCommand);
        ApplyAndReloadFromSnapshot(BuildCreateMonthlyRegisterCommand("new"));
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("gone"));
        Assert.Equal(
            ["1", "1", "INV-202611-001"],
            [
                NextIdOrGetStatusName("fresh"),
                NextIdOrGetStatusName("declared"),
                IssueNumberOrGetStatusName(NovemberDate, "new"),
            ]
        );
        Assert.All(
            [
                NextIdOrGetStatusName("ids"),
                NextIdOrGetStatusName("gone"),
                IssueNumberOrGetStatusName(OctoberDate),
                IssueNumberOrGetStatusName(NovemberDate),
                IssueNumberOrGetStatusName(NovemberDate, "later"),
            ],
            result => Assert.Equal(FencedStatusName, result)
        );
    }

    [Fact]
    public void Skipping_IDs_does_not_release_a_name_missing_from_the_backup()
    {
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("declared"));
        Assert.Equal(
            CommandStatus.SequenceNotFound,
            ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("later", SkipIdCount: 100))
        );
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("", SkipIdCount: 100));
        Assert.Equal(
            ["111", FencedStatusName, FencedStatusName],
            [NextIdOrGetStatusName("ids"), NextIdOrGetStatusName("later"), NextIdOrGetStatusName("declared")]
        );
    }

    [Fact]
    public void Sequence_created_by_a_release_can_still_be_declared()
    {
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("later", LastUsedId: 70));
        Assert.Equal(CommandStatus.Ok, ApplyAndReloadFromSnapshot(new CreateSequenceCommand("later")));
        Assert.Equal("71", NextIdOrGetStatusName("later"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Inherited_fences_survive_a_release_of_all_names(long skipCount)
    {
        _driver.NextIds("stated");
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("stated", LastUsedId: 5));
        ReleaseFenceWithLastNumbers("INV-202610-003");

        BackUpAndRestoreState();
        Assert.Equal(
            [FencedStatusName, FencedStatusName],
            [NextIdOrGetStatusName("stated"), IssueNumberOrGetStatusName(OctoberDate)]
        );
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("", SkipIdCount: skipCount));
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("", SkipIdCount: skipCount));
        Assert.Equal($"{6 + skipCount}", NextIdOrGetStatusName("stated"));
        Assert.Equal(skipCount == 0 ? "INV-202610-004" : FencedStatusName, IssueNumberOrGetStatusName(OctoberDate));
        Assert.All(
            [
                NextIdOrGetStatusName("ids"),
                NextIdOrGetStatusName("unknown"),
                IssueNumberOrGetStatusName(SeptemberDate),
                IssueNumberOrGetStatusName(NovemberDate),
            ],
            result => Assert.Equal(FencedStatusName, result)
        );

        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids", LastUsedId: 20));
        Assert.Equal("21", NextIdOrGetStatusName("ids"));
    }

    [Theory]
    [InlineData("ids", 0)]
    [InlineData("ids", 1)]
    [InlineData("inv", 0)]
    [InlineData("unknown", 0)]
    public void Release_without_a_last_number_does_not_lift_an_inherited_fence(string name, long skipCount)
    {
        BackUpAndRestoreState();
        // The restore has blocked the register from issuing numbers. This command unblocks only new periods. The
        // register's existing periods stay blocked.
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("inv") { AllowNewNamesOrPeriods = true });
        BackUpAndRestoreState();
        Assert.Equal(
            CommandStatus.LastNumberRequired,
            ApplyAndReloadFromSnapshot(new ReleaseFenceCommand(name, SkipIdCount: skipCount))
        );
        Assert.Equal(
            [FencedStatusName, FencedStatusName, FencedStatusName],
            [NextIdOrGetStatusName("ids"), NextIdOrGetStatusName("unknown"), IssueNumberOrGetStatusName(OctoberDate)]
        );
    }

    [Fact]
    public void Never_used_name_can_be_released_from_an_inherited_fence()
    {
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("unused"));
        ApplyAndReloadFromSnapshot(BuildCreateMonthlyRegisterCommand("empty"));
        BackUpAndRestoreState();
        BackUpAndRestoreState();
        Assert.All(["unused", "empty", "unknown"], name =>
            Assert.Equal(
                CommandStatus.Ok,
                ApplyAndReloadFromSnapshot(new ReleaseFenceCommand(name) { IsSequenceNeverUsed = true })
            )
        );
        Assert.All(["ids", "inv"], name =>
            Assert.Equal(
                CommandStatus.SequenceAlreadyUsed,
                ApplyAndReloadFromSnapshot(new ReleaseFenceCommand(name) { IsSequenceNeverUsed = true })
            )
        );
        ReleaseFenceWithLastNumbers("INV-202611-000");
        Assert.Equal(
            ["1", "1", FencedStatusName],
            [NextIdOrGetStatusName("unused"), NextIdOrGetStatusName("unknown"), NextIdOrGetStatusName("ids")]
        );
        Assert.Equal(
            ["INV-202611-001", "INV-202611-001"],
            [IssueNumberOrGetStatusName(NovemberDate, "empty"), IssueNumberOrGetStatusName(NovemberDate)]
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removing_a_sequence_with_assumed_settings_fences_its_name_again(bool restoresAgain)
    {
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("dig", LastUsedId: 2026003));
        ApplyAndReloadFromSnapshot(ReleaseFenceForNewNamesCommand);
        if (restoresAgain)
        {
            BackUpAndRestoreState();
            ApplyAndReloadFromSnapshot(ReleaseAllFencesCommand);
        }

        ApplyAndReloadFromSnapshot(new RemoveSequenceCommand("dig"));
        ApplyAndReloadFromSnapshot(new CreateRegisterCommand("dig", "{yyyy}{id:000}", new PeriodRule(PeriodKind.Year)));
        ApplyAndReloadFromSnapshot(ReleaseAllFencesCommand);
        Assert.Equal(FencedStatusName, IssueNumberOrGetStatusName(DecemberDate, "dig"));

        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("dig") { LastUsedNumbers = ["2026003"] });
        Assert.Equal("2026004", IssueNumberOrGetStatusName(DecemberDate, "dig"));
    }

    [Fact]
    public void Recreating_a_sequence_does_not_lift_a_fence()
    {
        BackUpAndRestoreState();
        ApplyAndReloadFromSnapshot(ReleaseFenceForNewNamesCommand);
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("inv") { AllowNewNamesOrPeriods = true });
        // Unblock the month January 2026. The test later creates a register with yearly periods. The year 2026 also
        // starts on January 1, but must stay blocked.
        ReleaseFenceWithLastNumbers("INV-202601-002");
        ApplyAndReloadFromSnapshot(new ArchiveNumbersCommand("inv", "", _driver.State.Position));
        Assert.Equal(CommandStatus.Ok, ApplyAndReloadFromSnapshot(new RemoveSequenceCommand("inv")));
        ApplyAndReloadFromSnapshot(new RemoveSequenceCommand("ids"));

        ApplyAndReloadFromSnapshot(
            new CreateRegisterCommand("inv", "INV-{yyyy}-{id}", new PeriodRule(PeriodKind.Year))
        );
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("ids"));
        Assert.Equal(
            [FencedStatusName, FencedStatusName],
            [IssueNumberOrGetStatusName(OctoberDate), NextIdOrGetStatusName("ids")]
        );
        ReleaseFenceWithLastNumbers("INV-2026-9");
        Assert.Equal("INV-2026-10", IssueNumberOrGetStatusName(OctoberDate));
    }

    [Theory]
    [InlineData(5, CommandStatus.SequenceNotFound)]
    [InlineData(10, CommandStatus.Ok)]
    public void Removed_name_stays_fenced_until_its_last_ID_can_be_recorded(long lastUsedId, CommandStatus status)
    {
        ApplyAndReloadFromSnapshot(new RemoveSequenceCommand("ids"));
        BackUpAndRestoreState();
        Assert.Equal(status, ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids", LastUsedId: lastUsedId)));
        ApplyAndReloadFromSnapshot(new CreateSequenceCommand("ids"));
        Assert.Equal(FencedStatusName, NextIdOrGetStatusName("ids"));

        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids", LastUsedId: lastUsedId));
        Assert.Equal($"{lastUsedId + 1}", NextIdOrGetStatusName("ids"));
    }

    [Fact]
    public void Format_change_must_be_repeated_before_releasing_its_numbers()
    {
        BackUpAndRestoreState();
        var newFormat = new ReleaseFenceCommand("inv") { LastUsedNumbers = ["RE-202612-005"] };
        Assert.Equal(CommandStatus.FormattedNumberRequired, ApplyAndReloadFromSnapshot(newFormat));
        ReleaseFenceWithLastNumbers("INV-202611-002");
        ApplyAndReloadFromSnapshot(new SetFormatCommand("inv", "RE-{yyyy}{MM}-{id:000}"));
        Assert.Equal(FencedStatusName, IssueNumberOrGetStatusName(DecemberDate));

        Assert.Equal(CommandStatus.Ok, ApplyAndReloadFromSnapshot(newFormat));
        Assert.Equal(
            ["INV-202611-003", "RE-202612-006"],
            [IssueNumberOrGetStatusName(NovemberDate), IssueNumberOrGetStatusName(DecemberDate)]
        );
    }

    [Fact]
    public void Fence_table_is_empty_after_everything_is_released()
    {
        BackUpAndRestoreState();
        ReleaseFenceWithLastNumbers("INV-202610-001");
        ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("ids"));
        ApplyAndReloadFromSnapshot(ReleaseAllFencesCommand);
        Assert.True(((SequenceTable)_driver.State.Sequences).RestoreFences.IsEmpty);
        Assert.Equal("INV-202611-001", IssueNumberOrGetStatusName(NovemberDate));
    }

    [Fact]
    public void Fence_table_stays_bounded_when_sequences_are_released_and_removed()
    {
        var state = new OrdoState(new StateLimits { MaxSequences = 4 });
        state.PrepareForRestoredCluster([1, 2, 3], 1_800_000_000_000);
        var driver = new StateMachineDriver(state);
        CommandStatus CreateReleaseAndRemove(int number)
        {
            driver.Apply(new CreateSequenceCommand($"s{number}"));
            var status = driver.Apply(new ReleaseFenceCommand($"s{number}", LastUsedId: 5)).Status;
            driver.Apply(new RemoveSequenceCommand($"s{number}"));
            return status;
        }

        Assert.All(Enumerable.Range(1, 8), number => Assert.Equal(CommandStatus.Ok, CreateReleaseAndRemove(number)));
        Assert.Equal(CommandStatus.QuotaExceeded, CreateReleaseAndRemove(9));

        driver.Apply(ReleaseFenceForNewNamesCommand);
        Assert.Equal(CommandStatus.Ok, CreateReleaseAndRemove(10));
    }

    private static CreateRegisterCommand BuildCreateMonthlyRegisterCommand(string name) =>
        new(name, "INV-{yyyy}{MM}-{id:000}", new PeriodRule(PeriodKind.Month));

    private void BackUpAndRestoreState()
    {
        var state = SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes());
        state.PrepareForRestoredCluster([1, 2, 3], 1_800_000_000_000);
        _driver = new StateMachineDriver(state);
    }

    /// <summary>
    /// Applies a command. Then saves the state to a snapshot and reloads the state from that snapshot.
    /// </summary>
    private CommandStatus ApplyAndReloadFromSnapshot(Command command)
    {
        var status = _driver.Apply(command).Status;
        _driver = new StateMachineDriver(SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes()));
        return status;
    }

    private void ReleaseFenceWithLastNumbers(params string[] lastNumbers) =>
        Assert.Equal(
            CommandStatus.Ok,
            ApplyAndReloadFromSnapshot(new ReleaseFenceCommand("inv") { LastUsedNumbers = lastNumbers })
        );

    /// <summary>
    /// Requests a document number. Returns the formatted number, or the status name if the request is rejected.
    /// </summary>
    private string IssueNumberOrGetStatusName(DateOnly date, string name = "inv", string? key = null)
    {
        var result = _driver.Apply(new IssueNumbersCommand(name, date, IdempotencyKey: key));
        return result.Status == CommandStatus.Ok ? result.Ids.Template!.Format(result.Ids.FirstId) : $"{result.Status}";
    }

    private string NextIdOrGetStatusName(string name)
    {
        var result = _driver.NextIds(name);
        return result.Status == CommandStatus.Ok ? $"{result.Ids.FirstId}" : $"{result.Status}";
    }
}
