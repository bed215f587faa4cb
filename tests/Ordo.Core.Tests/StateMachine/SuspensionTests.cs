namespace Ordo.StateMachine.Tests;

/// <summary>A restore suspends every sequence until an operator states which of its numbers are in use.</summary>
public sealed class SuspensionTests
{
    private const string Suspended = nameof(CommandStatus.SequenceSuspended);

    private static readonly DateOnly September = new(2026, 9, 30);
    private static readonly DateOnly October = new(2026, 10, 31);
    private static readonly DateOnly November = new(2026, 11, 30);
    private static readonly DateOnly December = new(2026, 12, 1);
    private static readonly ResumeOutcome Changed = new(HasChanged: true);
    private static readonly ResumeOutcome Unchanged = new(HasChanged: false);

    private readonly ReloadingDriver _driver = new();

    public SuspensionTests()
    {
        _driver.Require(CreateMonthly("inv"));
        _driver.Next("inv", September);
        _driver.Next("inv", October, key: "order-1");
        _driver.Next("ids", key: "order-1");
        _driver.Require(new NextIdsCommand("ids", 9));
    }

    [Fact]
    public void Restore_suspends_known_and_unknown_names_and_periods_but_not_retries()
    {
        _driver.BackUpAndRestore();
        Assert.All(
            [Next("ids"), Next("new"), Next("inv", October), Next("inv", December), Next("new", October)],
            result => Assert.Equal(Suspended, result)
        );
        Assert.Equal(CommandStatus.SequenceSuspended, _driver.State.Registers.Preview("inv", December, "").Status);
        Assert.Equal(2, _driver.State.Sequences.SuspendedCount);
        Assert.Equal("1", _driver.Next("ids", key: "order-1"));
        Assert.Equal("INV-202610-001", _driver.Next("inv", October, key: "order-1"));
    }

