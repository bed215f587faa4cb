namespace Ordo.StateMachine.Tests;

/// <summary>Tests the series, maximum lengths and format changes of registers.</summary>
public sealed class SeriesAndFormatTests
{
    private const string Name = "invoices";

    private static readonly DateOnly Date = new(2026, 12, 31);
    private static readonly CreateRegisterCommand WithSeries = new(
        Name,
        "{series}-{yyyy}-{id}",
        new PeriodRule(PeriodKind.Year)
    );
    private static readonly CreateRegisterCommand WithoutSeries = WithSeries with { FormatPattern = "{yyyy}-{id}" };

    private StateMachineDriver _driver = new();

    [Fact]
    public void Register_that_starts_at_zero_survives_a_snapshot()
    {
        Create(WithoutSeries with { StartId = 0 });
        Assert.Equal("2026-0", Next(""));

        Reload();

        Assert.Equal("2026-1", Next(""));
    }

    [Theory]
    [InlineData("2026", 5, true)]
    [InlineData("2026", -1, false)]
    [InlineData("never", 5, false)]
    public void Start_values_of_periods_are_validated(string period, long startId, bool isValid)
    {
        var command = WithoutSeries with { StartIdsByPeriodName = new Dictionary<string, long> { [period] = startId } };

        Assert.Equal(isValid, command.Validate() is null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Format_change_applies_to_a_period_that_has_only_a_start_value(bool isPreviewed)
    {
        Create(WithoutSeries with { StartIdsByPeriodName = new Dictionary<string, long> { ["2026"] = 5 } });
        if (isPreviewed)
        {
            // The read makes the register cache a template of the old format.
            Assert.Equal("2026-", _driver.State.Registers.Preview(Name, Date, "").Ids.Template!.Prefix);
        }

        AssertStatus(CommandStatus.Ok, new ChangeFormatCommand(Name, "R{yyyy}-{id}"));

        Assert.Equal("R2026-5", Next(""));
    }

    [Fact]
    public void Issuing_numbers_emits_an_event()
    {
        Create(WithoutSeries);

        Issue("", count: 3);

        Assert.Equal(3, Assert.Single(_driver.Events.OfType<IdsIssued>()).Count);
    }

    [Fact]
    public void New_format_must_fit_the_longest_series()
    {
        Create(WithSeries with { MaxLength = 14 });
        Assert.Equal("BERLIN-2026-1", Next("BERLIN"));
        AssertStatus(CommandStatus.NumberTooLong, new ChangeFormatCommand(Name, "{series}/{yyyy}/{id:000}"));
    }

    [Fact]
    public void Retry_after_a_snapshot_returns_the_original_number_until_it_is_voided()
    {
        Create(WithSeries with { FormatPattern = "{series}-{yyyy}-{id}{luhn}!" });
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        var other = Next("Z");
        var issue = new IssueNumbersCommand(Name, Date, IdempotencyKey: "order", Series: "A");
        var original = _driver.Apply(issue, request).Ids;
        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, other, "unused"));
        Reload();

        var retry = issue with { Reference = "retry" };
        AssertStatus(CommandStatus.IdempotencyKeyReused, retry with { Series = "Z" });
        Assert.All([_driver.Apply(retry), _driver.Apply(issue, request)], result =>
            Assert.Equal((CommandStatus.Ok, original), (result.Status, result.Ids))
        );
        _driver.Apply(new VoidNumberCommand(Name, original.Template!.Format(1), "unused"));
        AssertStatus(CommandStatus.NumberVoided, retry);
        Assert.Equal(CommandStatus.NumberVoided, _driver.Apply(issue, request).Status);
    }

