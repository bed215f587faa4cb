namespace Ordo.StateMachine.Tests;

/// <summary>After a restore, every sequence and period stays fenced until a release covers it.</summary>
public sealed class FenceTests
{
    private const string Fenced = nameof(CommandStatus.Restored);

    private static readonly DateOnly September = new(2026, 9, 30);
    private static readonly DateOnly October = new(2026, 10, 31);
    private static readonly DateOnly November = new(2026, 11, 30);
    private static readonly DateOnly December = new(2026, 12, 1);
    private static readonly ReleaseCommand NothingWasIssued = new("");
    private static readonly ReleaseCommand AllowNewNames = new("") { AllowNew = true };

    private Driver _driver = new();

    public FenceTests()
    {
        Apply(new RaiseLevelCommand(FeatureLevel.Registers));
        Apply(Monthly("inv"));
        Issue(September);
        Issue(October, key: "order-1");
        _driver.Next("ids", 10);
    }

    [Fact]
    public void Stating_one_period_releases_neither_known_nor_unknown_other_periods()
    {
        Restore();
        State("INV-202612-001");
        Assert.Equal([Fenced, Fenced, "INV-202612-002"], [Issue(October), Issue(November), Issue(December)]);
        Assert.Equal("INV-202610-001", Issue(October, key: "order-1"));

        State("INV-202611-000");
        Assert.Equal("INV-202611-001", Issue(November));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Skipping_IDs_does_not_release_a_sequence_that_was_created_after_the_restore(bool isRemovedInBackup)
    {
        var remove = new RemoveSequenceCommand("ids");
        if (isRemovedInBackup)
        {
            Apply(remove);
        }

        Restore();
        Apply(remove);
        Apply(new CreateSequenceCommand("ids"));

        Apply(new ReleaseCommand("", Advance: 2));
        Assert.Equal(Fenced, Next("ids"));

        Apply(new ReleaseCommand("ids", Above: 12));
        Assert.Equal("13", Next("ids"));
    }

    [Fact]
    public void Reopening_a_period_does_not_release_it()
    {
        Restore();
        State("INV-202612-001");
        foreach (var period in new[] { "2026-10", "2026-11" })
        {
            Apply(new ClosePeriodCommand("inv", period));
            Apply(new ClosePeriodCommand("inv", period, IsClosed: false));
        }

        Assert.Equal([Fenced, Fenced], [Issue(October), Issue(November)]);
    }

    [Fact]
    public void A_release_keeps_closed_periods_and_voids()
    {
        Apply(new ClosePeriodCommand("inv", "2026-09"));
        Apply(new VoidNumberCommand("inv", "INV-202610-001", "paid elsewhere"));
        Restore();
        State("INV-202609-004", "INV-202610-001");
        Assert.Equal(nameof(CommandStatus.PeriodClosed), Issue(September));
        Assert.Equal(nameof(CommandStatus.NumberVoid), Issue(October, key: "order-1"));

        Apply(new ClosePeriodCommand("inv", "2026-09", IsClosed: false));
        Assert.Equal("INV-202609-005", Issue(September));
    }

    [Fact]
    public void Allowing_new_periods_leaves_the_periods_of_the_backup_fenced()
    {
        Restore();
        Apply(new ReleaseCommand("inv") { AllowNew = true });
        Assert.Equal([Fenced, "INV-202612-001"], [Issue(October), Issue(December)]);
        Assert.Equal(CommandStatus.NoRegister, Apply(new ReleaseCommand("ids") { AllowNew = true }));
        Assert.Equal(CommandStatus.NotFound, Apply(new ReleaseCommand("other") { AllowNew = true }));
        Assert.Equal([Fenced, Fenced], [Next("ids"), Next("other")]);
    }

    [Fact]
    public void Allowing_new_names_releases_nothing_that_is_known_to_have_been_in_use()
    {
        _driver.Next("gone");
        Apply(new RemoveSequenceCommand("gone"));
        Restore();
        Apply(Monthly("later"));
        Apply(new ReleaseCommand("later") { Numbers = ["INV-202612-007"] });
        Apply(new CreateSequenceCommand("declared"));

        Apply(AllowNewNames);
        Apply(Monthly("new"));
        Apply(new CreateSequenceCommand("gone"));
        Assert.Equal(["1", "1", "INV-202611-001"], [Next("fresh"), Next("declared"), Issue(November, "new")]);
        Assert.All([Next("ids"), Next("gone"), Issue(October), Issue(November), Issue(November, "later")], result =>
            Assert.Equal(Fenced, result)
        );
    }

    [Fact]
    public void Skipping_IDs_does_not_release_a_name_that_the_backup_does_not_know()
    {
        Restore();
        Apply(new CreateSequenceCommand("declared"));
        Assert.Equal(CommandStatus.NotFound, Apply(new ReleaseCommand("later", Advance: 100)));
        Apply(new ReleaseCommand("", Advance: 100));
        Assert.Equal(["111", Fenced, Fenced], [Next("ids"), Next("later"), Next("declared")]);
    }

    [Fact]
    public void An_application_can_still_declare_a_sequence_that_a_release_created()
    {
        Restore();
        Apply(new ReleaseCommand("later", Above: 70));
        Assert.Equal(CommandStatus.Ok, Apply(new CreateSequenceCommand("later")));
        Assert.Equal("71", Next("later"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Fences_in_a_backup_survive_a_statement_about_the_time_after_that_backup(long advance)
    {
        _driver.Next("stated");
        Restore();
        Apply(new ReleaseCommand("stated", Above: 5));
        State("INV-202610-003");

        Restore();
        Assert.Equal([Fenced, Fenced], [Next("stated"), Issue(October)]);
        Apply(new ReleaseCommand("", Advance: advance));
        Apply(new ReleaseCommand("", Advance: advance));
        Assert.Equal($"{6 + advance}", Next("stated"));
        Assert.Equal(advance == 0 ? "INV-202610-004" : Fenced, Issue(October));
        Assert.All([Next("ids"), Next("unknown"), Issue(September), Issue(November)], result =>
            Assert.Equal(Fenced, result)
        );

        Apply(new ReleaseCommand("ids", Above: 20));
        Assert.Equal("21", Next("ids"));
    }

    [Theory]
    [InlineData("ids", 0)]
    [InlineData("ids", 1)]
    [InlineData("inv", 0)]
    [InlineData("unknown", 0)]
    public void A_release_of_one_name_without_a_last_number_does_not_lift_an_inherited_fence(string name, long advance)
    {
        Restore();
        Apply(new ReleaseCommand("inv") { AllowNew = true }); // Only its known periods stay fenced.
        Restore();
        Assert.Equal(CommandStatus.Restored, Apply(new ReleaseCommand(name, Advance: advance)));
        Assert.Equal([Fenced, Fenced, Fenced], [Next("ids"), Next("unknown"), Issue(October)]);
    }

    [Fact]
    public void What_never_issued_a_number_can_be_released_from_an_inherited_fence()
    {
        Apply(new CreateSequenceCommand("unused"));
        Apply(Monthly("empty"));
        Restore();
        Restore();
        Assert.All(["unused", "empty", "unknown"], name =>
            Assert.Equal(CommandStatus.Ok, Apply(new ReleaseCommand(name) { NeverUsed = true }))
        );
        Assert.All(["ids", "inv"], name =>
            Assert.Equal(CommandStatus.Differs, Apply(new ReleaseCommand(name) { NeverUsed = true }))
        );
        State("INV-202611-000");
        Assert.Equal(["1", "1", Fenced], [Next("unused"), Next("unknown"), Next("ids")]);
        Assert.Equal(["INV-202611-001", "INV-202611-001"], [Issue(November, "empty"), Issue(November)]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removing_a_sequence_with_assumed_settings_fences_its_name_again(bool restoresAgain)
    {
        Restore();
        Apply(new ReleaseCommand("dig", Above: 2026003));
        Apply(AllowNewNames);
        if (restoresAgain)
        {
            Restore();
            Apply(NothingWasIssued);
        }

        Apply(new RemoveSequenceCommand("dig"));
        Apply(new CreateRegisterCommand("dig", "{yyyy}{id:000}", new PeriodRule(PeriodKind.Year)));
        Apply(NothingWasIssued);
        Assert.Equal(Fenced, Issue(December, "dig"));

        Apply(new ReleaseCommand("dig", Above: 2026003));
        Assert.Equal("2026004", Issue(December, "dig"));
    }

    [Fact]
    public void Recreating_a_sequence_does_not_lift_a_fence()
    {
        Restore();
        Apply(AllowNewNames);
        Apply(new ReleaseCommand("inv") { AllowNew = true });
        State("INV-202601-002"); // January begins on the same day as the year below.
        Apply(new ArchiveCommand("inv", "", _driver.State.Position));
        Assert.Equal(CommandStatus.Ok, Apply(new RemoveSequenceCommand("inv")));
        Apply(new RemoveSequenceCommand("ids"));

        Apply(new CreateRegisterCommand("inv", "INV-{yyyy}-{id}", new PeriodRule(PeriodKind.Year)));
        Apply(new CreateSequenceCommand("ids"));
        Assert.Equal([Fenced, Fenced], [Issue(October), Next("ids")]);
        State("INV-2026-9");
        Assert.Equal("INV-2026-10", Issue(October));
    }

    [Theory]
    [InlineData(5, CommandStatus.NotFound)]
    [InlineData(10, CommandStatus.Ok)]
    public void A_removed_name_stays_fenced_until_its_last_ID_can_be_recorded(long last, CommandStatus status)
    {
        Apply(new RemoveSequenceCommand("ids"));
        Restore();
        Assert.Equal(status, Apply(new ReleaseCommand("ids", Above: last)));
        Apply(new CreateSequenceCommand("ids"));
        Assert.Equal(Fenced, Next("ids"));

        Apply(new ReleaseCommand("ids", Above: last));
        Assert.Equal($"{last + 1}", Next("ids"));
    }

    [Fact]
    public void A_format_change_after_the_backup_is_repeated_before_its_numbers_are_stated()
    {
        Restore();
        var newFormat = new ReleaseCommand("inv") { Numbers = ["RE-202612-005"] };
        Assert.Equal(CommandStatus.NoNumber, Apply(newFormat));
        State("INV-202611-002");
        Apply(new SetFormatCommand("inv", "RE-{yyyy}{MM}-{id:000}"));
        Assert.Equal(Fenced, Issue(December));

        Assert.Equal(CommandStatus.Ok, Apply(newFormat));
        Assert.Equal(["INV-202611-003", "RE-202612-006"], [Issue(November), Issue(December)]);
    }

    [Fact]
    public void Nothing_is_left_of_the_fences_once_everything_is_released()
    {
        Restore();
        State("INV-202610-001");
        Apply(new ReleaseCommand("ids"));
        Apply(NothingWasIssued);
        Assert.True(_driver.State.Sequences.Fences.IsEmpty);
        Assert.Equal("INV-202611-001", Issue(November));
    }

    [Fact]
    public void Releasing_and_removing_new_sequences_cannot_grow_the_fence_table_without_limit()
    {
        var state = new OrdoState(new StateLimits { MaxSequences = 4 });
        state.BeginAnew([1, 2, 3], 1_800_000_000_000);
        var driver = new Driver(state);
        CommandStatus CreateReleaseAndRemove(int number)
        {
            driver.Apply(new CreateSequenceCommand($"s{number}"));
            var status = driver.Apply(new ReleaseCommand($"s{number}", Above: 5)).Status;
            driver.Apply(new RemoveSequenceCommand($"s{number}"));
            return status;
        }

        Assert.All(Enumerable.Range(1, 8), number => Assert.Equal(CommandStatus.Ok, CreateReleaseAndRemove(number)));
        Assert.Equal(CommandStatus.SequencesFull, CreateReleaseAndRemove(9));

        driver.Apply(AllowNewNames);
        Assert.Equal(CommandStatus.Ok, CreateReleaseAndRemove(10));
    }

    private static CreateRegisterCommand Monthly(string name) =>
        new(name, "INV-{yyyy}{MM}-{id:000}", new PeriodRule(PeriodKind.Month));

    private void Restore()
    {
        var state = Images.Restore(_driver.State.Image());
        state.BeginAnew([1, 2, 3], 1_800_000_000_000);
        _driver = new Driver(state);
    }

    /// <summary>Applies a command, and continues from a snapshot of the result.</summary>
    private CommandStatus Apply(Command command)
    {
        var status = _driver.Apply(command).Status;
        _driver = new Driver(Images.Restore(_driver.State.Image()));
        return status;
    }

    private void State(params string[] lastNumbers) =>
        Assert.Equal(CommandStatus.Ok, Apply(new ReleaseCommand("inv") { Numbers = lastNumbers }));

    /// <summary>Returns the printed number, or the status of the rejection.</summary>
    private string Issue(DateOnly date, string name = "inv", string? key = null)
    {
        var result = _driver.Apply(new IssueCommand(name, date, Key: key));
        return result.Status == CommandStatus.Ok ? result.Form!.TextOf(result.First) : $"{result.Status}";
    }

    private string Next(string name)
    {
        var result = _driver.Next(name);
        return result.Status == CommandStatus.Ok ? $"{result.First}" : $"{result.Status}";
    }
}