    [Fact]
    public void Only_the_last_batch_resumes_and_it_resumes_all_periods()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.EarlierBatch("inv", "INV-202610-003"));
        _driver.Require(new AdvanceSequenceCommand("inv", "INV-202609-002"));
        Assert.Equal([Suspended, Suspended], [Next("inv", September), Next("inv", October)]);

        var last = Resume.After("inv", "INV-202611-002", "INV-202611-007", "INV-202611-004", "INV-202610-001");
        Assert.Equal(Changed, _driver.Require(last));
        Assert.Equal(Unchanged, _driver.Require(last));
        Assert.Equal(
            ["INV-202610-004", "INV-202611-008", "INV-202612-001", Suspended],
            [Next("inv", October), Next("inv", November), Next("inv", December), Next("ids")]
        );
    }

    [Theory]
    [InlineData("inv", "INV-202610-005", "5", CommandStatus.InvalidNumber)]
    [InlineData("inv", "INV-202610-005", "INV-202613-001", CommandStatus.InvalidNumber)]
    [InlineData("inv", "INV-202610-005", "INV-202611-10000001", CommandStatus.NumberTooFarAhead)]
    [InlineData("inv", "INV-202610-005", "INV-202611-9223372036854775807", CommandStatus.SequenceExhausted)]
    [InlineData("ids", "20", "INV-202610-005", CommandStatus.InvalidNumber)]
    [InlineData("ids", "20", "-1", CommandStatus.InvalidNumber)]
    [InlineData("ids", "20", "9223372036854775807", CommandStatus.SequenceExhausted)]
    public void One_bad_number_rejects_the_whole_command(string name, string good, string bad, CommandStatus status)
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After(name, good, bad), status);
    }

    [Fact]
    public void Omitted_sequence_needs_a_margin_and_skips_it_only_once()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.Omitted("ids"), CommandStatus.SkipRequired);
        _driver.Require(Resume.Omitted("ids", long.MaxValue), CommandStatus.SequenceExhausted);
        _driver.Require(Resume.Omitted("ids", skip: 100));
        Assert.Equal(Unchanged, _driver.Require(Resume.Omitted("ids", skip: 100)));
        _driver.Require(Resume.Omitted("ids", skip: 101), CommandStatus.SkipTooLate);
        _driver.Require(Resume.Omitted("inv", skip: 100));
        Assert.Equal(["111", "INV-202610-002", Suspended], [Next("ids"), Next("inv", October), Next("new")]);
    }

    [Fact]
    public void Used_numbers_correct_an_earlier_resume_but_never_lower_a_counter()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After("ids", "3"));
        Assert.Equal("11", Next("ids"));
        Assert.Equal(Changed, _driver.Require(Resume.After("ids", "900", "20")));
        Assert.Equal("901", Next("ids"));
    }

    [Fact]
    public void Preview_predicts_the_status_of_a_resume()
    {
        _driver.BackUpAndRestore();
        ResumeSequenceCommand[] commands =
        [
            Resume.Unused("inv"),
            Resume.Unused("missing"),
            Resume.Omitted("ids"),
            Resume.After("ids", "12", "x"),
            Resume.After("ids", $"{long.MaxValue}"),
            Resume.After("inv", "INV-202610-99999999"),
            Resume.After("inv", "INV-202610-009"),
            Resume.After("ids", "12"),
            Resume.Omitted("ids", skip: 1),
        ];
        foreach (var command in commands)
        {
            var preview = Preview(command);
            var rejection = preview.Rejection ?? preview.RejectedNumbers.FirstOrDefault()?.Result;
            _driver.Require(command, rejection?.Status ?? CommandStatus.Ok);
        }
    }

    [Fact]
    public void Preview_compares_the_used_numbers_with_each_counter()
    {
        _driver.BackUpAndRestore();

        var plain = Preview(Resume.After("ids", "12", "25"));
        var formatted = Preview(Resume.After("inv", "INV-202610-009", "INV-202611-002"));

        Assert.True(plain.WasRestored);
        Assert.Equal([new UsedCounter("", "", "25", 25, Last: "10", Ahead: 15)], plain.Counters);
        Assert.Equal(
            [
                new UsedCounter("2026-10", "", "INV-202610-009", 9, Last: "INV-202610-001", Ahead: 8),
                new UsedCounter("2026-11", "", "INV-202611-002", 2, Last: null, Ahead: 2),
            ],
            formatted.Counters
        );
    }

    [Fact]
    public void Preview_of_a_sequence_that_the_backup_lacks_uses_its_definition()
    {
        _driver.Require(new DeleteSequenceCommand("ids"));
        _driver.BackUpAndRestore();

        var plain = Preview(Resume.After("new", "25"), new CreateSequenceCommand("new", StartId: 21));
        var formatted = Preview(Resume.After("new", "INV-202611-002"), CreateMonthly("new"));

        Assert.Equal([new UsedCounter("", "", "25", 25, Last: null, Ahead: 5)], plain.Counters);
        Assert.Equal("2026-11", Assert.Single(formatted.Counters).Period);
        Assert.All<Command>([new CreateSequenceCommand("ids"), CreateMonthly("ids")], creation =>
            Assert.True(Preview(Resume.Unused("ids"), creation).IsDeleted)
        );
    }

    [Fact]
    public void Sequence_with_a_single_ID_does_not_resume_as_unused()
    {
        Next("single");
        _driver.BackUpAndRestore();
        _driver.Require(Resume.Unused("single"), CommandStatus.SequenceAlreadyUsed);
    }

    [Fact]
    public void Margin_does_not_affect_a_sequence_that_was_never_restored()
    {
        Assert.Equal(Unchanged, _driver.Require(Resume.Omitted("ids", skip: 100)));
        Assert.Equal("11", Next("ids"));
    }

    [Fact]
    public void Register_lists_used_numbers_as_restored_only_while_it_is_suspended()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After("inv", "INV-202610-003"));
        _driver.Require(Resume.After("inv", "INV-202610-006"));
        _driver.Require(new VoidNumberCommand("inv", "INV-202610-002", "unused"));

        var period = Assert.Single(_driver.State.Registers.DescribePeriod("inv", "2026-10").Report!.Counters);
        Assert.Equal((1, 1, 1, 3), (period.IssuedCount, period.VoidedCount, period.RestoredCount, period.SkippedCount));
    }

    [Fact]
    public void Exhausted_sequence_can_resume()
    {
        _driver.Require(new CreateSequenceCommand("full", long.MaxValue));
        var last = Next("full");
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After("full", last));
        Assert.Equal(nameof(CommandStatus.SequenceExhausted), Next("full"));
    }

    [Fact]
    public void Closing_and_voiding_are_independent_of_the_suspension()
    {
        _driver.Require(new ClosePeriodCommand("inv", "2026-09"));
        _driver.Require(new ClosePeriodCommand("inv", "2026-11"));
        _driver.BackUpAndRestore();
        _driver.Require(new VoidNumberCommand("inv", "INV-202610-001", "paid elsewhere"));
        _driver.Require(new ClosePeriodCommand("inv", "2026-11", IsClosed: false));
        Assert.Equal(Suspended, Next("inv", November));

        _driver.Require(Resume.After("inv", "INV-202609-004", "INV-202610-001"));
        Assert.Equal(nameof(CommandStatus.PeriodClosed), Next("inv", September));
        Assert.Equal(nameof(CommandStatus.NumberVoided), _driver.Next("inv", October, key: "order-1"));
        _driver.Require(new ClosePeriodCommand("inv", "2026-09", IsClosed: false));
        Assert.Equal("INV-202609-005", Next("inv", September));
    }

    [Fact]
    public void Sequence_that_the_backup_lacks_must_be_created_and_then_resumed()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After("later", "70"), CommandStatus.SequenceNotFound);
        _driver.Require(Resume.Omitted("later", skip: 100), CommandStatus.SequenceNotFound);
        _driver.Require(new CreateSequenceCommand("later"));
        Assert.Equal(Suspended, Next("later"));

        _driver.Require(Resume.After("later", "70"));
        _driver.Require(new CreateSequenceCommand("later"));
        Assert.Equal("71", Next("later"));
    }

    [Fact]
    public void Sequence_that_is_deleted_in_the_backup_is_suspended_after_a_purge_because_it_may_have_continued()
    {
        _driver.Require(new DeleteSequenceCommand("ids"));
        _driver.BackUpAndRestore();

        _driver.Require(new CreateSequenceCommand("ids", StartId: 11), CommandStatus.DeletedSequenceMustBeNamed);
        _driver.Require(new DeleteSequenceCommand("ids", Purge: true));
        _driver.Require(new CreateSequenceCommand("ids"));
        Assert.Equal(Suspended, Next("ids"));

        _driver.Require(Resume.After("ids", "12"));
        Assert.Equal("13", Next("ids"));
    }

    [Fact]
    public void Recreating_a_resumed_sequence_with_other_settings_suspends_it_again()
    {
        _driver.BackUpAndRestore();
        _driver.Require(new CreateSequenceCommand("digits"));
        _driver.Require(Resume.After("digits", "2026003"));
        _driver.Require(new DeleteSequenceCommand("digits", Purge: true));
        _driver.Require(new CreateRegisterCommand("digits", "{yyyy}{id:000}", new PeriodRule(PeriodKind.Year)));
        Assert.Equal(Suspended, Next("digits", December));

        _driver.Require(Resume.After("digits", "2026003"));
        Assert.Equal("2026004", Next("digits", December));
    }

    [Fact]
    public void What_was_suspended_in_the_backup_must_be_named()
    {
        Next("resumed");
        var firstBackupTimeMs = _driver.State.ClusterTimeMs;
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After("resumed", "5"));
        _driver.Require(Resume.EarlierBatch("inv", "INV-202610-003"));
        _driver.BackUpAndRestore();
        Assert.Equal(
            new SuspendedSequence(firstBackupTimeMs, Exists: false),
            _driver.Require(new NextIdsCommand("later"), CommandStatus.SequenceSuspended)
        );

        _driver.Require(new CreateSequenceCommand("later"));
        Assert.All(["ids", "inv", "later"], name =>
            _driver.Require(Resume.Omitted(name, skip: 100), CommandStatus.SequenceMustBeNamed)
        );
        _driver.Require(Resume.Omitted("resumed", skip: 0));
        _driver.Require(Resume.After("ids", "20"));
        Assert.Equal(["6", "21"], [Next("resumed"), Next("ids")]);
    }

    [Fact]
    public void Only_a_sequence_without_numbers_resumes_as_unused()
    {
        _driver.Require(new CreateSequenceCommand("unused", StartId: 0));
        _driver.Require(CreateMonthly("empty"));
        _driver.BackUpAndRestore();
        _driver.BackUpAndRestore();
        Assert.All(["ids", "inv"], name => _driver.Require(Resume.Unused(name), CommandStatus.SequenceAlreadyUsed));
        Assert.All(["unused", "empty"], name => _driver.Require(Resume.Unused(name)));
        Assert.Equal(["0", "INV-202611-001"], [Next("unused"), Next("empty", November)]);
        Assert.Equal(Unchanged, _driver.Require(Resume.Unused("unused")));
    }

    [Fact]
    public void Lost_format_change_must_be_repeated_before_its_numbers_are_accepted()
    {
        _driver.BackUpAndRestore();
        var resume = Resume.After("inv", "INV-202611-002", "RE-202612-005");
        Assert.Equal(
            new UnrecognizedNumber("RE-202612-005", "INV-{yyyy}{MM}-{id:000}"),
            _driver.Require(resume, CommandStatus.InvalidNumber)
        );

        _driver.Require(new ChangeFormatCommand("inv", "RE-{yyyy}{MM}-{id:000}", "2026-12"));
        Assert.Equal(Suspended, Next("inv", December));
        _driver.Require(resume);
        Assert.Equal(["INV-202611-003", "RE-202612-006"], [Next("inv", November), Next("inv", December)]);
    }

    [Fact]
    public void New_names_resume_last()
    {
        _driver.BackUpAndRestore();
        _driver.Require(Resume.Omitted("inv"));
        _driver.Require(new ResumeNewNamesCommand(), CommandStatus.SequencesStillSuspended);

        _driver.Require(new DeleteSequenceCommand("ids"));
        Assert.Equal(Suspended, Next("new"));
        Assert.Equal(Changed, _driver.Require(new ResumeNewNamesCommand()));
        Assert.Equal(Unchanged, _driver.Require(new ResumeNewNamesCommand()));
        Assert.Equal(["1", nameof(CommandStatus.DeletedSequenceMustBeNamed)], [Next("new"), Next("ids")]);

        // The IDs that were issued after the backup are unknown, so no start is known to be safe.
        _driver.Require(new CreateSequenceCommand("ids", StartId: 1_000_000), CommandStatus.DeletedSequenceMustBeNamed);
    }

    private static CreateRegisterCommand CreateMonthly(string name) =>
        new(name, "INV-{yyyy}{MM}-{id:000}", new PeriodRule(PeriodKind.Month));

    private ResumePreview Preview(ResumeSequenceCommand command, Command? creation = null) =>
        _driver.State.Registers.PreviewResume(command, creation, earlierSeries: []);

    private string Next(string name, DateOnly? date = null) => _driver.Next(name, date);
}