    [Fact]
    public void Key_cannot_be_reused_in_another_series_until_its_entry_is_trimmed()
    {
        Create(WithSeries);
        var issue = new IssueNumbersCommand(Name, Date, IdempotencyKey: "order", Series: "A");
        _driver.Apply(issue);
        _driver.ClusterTimeMs += 8 * StateMachineDriver.DayMs;
        AssertStatus(CommandStatus.IdempotencyKeyReused, issue with { Series = "B" });

        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, "A-2026-1", "unused"));
        _driver.CloseAndTrim(Name, "2026");
        AssertStatus(CommandStatus.Ok, issue with { Series = "B", DocumentDate = Date.AddDays(1) });
        AssertStatus(CommandStatus.Ok, issue with { Series = "B", DocumentDate = Date.AddDays(1) });
    }

    [Fact]
    public void Start_ID_and_closing_of_a_period_apply_to_every_series()
    {
        Create(WithSeries with { StartIdsByPeriodName = new Dictionary<string, long> { ["2026"] = 50 } });
        Assert.Equal(["A-2026-50", "B-2026-50"], [Next("A"), Next("B")]);
        _driver.Apply(new ClosePeriodCommand(Name, "2026"));
        Assert.All(["A", "new"], series => Assert.Equal(CommandStatus.PeriodClosed, Issue(series).Status));
        _driver.Apply(new ClosePeriodCommand(Name, "2026", IsClosed: false));
        Assert.Equal("A-2026-51", Next("A"));
    }

    [Fact]
    public void Pages_continue_across_series_in_both_directions()
    {
        Create(WithSeries);
        Issue("B", count: 9);
        Issue("A", count: 9);
        var expected = "AB".SelectMany(series => Enumerable.Range(1, 9).Select(id => $"{series}-2026-{id}")).ToArray();
        Assert.Equal(expected, Read(new RegisterQuery("2026")));
        Assert.Equal(Enumerable.Reverse(expected), Read(new RegisterQuery { IsDescending = true }));
        Assert.Equal(expected[9..], Read(new RegisterQuery { Series = "B" }));
        Assert.Equal(expected[11..], Read(new RegisterQuery { AfterNumber = "B-2026-2" }));
    }

    [Fact]
    public void Restore_suspends_each_series_including_those_that_the_backup_lacks()
    {
        Create(WithSeries);
        Issue("A");
        Issue("B");
        _driver.State.PrepareForRestoredCluster([], nowMs: 0);
        Reload();
        AssertStatus(CommandStatus.SeriesConflict, Resume.After(Name, "C-2026-1", "c-2026-1"));
        Assert.All(["A", "D"], series => Assert.Equal(CommandStatus.SequenceSuspended, Issue(series).Status));

        _driver.Apply(Resume.After(Name, "A-2026-3", "C-2026-7"));
        Assert.Equal(["A-2026-4", "B-2026-2", "C-2026-8", "D-2026-1"], [Next("A"), Next("B"), Next("C"), Next("D")]);
    }

    [Theory]
    [InlineData(FeatureLevel.Initial, 10_000)]
    [InlineData(FeatureLevel.Second, 60_000)]
    public void Series_are_limited_and_count_against_the_quota_until_the_sequence_is_removed(int level, int limit)
    {
        _driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, level));
        Create(WithSeries);
        for (var index = 0; index < limit; index++)
        {
            Assert.Equal(CommandStatus.Ok, Issue($"{index:D5}").Status);
        }

        Assert.Equal(CommandStatus.SeriesLimitExceeded, Issue("more").Status);
        AssertStatus(
            CommandStatus.Ok,
            new IssueNumbersCommand(Name, Date.AddDays(1), IdempotencyKey: "last", Series: $"{limit - 1:D5}")
        );
        Reload();
        var description = _driver.State.Registers.DescribeRegister(Name)!;
        Assert.Equal((limit - 9_999, "2027"), (description.OmittedPeriodCount, description.Periods[^1].Name));
        Assert.InRange(_driver.State.Quotas.GetUsage(QuotaResource.Registers).MemoryBytes, 100 * limit, 140 * limit);
        Array.ForEach(["2026", "2027"], period => _driver.Apply(new ClosePeriodCommand(Name, period)));
        _driver.Apply(new DeleteSequenceCommand(Name, Purge: true));
        Assert.Equal(default, _driver.State.Quotas.GetUsage(QuotaResource.Registers));
    }

    [Fact]
    public void Request_with_a_number_that_is_too_long_changes_nothing()
    {
        Assert.Contains("has 8 characters", (WithSeries with { MaxLength = 7 }).Validate(), StringComparison.Ordinal);
        Create(WithSeries with { MaxLength = 8 });
        Issue("A", count: 8);
        Reload();
        var hash = _driver.State.ComputeHashExcludingApplyProgress();
        Assert.Equal(new OverlongNumber("A-2026-10", 8), Issue("A", count: 2).Payload);
        Assert.Equal(CommandStatus.NumberTooLong, Issue("AB").Status);
        AssertStatus(CommandStatus.NumberTooLong, new ChangeFormatCommand(Name, "{series}-{yyyy}-{id:00}"));
        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
        Assert.Equal("A-2026-9", Next("A"));
    }

    [Fact]
    public void Period_with_only_void_numbers_keeps_its_format_without_delaying_the_change()
    {
        Create(WithoutSeries);
        var mistyped = new IssueNumbersCommand(Name, new DateOnly(2062, 1, 1));
        _driver.Apply(mistyped);
        _driver.Apply(new VoidNumberCommand(Name, "2062-1", "wrong year"));
        AssertStatus(CommandStatus.FormatConflict, new ChangeFormatCommand(Name, "{id}-{yyyy}"));
        AssertStatus(CommandStatus.Ok, new ChangeFormatCommand(Name, "R{yyyy}-{id}"));
        Reload();
        Issue("");
        _driver.Apply(mistyped);
        _driver.Apply(mistyped with { DocumentDate = new DateOnly(2063, 1, 1) });
        Assert.Equal(["R2026-1", "2062-1", "2062-2", "R2063-1"], Read(new RegisterQuery()));
    }

    [Fact]
    public void Repeating_a_format_change_moves_it_forward_once_a_mistyped_year_is_void()
    {
        Create(WithoutSeries);
        Assert.Equal(["2026-1", "2062-1"], IssueInYears(2026, 2062));
        Assert.Equal("2063", ChangeFormat("B{yyyy}-{id}"));
        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, "2062-1", "wrong year"));
        Assert.Equal("2027", ChangeFormat("B{yyyy}-{id}"));
        Assert.Equal(["B2027-1"], IssueInYears(2027));

        var hash = _driver.State.ComputeHashExcludingApplyProgress();
        Assert.Equal("2027", ChangeFormat("B{yyyy}-{id}"));
        Assert.Equal("2027", ChangeFormat("B{yyyy}-{id}", "2027"));
        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
    }

    [Fact]
    public void Format_begins_after_a_next_period_that_has_void_numbers()
    {
        Create(WithoutSeries);
        IssueInYears(2026, 2027);
        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, "2027-1", "wrong year"));
        Assert.Equal("2028", ChangeFormat("B{yyyy}-{id}"));
    }

    [Fact]
    public void Format_begins_in_the_named_period_and_leaves_out_periods_with_numbers()
    {
        Create(WithoutSeries);
        IssueInYears(2026, 2062);
        AssertStatus(CommandStatus.FormatImmutable, new ChangeFormatCommand(Name, "B{yyyy}-{id}", "2026"));
        AssertStatus(CommandStatus.PeriodNotFound, new ChangeFormatCommand(Name, "B{yyyy}-{id}", "2028-01"));
        AssertStatus(CommandStatus.FormatConflict, new ChangeFormatCommand(Name, "{id}-{yyyy}", "2028"));
        Assert.Equal("2028", ChangeFormat("B{yyyy}-{id}", "2028"));
        Reload();
        Assert.Equal(["2027-1", "B2028-1", "2062-2", "B2063-1"], IssueInYears(2027, 2028, 2062, 2063));
    }

    [Fact]
    public void ID_and_formatted_number_are_never_mistaken_for_each_other()
    {
        Create(WithoutSeries with { FormatPattern = "{yy}{id}" });
        Issue("", count: 300);
        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, "", "unused", Id: 261));
        AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, "262", "unused"));
        AssertStatus(CommandStatus.NumberNotFound, new VoidNumberCommand(Name, "17", "unused"));
        AssertStatus(CommandStatus.NumberNotFound, new VoidNumberCommand(Name, "", "unused", Id: 2617));
        AssertStatus(CommandStatus.InvalidNumber, Resume.After(Name, "17"));
        Assert.Equal(["262", "26261"], Read(new RegisterQuery { IsVoid = true }));

        IssueInYears(2027);
        AssertStatus(CommandStatus.NumberAmbiguous, new VoidNumberCommand(Name, "", "unused", Id: 1));
    }

    [Fact]
    public void ID_does_not_identify_a_number_with_a_series()
    {
        Create(WithSeries);
        Issue("A");
        AssertStatus(CommandStatus.NumberAmbiguous, new VoidNumberCommand(Name, "", "unused", Id: 1));
    }

    [Theory]
    [InlineData("{yy}/{MM}/{id}", PeriodKind.Year, 401, "99/02/2")]
    [InlineData("{yy}{ww}{dd}-{id}", PeriodKind.Week, 101, "995302-1")]
    public void State_stays_loadable_at_the_limits_of_the_valid_dates(
        string format,
        PeriodKind kind,
        int yearStart,
        string numberIn2100
    )
    {
        Create(new CreateRegisterCommand(Name, format, new PeriodRule(kind, yearStart)) { IsChronological = true });
        AssertStatus(CommandStatus.InvalidNumber, Resume.After(Name, numberIn2100));
        foreach (var date in (DateOnly[])[PeriodRule.MinDocumentDate, PeriodRule.MaxDocumentDate])
        {
            var ids = _driver.Apply(new IssueNumbersCommand(Name, date, IdempotencyKey: $"{date.Year}")).Ids;
            AssertStatus(CommandStatus.Ok, new VoidNumberCommand(Name, ids.Template!.Format(1), "unused"));
        }

        AssertStatus(CommandStatus.Ok, new ChangeFormatCommand(Name, $"X{format}"));
        Reload();
    }

    [Fact]
    public void Register_with_series_has_a_limited_number_of_formats()
    {
        Create(WithSeries);
        for (var count = 1; count <= SeriesRules.MaxFormatsPerRegister; count++)
        {
            AssertStatus(CommandStatus.Ok, new IssueNumbersCommand(Name, Date.AddYears(count), Series: "A"));
            AssertStatus(
                count < SeriesRules.MaxFormatsPerRegister ? CommandStatus.Ok : CommandStatus.FormatLimitExceeded,
                new ChangeFormatCommand(Name, $"{count}/{WithSeries.FormatPattern}")
            );
        }
    }

    private void Create(CreateRegisterCommand command) => AssertStatus(CommandStatus.Ok, command);

    private string ChangeFormat(string format, string fromPeriod = "") =>
        _driver.Apply(new ChangeFormatCommand(Name, format, fromPeriod)).GetPayload<ChangedFormat>().FromPeriod;

    private List<string> IssueInYears(params int[] years) =>
        [
            .. years
                .Select(year => _driver.Apply(new IssueNumbersCommand(Name, new DateOnly(year, 3, 1))).Ids)
                .Select(ids => ids.Template!.Format(ids.FirstId)),
        ];

    private void Reload() => _driver = _driver.Restart();

    private void AssertStatus(CommandStatus expected, Command command) =>
        Assert.Equal(expected, _driver.Apply(command).Status);

    private CommandResult Issue(string series, int count = 1) =>
        _driver.Apply(new IssueNumbersCommand(Name, Date, count, Series: series));

    private string Next(string series)
    {
        var ids = Issue(series).Ids;
        return ids.Template!.Format(ids.FirstId);
    }

    private IEnumerable<string> Read(RegisterQuery query) =>
        RegisterTests.ReadAllNumbers(_driver.State, Name, query).Select(number => number.FormattedNumber);
}
